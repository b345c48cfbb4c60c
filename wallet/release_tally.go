package wallet

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"
)

// versionAllTallies is the first version that keeps the tallies of every module in play.
const versionAllTallies = 11

// Classes is the number of histogram buckets for a round's return, which is its win
// divided by its cost.
const Classes = 15

// classFromX1000000 holds the lower bound of each class, in millionths of the cost.
// Class 0 is no win, and class 1 is any win below half the cost. The bounds are part
// of the state machine's behaviour, so changing one requires a new Version.
var classFromX1000000 = [Classes]uint64{
	0, 0, 500_000, 1_000_000, 2_000_000, 5_000_000, 10_000_000, 20_000_000, 50_000_000, 100_000_000,
	200_000_000, 500_000_000, 1_000_000_000, 2_000_000_000, 5_000_000_000,
}

// ClassFrom returns the lower bound of a class, in millionths of the cost. The bound
// of class 1 is 0 and is exclusive.
func ClassFrom(class int) uint64 { return classFromX1000000[class] }

// ClassOf returns a round's class and its return in millionths, rounded down and
// capped at math.MaxUint64. The cost must be positive and the win must not be
// negative.
func ClassOf(winMinor, costMinor int64) (class int, returnX1000000 uint64) {
	if winMinor == 0 {
		return 0, 0
	}
	hi, lo := bits.Mul64(uint64(winMinor), 1_000_000)
	return classOfQuotient(wide{hi, lo}, uint64(costMinor))
}

// class is like ClassOf, for the round's exact win and cost.
func (o *round) class() (class int, returnX1000000 uint64) {
	win := o.gameWin()
	if win == (exact{}) || win.fraction == 0 && o.cost().fraction == 0 {
		return ClassOf(win.minor, o.gameCostMinor())
	}
	const scale = 100 * 1_000_000 // the divisor is in hundredths
	hi, lo := bits.Mul64(uint64(win.fraction), scale)
	part, _ := bits.Div64(hi, lo, FractionsPerMinor)
	hi, lo = bits.Mul64(uint64(win.minor), scale)
	return classOfQuotient(wide{hi, lo}.add(int64(part)), uint64(o.stakeMinor)*uint64(o.mode.CostX100))
}

// classOfQuotient classifies a round that won something.
func classOfQuotient(winX1000000 wide, cost uint64) (class int, returnX1000000 uint64) {
	returnX1000000 = math.MaxUint64
	if winX1000000.hi < cost {
		returnX1000000, _ = bits.Div64(winX1000000.hi, winX1000000.lo, cost)
	}
	for class = 1; class < Classes-1 && returnX1000000 >= classFromX1000000[class+1]; class++ {
	}
	return class, returnX1000000
}

// Tally holds statistics on the rounds of one module in one mode. Since version 5,
// rounds that began in the same period are added together, once all have ended.
// Earlier versions add each round as it ends. Rounds that approvers resolved are
// excluded, because the module did not determine their outcome.
type Tally struct {
	Digest Hash
	Mode   string
	Rounds uint64
	// Incidents counts the steps in which the module failed.
	Incidents uint64
	// ReturnX1000000 is the sum of win divided by cost over all rounds, in millionths.
	ReturnX1000000 uint64
	Counts         [Classes]uint64
}

// tally extends a Tally with the ledger sequence of its last update, and with the
// groups of rounds (cohorts) that are not counted yet because some of their rounds are
// still open.
type tally struct {
	Tally
	lastSeq uint64
	// forming is the cohort that new rounds are added to. ending is the previous
	// cohort, which stopped accepting rounds at sinceMS and is waiting for its open
	// rounds to finish.
	forming, ending cohort
	sinceMS         int64
}

type tallyKey struct {
	digest Hash
	mode   string
}

func (k tallyKey) compare(other tallyKey) int {
	return cmp.Or(compareHash(k.digest, other.digest), strings.Compare(k.mode, other.mode))
}

func (s *Shard) countRound(r *round) {
	if s.version < versionReleases {
		return
	}
	class, returned := r.class()
	t := s.tally(r.digest, r.mode.Name)
	t.end(r, class, returned, s.nowMS, s.age(t.sinceMS))
}

// forgetTallies resets a module's round statistics in all modes.
func (s *Shard) forgetTallies(digest Hash) {
	maps.DeleteFunc(s.tallies, func(key tallyKey, _ *tally) bool { return key.digest == digest })
}

func (s *Shard) countIncident(digest Hash, mode string) {
	if s.version >= versionReleases {
		s.tally(digest, mode).Incidents++
	}
}

func (s *Shard) tally(digest Hash, mode string) *tally {
	key := tallyKey{digest, mode}
	t := s.tallies[key]
	if t == nil {
		if len(s.tallies) >= maxTallies {
			s.forgetTally()
		}
		t = &tally{Tally: Tally{Digest: digest, Mode: mode}}
		s.tallies[key] = t
	}
	t.lastSeq = s.seq + 1
	return t
}

// forgetTally evicts the least recently updated tally, preferring modules that the
// shard no longer runs. Since version 11 it evicts only those, so the tallies of a large
// catalogue may exceed maxTallies.
func (s *Shard) forgetTally() {
	pinned := map[Hash]struct{}{}
	for _, digest := range s.Pinned() {
		pinned[digest] = struct{}{}
	}
	oldest := slices.MinFunc(slices.Collect(maps.Keys(s.tallies)), func(a, b tallyKey) int {
		_, usedA := pinned[a.digest]
		_, usedB := pinned[b.digest]
		return cmp.Or(boolOrder(usedA, usedB), cmp.Compare(s.tallies[a].lastSeq, s.tallies[b].lastSeq), a.compare(b))
	})
	if _, used := pinned[oldest.digest]; !used || s.version < versionAllTallies {
		delete(s.tallies, oldest)
	}
}

func boolOrder(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// Tallies returns copies of all tallies, sorted by digest and mode.
func (s *Shard) Tallies() []Tally {
	list := make([]Tally, 0, len(s.tallies))
	for _, key := range slices.SortedFunc(maps.Keys(s.tallies), tallyKey.compare) {
		list = append(list, s.tallies[key].Tally)
	}
	return list
}

// talliesOf returns the tallies of a build's modes.
func (s *Shard) talliesOf(b *Build) (list []Tally) {
	for _, mode := range b.Modes {
		if t := s.tallies[tallyKey{b.Digest, mode.Name}]; t != nil {
			list = append(list, t.Tally)
		}
	}
	return list
}
