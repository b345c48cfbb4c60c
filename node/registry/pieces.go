package registry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// A node without a replica copies the registry in passes (PROTOCOL 61). A pass brings, in pieces,
// the studios, releases, profiles and languages that have changed after a sequence number. Voters
// keep nothing between pieces, so each piece may come from a later state, or from another voter.
// The copy is consistent once all pieces of a pass came from one state. Until then, another pass
// fetches what has changed since the previous one began.

// pieceBytes is the size at which a piece ends. Its last item may exceed it.
const pieceBytes = 512 << 10

// position is what a node has of the registry.
type position struct {
	// Seen is the last operation of the newest state from which the node has anything.
	Seen applied `json:"seen"`
	// AfterSeq selects the items of the pass, and From is the first that the node lacks.
	AfterSeq uint64 `json:"after_seq"`
	From     item   `json:"from,omitzero"`
}

// item names a row, or a release by its game and its index. A pass sends them in order.
type item struct {
	Kind  int    `json:"kind"`
	Name  string `json:"name"`
	Index int    `json:"index"`
}

const (
	studioItem = iota
	releaseItem
	operatorItem
	languagesItem
)

func (a item) compare(b item) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Index, b.Index))
}

type piece struct {
	// Head is the snapshot of the state without its items.
	Head json.RawMessage `json:"head"`
	// Restart means that the voter cannot tell what the node lacks, and sends everything.
	Restart   bool          `json:"restart,omitempty"`
	Studios   []*Studio     `json:"studios,omitempty"`
	Games     []gamePiece   `json:"games,omitempty"`
	Operators [][]byte      `json:"operators,omitempty"`
	Languages languageFiles `json:"languages,omitzero"`
	// Next is nil in the last piece of a pass.
	Next *item `json:"next,omitempty"`
}

// gamePiece is a game with only some of its releases, and their indexes.
type gamePiece struct {
	Game

	At []int `json:"at"`
}

func (s *State) lastOp() applied {
	if len(s.recent) == 0 {
		return applied{}
	}
	return s.recent[len(s.recent)-1]
}

// pieceFrom encodes the next piece for a node that supports the given rules.
func (s *State) pieceFrom(at position, rules uint32, maxBytes int) (_ []byte, err error) {
	p := piece{Languages: languageFiles{ByOperator: map[string]map[string]string{}, Packed: map[string][]byte{}}}
	sharesHistory, knowsChanges := s.known[at.Seen.ID] == at.Seen, at.AfterSeq == 0 || at.AfterSeq >= s.restoredSeq
	if !sharesHistory || !knowsChanges {
		at, p.Restart = position{}, true
	}
	head := *s
	head.studios, head.games, head.operators, head.languages, head.recent = nil, nil, nil, languageFiles{}, []applied{s.lastOp()}
	if p.Head, err = head.forLearner(rules); err != nil {
		return nil, err
	}
	size := 0
	takes := func(seq uint64, i item) bool {
		wanted := p.Next == nil && seq > at.AfterSeq && i.compare(at.From) >= 0
		if wanted && size >= maxBytes {
			p.Next = new(i)
		}
		return wanted && p.Next == nil
	}
	for _, st := range s.studios {
		if takes(st.seq, item{studioItem, st.name, 0}) {
			const keyBytes = 1 << 10
			p.Studios, size = append(p.Studios, st.value), size+keyBytes*(1+len(st.value.Keys))
		}
	}
	for _, g := range s.games {
		if g.seq <= at.AfterSeq || p.Next != nil {
			continue
		}
		some := gamePiece{Game: Game{ID: g.name, Studio: g.value.Studio, ChangedSeq: g.value.ChangedSeq}}
		for i, r := range g.value.records {
			if takes(r.seq, item{releaseItem, g.name, i}) {
				some.Releases, some.At, size = append(some.Releases, g.value.Releases[i]), append(some.At, i), size+r.bytes
			}
		}
		if len(some.At) > 0 {
			p.Games = append(p.Games, some)
		}
	}
	for _, o := range s.operatorBytes {
		if takes(o.seq, item{operatorItem, o.name, 0}) {
			p.Operators, size = append(p.Operators, wallet.EncodeOp(s.operators[o.name])), size+o.value
		}
	}
	for _, l := range s.languageEdits {
		if takes(l.seq, item{languagesItem, l.name, 0}) {
			p.Languages.ByOperator[l.name] = s.languages.ByOperator[l.name]
			for _, digest := range s.languages.ByOperator[l.name] {
				p.Languages.Packed[digest] = s.languages.Packed[digest]
				size += 2*len(digest) + len(s.languages.Packed[digest])
			}
		}
	}
	return json.Marshal(p)
}

// transfer is an unfinished copy of the registry. It is immutable.
type transfer struct {
	state *State
	at    position
	// beganSeq is the sequence number of the pass's first piece, or 0 before that.
	beganSeq uint64
}

func transferAfter(s *State) *transfer {
	return &transfer{state: s, at: position{Seen: s.lastOp(), AfterSeq: s.seq}}
}

// with adds a piece, and reports whether the state is then consistent.
func (t transfer) with(encoded []byte) (_ *transfer, complete bool, err error) {
	var p piece
	if err := json.Unmarshal(encoded, &p); err != nil {
		return nil, false, fmt.Errorf("read a piece of the registry: %w", err)
	}
	if p.Restart {
		t = *transferAfter(NewState())
	}
	if t.state, err = t.state.withPiece(&p); err != nil {
		return nil, false, fmt.Errorf("read a piece of the registry: %w", err)
	}
	t.at.Seen, t.beganSeq = t.state.lastOp(), cmp.Or(t.beganSeq, t.state.seq)
	if p.Next != nil {
		t.at.From = *p.Next
		return &t, false, nil
	}
	complete = t.beganSeq == t.state.seq
	t.at.AfterSeq, t.at.From, t.beganSeq = t.beganSeq, item{}, 0
	return &t, complete, nil
}

func (s *State) withPiece(p *piece) (*State, error) {
	next, err := Restore(p.Head)
	if err != nil {
		return nil, err
	}
	next.studios, next.games = slices.Clone(s.studios), slices.Clone(s.games)
	next.operators, next.operatorBytes, next.pins = s.operators, s.operatorBytes, s.pins
	next.languages, next.languageEdits = s.languages, s.languageEdits
	for _, st := range p.Studios {
		if st == nil {
			return nil, errors.New("a studio is missing")
		}
		next.studios.put(st.Name, next.seq, st)
	}
	for _, some := range p.Games {
		before, g := s.games.get(some.ID), some.Game
		if g.Releases = nil; before != nil {
			g.Releases = slices.Clone(before.Releases)
		}
		if len(some.At) != len(some.Releases) || slices.ContainsFunc(some.Releases, isIncomplete) {
			return nil, errors.New("a release is missing")
		}
		for i, at := range some.At {
			if at < 0 || at > len(g.Releases) {
				return nil, errors.New("a release was skipped")
			}
			g.Releases = slices.Replace(g.Releases, at, min(at+1, len(g.Releases)), some.Releases[i])
		}
		next.games.put(g.ID, next.seq, (&storedGame{Game: &g}).measure(before, next.seq))
	}
	if err := cmp.Or(next.restoreOperators(p.Operators), p.Languages.check()); err != nil {
		return nil, err
	}
	if !p.Languages.IsZero() {
		next.languages = s.languages.replacing(p.Languages)
		next.noteLanguages(slices.Collect(maps.Keys(p.Languages.ByOperator))...)
	}
	return next, nil
}
