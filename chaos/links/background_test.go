package links

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// burst sends 1,000-byte packets from a to b, and fails if they arrive out of order.
func (p *place) burst(count int) (arrived int, took time.Duration) {
	p.t.Helper()
	began := time.Now()
	for i := range count {
		p.send("a", p.fronts["b"], fmt.Sprintf("%0972d", i))
	}
	for last := ""; ; arrived++ {
		got, _ := p.receive("b")
		if got == "" {
			return arrived, took
		}
		if got <= last {
			p.t.Fatalf("packet %d arrived out of order", arrived)
		}
		last, took = got, time.Since(began)
	}
}

func TestLinks_Background(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		p := newPlace(t)
		defer p.close()
		p.links.SetBackground("a", "b", Background{Loss: 0.25})
		if arrived, _ := p.burst(200); arrived < 130 || arrived > 170 {
			t.Errorf("%d of 200 packets arrived with 25%% loss", arrived)
		}
		p.links.SetBackground("a", "b", Background{Delay: 40 * ms, Jitter: 10 * ms, BandwidthMbit: 8})
		for _, step := range []struct {
			rule    Rule
			changed uint64
		}{{Rule{}, 0}, {Rule{Delay: time.Second}, 101}, {Rule{}, 101}} {
			p.links.Set("a", "b", step.rule)
			arrived, took := p.burst(200)
			if jitter := took - step.rule.Delay - 141*ms; arrived != 101 || jitter <= 0 || jitter >= 10*ms {
				t.Errorf("%+v: %d packets arrived in %s, want those that fit into the queue", step.rule, arrived, took)
			}
			if got := p.links.Changed("a", "b"); got != step.changed {
				t.Errorf("%+v: %d packets count as changed, want %d", step.rule, got, step.changed)
			}
		}
	})
}
