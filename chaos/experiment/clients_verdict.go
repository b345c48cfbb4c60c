package experiment

import (
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// impactTime is how long the players' own clients are measured after a shorter fault.
const impactTime = 25 * time.Second

// measureClients measures the work of the players' own clients.
func (r *Result) measureClients() {
	t := &r.Timeline
	r.PerSecond = t.Clients.PerSecond(r.Records, t.BeganNS, t.EndedNS)
	for i := range r.Faults {
		o := &r.Faults[i]
		atNS := t.BeganNS + int64(o.AtSeconds*float64(time.Second))
		span := min(max(time.Duration(o.Seconds*float64(time.Second)), impactTime), time.Duration(t.EndedNS-atNS))
		o.Clients = new(t.Clients.Impact(r.Records, atNS, span))
	}
}

// judgeClients checks that every player was measured and served.
func (r *Result) judgeClients(s *scenario.Scenario, worse func(Verdict, string, ...any)) {
	c := r.Timeline.Clients
	if c == nil || len(c.Wallets) != s.Load.Players || len(c.Handshakes) == 0 {
		worse(Aborted, "the clients of the scenario's %d players were not all measured", s.Load.Players)
		return
	}
	if c.GaveUp > 0 {
		worse(SLOMissed, "%d of %d players gave up", c.GaveUp, len(c.Wallets))
	}
	for _, f := range r.Faults {
		atNS := r.Timeline.BeganNS + int64(f.AtSeconds*float64(time.Second))
		if f.Clients.Unserved > 0 && !r.mayLackQuorum(period{atNS, atNS + int64(f.Clients.Seconds*float64(time.Second))}) {
			worse(SLOMissed, "%d players played no step in the %.0f s after %s at %.1f s", f.Clients.Unserved, f.Clients.Seconds, f.Fault, f.AtSeconds)
		}
	}
}
