package traffic

import (
	"fmt"
	"testing"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
)

func TestGate_OrderFairnessAndBounds(t *testing.T) {
	const limit = 100
	g := NewGate(time.Now)
	var tickets []Ticket
	flood := func(operator, wallet string, priority consensus.Priority, want int) {
		t.Helper()
		before := len(tickets)
		for range 1000 {
			if ticket, refusal := g.Enter(limit, operator, wallet, priority); refusal == nil {
				tickets = append(tickets, ticket)
			}
		}
		if got := len(tickets) - before; got != want {
			t.Errorf("%d calls were admitted, want %d", got, want)
		}
	}
	flood("acme", "", consensus.PriorityLow, 100)
	flood("acme", "", consensus.PriorityNormal, 25)
	flood("acme", "wallet", consensus.PriorityHigh, 1) // one player cannot take the reserve
	flood("acme", "", consensus.PriorityHigh, 24)
	flood("rival", "", consensus.PriorityLow, 50)
	flood("third", "", consensus.PriorityHigh, 0) // twice the limit is in flight
	for _, ticket := range tickets {
		g.Leave(ticket)
	}
	if g.inFlight+len(g.operators)+len(g.reserved) != 0 {
		t.Errorf("an idle gate holds %v and %v", g.operators, g.reserved)
	}
	for range minLookups {
		g.EnterLookup(limit, "acme")
	}
	if g.EnterLookup(limit, "acme") || !g.EnterLookup(limit, "rival") {
		t.Error("lookups are not limited per operator")
	}
}

// Each call takes 50 ms, so the limit of 50 allows one call per millisecond.
func TestGate_SustainedFlood(t *testing.T) {
	var previous time.Duration
	for _, factor := range []int{2, 5, 10} {
		now := time.Unix(0, 0)
		g := NewGate(func() time.Time { return now })
		var running []Ticket
		var waits, refusals time.Duration
		served := map[string]int{}
		offer := func(operator string) {
			if ticket, refusal := g.Enter(50, operator, "", consensus.PriorityLow); refusal != nil {
				waits, refusals = waits+refusal.RetryAfter, refusals+1
			} else {
				running = append(running, ticket)
				served[operator]++
			}
		}
		for ms := range 5000 {
			now = now.Add(time.Millisecond)
			for ; len(running) > 0 && now.Sub(running[0].entered) >= 50*time.Millisecond; running = running[1:] {
				g.Leave(running[0])
			}
			for range factor {
				offer("flood")
			}
			if ms%5 == 0 {
				offer("quiet")
			}
		}
		if served["quiet"] != 1000 || served["flood"] < 4000 || served["flood"] > 4500 || waits/refusals <= previous {
			t.Errorf("at %dx: served %v, retry after %s (%s at the lower load)", factor, served, waits/refusals, previous)
		}
		previous = waits / refusals
		for waits = 0; waits == 0; {
			offer("quiet")
		}
		if waits > 60*time.Millisecond {
			t.Errorf("at %dx: the flood makes the other operator wait %s", factor, waits)
		}
	}
}

// BenchmarkAdmission measures what the gateway's limits cost a spin without overload.
func BenchmarkAdmission(b *testing.B) {
	f, g := newFixture(b, 1e9, 1e9, config.Traffic{}), NewGate(time.Now)
	f.now = time.Now
	call := player(fmt.Sprintf("%032d", 1))
	b.ReportAllocs()
	for b.Loop() {
		ticket, refusal := g.Enter(100, call.Operator, call.Wallet, consensus.PriorityLow)
		if refusal != nil || f.Allow(call) != nil {
			b.Fatal("refused")
		}
		g.Leave(ticket)
	}
}
