package canary

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// DefaultAlpha is the default probability that a correct canary is ever rolled back
// because of its return or its win frequencies.
const DefaultAlpha = 1e-4

// A mode is first tested at firstLook rounds, then each time the count grows by 50%.
const (
	firstLook = 1000
	// maxLooks limits the number of tests per mode. It is enough for about 10^17
	// rounds.
	maxLooks = 80
)

// Limits on evaluation times.
const (
	// leastSteps is the minimum sample size for comparing percentiles.
	leastSteps = 1000
	// These constants compare the p99 evaluation times of the canary and the live
	// version:
	//
	//	too slow:  canary >  max(slowFloor, slowRatio*live)
	//	recovered: canary <= max(slowFloor, calmRatio*live)
	//
	// A recovery resets the count of slow checks.
	slowRatio = 3.0
	calmRatio = 2.0
	slowFloor = 500 * time.Microsecond
	// slowAlone is the limit on a canary's p99 evaluation time if there is no live
	// version to compare with.
	slowAlone = 10 * time.Millisecond
	// A canary is rolled back once this many checks, at least strikeEvery apart, have
	// found it too slow.
	strikes     = 3
	strikeEvery = time.Minute
)

// Evidence holds the cumulative observations of a canary over all shards.
type Evidence struct {
	// Tallies holds the round statistics of the canary's module, by mode.
	Tallies []wallet.Tally
	// Quarantined is true if a shard has quarantined the module.
	Quarantined bool
	Times       []Timing
}

// Timing holds one node's recent evaluation times for the canary and the live version.
type Timing struct {
	Node        string
	CanarySteps uint64
	CanaryP99   time.Duration
	LiveSteps   uint64
	LiveP99     time.Duration
}

// Look is the result of one statistical test of a mode.
type Look struct {
	Mode string
	// Number is this test's position in the mode's schedule of tests, starting at 1.
	Number int
	Rounds uint64
	// Spends is this test's share of the total allowed probability of a false alarm.
	Spends float64
	// Return is the observed mean win per unit of cost. ReturnTail is the probability
	// of a deviation at least that large.
	Return     float64
	ReturnTail float64
	// Class is the win class (histogram bucket) whose number of rounds is the least
	// likely for a correct game. ClassTail is the tail probability of that number.
	Class     int
	ClassTail float64
}

// Decision is the result of [Watch.Decide].
type Decision struct {
	Rollback bool
	// Reason is a human-readable explanation if Rollback is set.
	Reason string
	// Looks are the tests that were run for this decision.
	Looks []Look
}

// Watch monitors one canary. It is not safe for concurrent use.
type Watch struct {
	laws   map[string]*Law
	alpha  float64
	digest wallet.Hash
	looked map[string]int
	slow   map[string]*suspicion
}

// suspicion counts the checks at which the canary was too slow on one node.
type suspicion struct {
	strikes int
	at      time.Time
}

// NewWatch returns a Watch that tests a canary against the distributions of its modes.
// If laws is empty, it checks only incidents and evaluation times. An alpha of 0 means
// DefaultAlpha.
func NewWatch(digest wallet.Hash, laws map[string]*Law, alpha float64) *Watch {
	if alpha <= 0 {
		alpha = DefaultAlpha
	}
	return &Watch{laws: laws, alpha: alpha, digest: digest, looked: map[string]int{}, slow: map[string]*suspicion{}}
}

// Decide tests the evidence and decides whether to roll the canary back. The current
// time is needed only to space out the checks for slow evaluation.
func (w *Watch) Decide(e *Evidence, now time.Time) Decision {
	if reason := failed(e); reason != "" {
		return Decision{Rollback: true, Reason: reason}
	}
	d := w.testModes(e)
	if reason := w.tooSlow(e, now); reason != "" && !d.Rollback {
		d.Rollback, d.Reason = true, reason
	}
	return d
}

// testModes runs the statistical tests that are due.
func (w *Watch) testModes(e *Evidence) (d Decision) {
	tallies := slices.Clone(e.Tallies)
	slices.SortFunc(tallies, func(a, b wallet.Tally) int { return strings.Compare(a.Mode, b.Mode) })
	for i := range tallies {
		t := &tallies[i]
		law, number := w.laws[t.Mode], LookNumber(t.Rounds)
		if law == nil || t.Digest != w.digest || number <= w.looked[t.Mode] {
			continue
		}
		w.looked[t.Mode] = number
		look := law.look(t, number, w.spend(number))
		d.Looks = append(d.Looks, look)
		if reason := look.alarm(law); reason != "" && !d.Rollback {
			d.Rollback, d.Reason = true, reason
		}
	}
	return d
}

