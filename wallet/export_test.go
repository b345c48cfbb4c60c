package wallet

import (
	"maps"
	"slices"
)

// FillStateBudget makes the shard believe that open rounds hold all the bytes
// they may; reaching that by play takes 64 MiB.
func (s *Shard) FillStateBudget() { s.stateBytes = maxStateBudget }

// Derived is what no snapshot carries but follows from the accounts.
type Derived struct {
	OpenRounds, StateBytes, WalletsInRound int
	winnable                               wide
}

// Derived gives it, winnable for all brands together.
func (s *Shard) Derived() Derived {
	d := Derived{OpenRounds: s.openRounds, StateBytes: s.stateBytes, WalletsInRound: s.inRound.count}
	for _, b := range s.books {
		d.winnable = d.winnable.plus(b.winnable)
	}
	return d
}

// Currencies are those that a shard of a version opens wallets in.
func Currencies(version uint8) (list []Currency) {
	s := &Shard{version: version}
	for _, code := range CurrencyCodes() {
		if c, err := s.currency("", code); err == nil {
			list = append(list, c)
		}
	}
	return list
}

// OverflowedKeys returns how many keys did not fit into their page of the index.
func (s *Shard) OverflowedKeys() int { return len(s.cashKeys.index.overflow) }

// SkipTo makes the next operation of the ledger the given sequence.
func (s *Shard) SkipTo(seq uint64) { s.seq = seq - 1 }

// CountRound counts one round that ended.
func (s *Shard) CountRound(digest Hash, mode string, winMinor, costMinor int64) {
	s.countRound(&round{digest: digest, mode: Mode{Name: mode}, win: exact{minor: winMinor}, costMinor: costMinor})
}

// Counted gives what the rounds that ended came to, those of unfinished cohorts too.
func (s *Shard) Counted() []Tally {
	var list []Tally
	for _, key := range slices.SortedFunc(maps.Keys(s.tallies), tallyKey.compare) {
		t := *s.tallies[key]
		t.take(&t.ending.ended)
		t.take(&t.forming.ended)
		if t.Rounds+t.Incidents > 0 {
			list = append(list, t.Tally)
		}
	}
	return list
}

// Sections gives the offsets in a snapshot at which a section's body begins,
// and where it ends.
func Sections(snapshot []byte) (bodies [][2]int) {
	rest := snapshot[len(snapshotMagic)+1:]
	for len(rest) > 0 {
		_, body, after, err := cutSection(rest)
		if err != nil {
			return bodies
		}
		end := len(snapshot) - len(after) - 4
		bodies = append(bodies, [2]int{end - len(body), end})
		rest = after
	}
	return bodies
}

// Reseal gives a snapshot fresh checksums, so that a fuzzer gets behind them.
func Reseal(snapshot []byte) []byte {
	head := len(snapshotMagic) + 1
	if len(snapshot) < head {
		return snapshot
	}
	out, rest := append([]byte(nil), snapshot[:head]...), snapshot[head:]
	for len(rest) > 0 {
		r := &reader{b: rest}
		kind := r.byte()
		body := r.take(r.uint())
		r.take(4)
		if r.err != nil {
			return append(out, rest...)
		}
		rest = r.b
		out = section(out, kind, func(w *writer) { w.b = append(w.b, body...) })
	}
	return out
}

// EncodeBrief and EncodeResult give a result in the two forms of the journal.
func EncodeBrief(r *Result) []byte {
	w := &writer{}
	r.encodeBrief(w)
	return w.b
}

// EncodeResult is the form with all fields.
func EncodeResult(r *Result) []byte {
	w := &writer{}
	r.encode(w)
	return w.b
}

// Users returns the sorted names of the games that use a module, either as a current
// build or in an open round. It may read every wallet.
func (s *Shard) Users(digest Hash) []string {
	set := map[string]struct{}{}
	for name, g := range s.games {
		if slices.ContainsFunc(s.inPlay(&g.release), func(b *Build) bool { return b.Digest == digest }) {
			set[name] = struct{}{}
		}
	}
	if p := s.pins[digest]; p != nil && p.rounds > 0 {
		s.eachAccount(func(a *account) {
			for _, ses := range a.sessions {
				if ses.round != nil && ses.round.digest == digest {
					set[ses.game] = struct{}{}
				}
			}
		})
	}
	return slices.Sorted(maps.Keys(set))
}

// eachAccount calls fn for every wallet. Wallets are sorted by id since version 3, and
// unordered before.
func (s *Shard) eachAccount(fn func(*account)) {
	for _, a := range s.accounts {
		fn(a)
	}
	_ = s.wallets.ascend(func(id ID, b []byte) error {
		a := &account{id: id}
		if err := a.unpack(b, s.names.list); err != nil {
			return err
		}
		fn(a)
		return nil
	})
}
