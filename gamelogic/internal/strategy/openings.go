package strategy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	// A sample ends early at these limits, which bound its memory.
	maxSituations      = 1024
	maxSituationStates = 32 * maxSituations
)

// Openings is a number of rounds that are played up to their first decision.
//
// The player is assumed to know every draw but the Hidden ones, whose values are narrowed down
// to those that show the same. No real player knows more, whichever draws are listed. The best
// play from the resulting situations is therefore an upper bound, and the list only makes it
// tighter. Nothing depends on the same presentation occurring twice.
type Openings struct {
	Mode       string
	StakeMinor int64
	Rounds     uint64
	Seed       [32]byte
	Hidden     []DrawID
}

// Sample is the outcome of Openings.
type Sample struct {
	Rounds, Steps uint64
	// Situations are the first decisions, under keys that are the same in every sample.
	Situations map[string]*Situation
	// Unshown lists the draws that changed a state but nothing that was shown.
	Unshown []DrawID

	alike   map[[2]uint64]bool // the fingerprints of states that have looked the same
	probed  map[uint64]int     // by fingerprint, the rounds in which every draw was changed
	partial bool               // some draw was never changed, or a hidden one did not take all its values
}

// Situation is a first decision with the number of rounds that reached it.
type Situation struct {
	proof.Start
	ID [sha256.Size]byte // the same in every sample
}

// Hides reports whether the situations may tell more than a player can know, given the draws that were
// treated as hidden.
func (s *Sample) Hides(hidden []DrawID) bool {
	return s.partial || len(Union(hidden, s.Unshown)) > len(hidden)
}

// Sorted returns the situations in the order of their keys.
func (s *Sample) Sorted() (list []*Situation) {
	for _, key := range slices.Sorted(maps.Keys(s.Situations)) {
		list = append(list, s.Situations[key])
	}
	return list
}

// Decisions returns the number of rounds that had a decision.
func (s *Sample) Decisions() (n uint64) {
	for _, x := range s.Situations {
		n += x.Rounds
	}
	return n
}

// Add merges another sample into s.
func (s *Sample) Add(t *Sample) {
	s.Rounds, s.Steps, s.Unshown = s.Rounds+t.Rounds, s.Steps+t.Steps, Union(s.Unshown, t.Unshown)
	s.partial = s.partial || t.partial
	maps.Copy(s.alike, t.alike)
	for at, n := range t.probed {
		s.probed[at] += n
	}
	for key, x := range t.Situations {
		if old := s.Situations[key]; old != nil {
			old.Rounds += x.Rounds
		} else {
			s.Situations[key] = x
		}
	}
}

// opener plays one sample. It is not safe for concurrent use.
type opener struct {
	start    gamelogic.Step
	sim      *gamelogic.Simulator
	manifest *gamelogic.Manifest
	script   *gamelogic.Script
	dealer   *dealer
	draw     func(bound uint32) uint32
	out      gamelogic.Outcome
	// shown is all that the current round has shown, and replayed is the same for a replay.
	shown, replayed []byte
	probes          map[probe]int
	probed          uint64 // steps
	states          int
	sample          *Sample
}

// newOpener returns an opener whose simulator the caller must close.
func (o Openings) newOpener(ctx context.Context, m *gamelogic.Module) (*opener, error) {
	sim, err := m.NewSimulator(ctx)
	if err != nil {
		return nil, err
	}
	p := &opener{sim: sim, manifest: m.Manifest(), script: gamelogic.NewScript(), probes: map[probe]int{}}
	p.start = gamelogic.Step{Mode: o.Mode, StakeMinor: o.StakeMinor, Action: p.manifest.Actions[0].Name}
	p.sample = &Sample{Situations: map[string]*Situation{}, alike: map[[2]uint64]bool{}, probed: map[uint64]int{}}
	p.dealer = newDealer(rand.New(rand.NewChaCha8(o.Seed)), o.Hidden) //nolint:gosec // it never affects a payout
	p.draw = p.dealer.draw
	return p, nil
}

