//go:build unix

package e2e

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/testkit/poll"
)

// measure makes a change, sees three players go on, and logs how long their steps took
// in a window that begins with the change.
func (p *playing) measure(name string, window time.Duration, change func()) {
	p.t.Helper()
	began := time.Now()
	change()
	took := time.Since(began)
	poll.UntilOrReport(p.t, p.stderr.String, window+time.Minute, func() bool {
		played := p.look()
		return played[len(played)-1].CallNS > began.Add(window).UnixNano()
	})
	p.awaitSteps(3, 20, time.Now())
	p99, longest := p.latencies(began, time.Now())
	p.t.Logf("%-16s took %5.1f s, p99 %s, longest %s", name, took.Seconds(), p99, longest)
}

// logWorst logs the highest p99 of all windows so far, one for each second.
func (p *playing) logWorst(window time.Duration) {
	p.t.Helper()
	if window == 0 {
		return
	}
	var worst, at time.Duration
	began := time.Unix(0, p.look()[0].CallNS)
	for from, last := began, time.Now().Add(-window); from.Before(last); from = from.Add(time.Second) {
		if p99, _ := p.latencies(from, from.Add(window)); p99 > worst {
			worst, at = p99, from.Sub(began)
		}
	}
	p.t.Logf("the worst %s begin at %s: p99 %s", window, at, worst)
}

// latencies are those of the steps that were begun between two moments.
func (p *playing) latencies(from, until time.Time) (p99, longest time.Duration) {
	p.t.Helper()
	var all []time.Duration
	for _, r := range p.look() {
		if r.Kind == history.KindPlay && r.CallNS > from.UnixNano() && r.CallNS <= until.UnixNano() {
			all = append(all, time.Duration(r.ReturnNS-r.CallNS).Round(100*time.Microsecond))
		}
	}
	if len(all) == 0 {
		p.t.Fatalf("no step was begun between %s and %s", from, until)
	}
	slices.Sort(all)
	return all[len(all)*99/100], all[len(all)-1]
}
