package consensus

import (
	"context"
	"time"
)

// earlyClocksLife is how long before the end of a vote the readings may have arrived. Shard time
// then lags that much more than it would with new ones.
const earlyClocksLife = 100 * time.Millisecond

// earlyClocks are the readings that a candidate has requested for the term that it hopes to lead.
type earlyClocks struct {
	term    uint64
	arrived chan readings
}

// readClocksEarly reads the voters' clocks during a vote. The anchor can then travel with the
// term's first entry, which saves a failover one round trip.
func (g *Group) readClocksEarly(term uint64) {
	early := &earlyClocks{term: term, arrived: make(chan readings, 1)}
	g.earlyClocks.Store(early)
	g.transport.ExpectOpening(term)
	g.wg.Go(func() { early.arrived <- g.majorityClocks(g.machine.stop) })
}

// openingClocks returns the readings for a term's first anchor. It uses those from the vote at most
// once, and only if askClocks would have been content with them.
func (p *proposer) openingClocks(ctx context.Context, term uint64) readings {
	if early := p.group.earlyClocks.Swap(nil); early != nil && early.term == term {
		if r := <-early.arrived; r.err == nil && time.Since(r.at) <= earlyClocksLife && p.agree(r.ms, clockSlack) {
			return r
		}
	}
	return p.askClocks(ctx)
}