func failed(e *Evidence) string {
	var incidents uint64
	var mode string
	for i := range e.Tallies {
		if n := e.Tallies[i].Incidents; n > 0 {
			incidents += n
			mode = e.Tallies[i].Mode
		}
	}
	switch {
	case incidents > 0:
		return fmt.Sprintf("the module failed at %d steps, including one in mode %q", incidents, mode)
	case e.Quarantined:
		return "a shard has quarantined the module"
	}
	return ""
}

// LookNumber returns how many statistical tests (looks) of a mode are due after the
// given number of rounds.
func LookNumber(rounds uint64) int {
	number := 0
	for due := uint64(firstLook); due <= rounds && number < maxLooks; due += due / 2 {
		number++
	}
	return number
}

// spend returns the false-alarm probability allowed for a mode's statistical test with
// the given number. Over all tests and modes, these probabilities add up to at most
// alpha.
func (w *Watch) spend(number int) float64 {
	return w.alpha / float64(len(w.laws)) / float64(number*(number+1))
}

// returnLevel and classLevel return the significance levels for testing the mean
// return and a single win class. They share one test's false-alarm budget equally.
// Each share is halved again for the upper and lower tails, and classLevel also
// divides by the number of classes.
func returnLevel(spends float64) float64 { return spends / 4 }
func classLevel(spends float64) float64  { return spends / 4 / wallet.Classes }

func (l *Law) look(t *wallet.Tally, number int, spends float64) Look {
	look := Look{
		Mode: t.Mode, Number: number, Rounds: t.Rounds, Spends: spends,
		Return: float64(t.ReturnX1000000) / 1e6 / float64(t.Rounds), ClassTail: 1,
	}
	if l.Choice {
		look.ReturnTail = l.choiceTail(t, look.Return)
		return look
	}
	seed := [2]uint64{binary.BigEndian.Uint64(t.Digest[:8]), binary.BigEndian.Uint64(t.Digest[8:16]) + uint64(number)}
	look.ReturnTail = l.returnTail(t.Rounds, look.Return, seed)
	for class, count := range t.Counts {
		if tail := l.classTail(class, count, t.Rounds); tail < look.ClassTail {
			look.Class, look.ClassTail = class, tail
		}
	}
	return look
}

// alarm returns the reason for a rollback, or "" if the mode passed this test.
func (k *Look) alarm(l *Law) string {
	switch {
	case k.ClassTail < classLevel(k.Spends):
		return fmt.Sprintf("mode %q: the number of rounds that win %s is improbable; a correct game deviates this much once in %.3g checks (check %d, %d rounds)",
			k.Mode, className(k.Class), 1/max(k.ClassTail, 1e-300), k.Number, k.Rounds)
	case k.ReturnTail < returnLevel(k.Spends):
		return fmt.Sprintf("mode %q: the RTP is %.4f after %d rounds, but the gate report says %.4f; a correct game deviates this much once in %.3g checks (check %d)",
			k.Mode, k.Return, k.Rounds, l.Mean, 1/max(k.ReturnTail, 1e-300), k.Number)
	}
	return ""
}

func className(class int) string {
	x := func(class int) string { return fmt.Sprintf("%gx", float64(wallet.ClassFrom(class))/1e6) }
	switch class {
	case 0:
		return "nothing"
	case 1:
		return "less than " + x(2)
	case wallet.Classes - 1:
		return x(class) + " or more"
	}
	return x(class) + " to " + x(class+1)
}

// tooSlow checks the canary's evaluation times on each node. It returns the reason for
// a rollback once three checks have found the canary too slow on the same node, and ""
// otherwise. If the canary takes between calmRatio and slowRatio times as long as the
// live version, the count of slow checks does not change.
func (w *Watch) tooSlow(e *Evidence, now time.Time) string {
	for _, t := range e.Times {
		if t.CanarySteps < leastSteps {
			continue
		}
		s := w.slow[t.Node]
		if s == nil {
			s = &suspicion{}
			w.slow[t.Node] = s
		}
		limit, calm := slowAlone, slowAlone/2
		if t.LiveSteps >= leastSteps {
			limit = max(slowFloor, time.Duration(slowRatio*float64(t.LiveP99)))
			calm = max(slowFloor, time.Duration(calmRatio*float64(t.LiveP99)))
		}
		switch {
		case t.CanaryP99 <= calm:
			s.strikes = 0
		case t.CanaryP99 > limit && (s.strikes == 0 || now.Sub(s.at) >= strikeEvery):
			s.strikes++
			s.at = now
		}
		if s.strikes >= strikes {
			return fmt.Sprintf("on node %s the 99th percentile of evaluation times is %s, and has exceeded %s in %d checks", t.Node, t.CanaryP99, limit, s.strikes)
		}
	}
	return ""
}