// Play plays the rounds. The result depends only on the module and o.
func (o Openings) Play(ctx context.Context, m *gamelogic.Module) (*Sample, error) {
	p, err := o.newOpener(ctx, m)
	if err != nil {
		return nil, err
	}
	defer p.sim.Close()
	s := p.sample
	for ; s.Rounds < o.Rounds && len(s.Situations) < maxSituations && p.states < maxSituationStates; s.Rounds++ {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := p.round(); err != nil {
			return nil, err
		}
	}
	s.partial = s.partial || p.dealer.partial
	return s, nil
}

// play plays up to the first decision and reports whether there is one. If like is not nil, it
// also requires that the round shows exactly that.
func (p *opener) play(like []byte) (bool, error) {
	p.dealer.rewind()
	p.replayed = p.replayed[:0]
	st, out := p.start, &p.out
	for range gamelogic.MaxRoundSteps {
		p.sample.Steps++
		st.Draws = p.script.StepFunc(p.draw)
		if err := p.sim.PlayInto(&st, out); err != nil || out.Closed {
			return false, err
		}
		from := len(p.replayed)
		p.replayed = appendSight(p.replayed, out)
		if like != nil && !bytes.HasPrefix(like[from:], p.replayed[from:]) {
			return false, nil
		}
		if decides(p.manifest, out.NextActions) {
			return true, nil
		}
		st.State, st.WonMinor, st.Action, st.Choice = out.State, st.WonMinor+out.WinMinor, out.NextActions[0], 0
	}
	return false, proof.ErrEndless
}

// appendSight appends all that a player learns from a step.
func appendSight(b []byte, out *gamelogic.Outcome) []byte {
	b = binary.AppendVarint(binary.AppendVarint(b, out.WinMinor), int64(len(out.Presentation)))
	return append(append(b, out.Presentation...), strings.Join(out.NextActions, ",")+";"...)
}

func (p *opener) round() error {
	p.dealer.shuffle()
	if decision, err := p.play(nil); !decision {
		return err
	}
	state, offered, shown := string(p.out.State), p.out.NextActions, proof.Excerpt(p.out.Presentation)
	if err := p.findUnshown(); err != nil {
		return err
	}
	counts := map[string]map[int64]int64{} // sequences by state, and then by their odds
	add := func(state string, oneIn int64) {
		if counts[state] == nil {
			counts[state] = map[int64]int64{}
		}
		counts[state][oneIn]++
	}
	for more := len(p.dealer.hidden) > 0; more; more = p.dealer.advance() {
		p.dealer.varies = true
		if alike, err := p.play(p.shown); err != nil {
			return err
		} else if alike {
			add(string(p.out.State), p.dealer.oneIn)
		}
	}
	if len(counts) <= 1 {
		clear(counts)
		add(state, 1)
	}
	p.record(offered, shown, counts)
	return nil
}

func (p *opener) record(offered []string, shown string, counts map[string]map[int64]int64) {
	key := []byte(strings.Join(offered, ","))
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		key = fmt.Appendf(key, ";%x", state)
		for _, oneIn := range slices.Sorted(maps.Keys(counts[state])) {
			key = fmt.Appendf(key, " %d/%d", counts[state][oneIn], oneIn)
		}
	}
	s := p.sample.Situations[string(key)]
	if s == nil {
		s = &Situation{proof.Start{Situation: proof.Situation{Offered: offered, States: map[string]*big.Rat{}}, Shown: shown}, sha256.Sum256(key)}
		for state, sequences := range counts {
			s.States[state] = new(big.Rat)
			for oneIn, n := range sequences {
				s.States[state].Add(s.States[state], big.NewRat(n, oneIn))
			}
		}
		p.sample.Situations[string(key)], p.states = s, p.states+len(counts)
	}
	s.Rounds++
}
