package traffic

import (
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
)

// minLookups is the lowest limit that EnterLookup applies.
const minLookups = 256

// Gate limits the calls in flight from this node to one shard. It never queues a call, so a
// flood adds no waiting time here.
//
// Low-priority calls are refused at the limit, normal ones at 1.25 times and high-priority
// ones at 1.5 times the limit. An operator that uses less than an equal share of that is
// still admitted, up to twice the limit. The mutex guards the fields below it.
type Gate struct {
	now func() time.Time

	mu       sync.Mutex
	inFlight int
	// operators and lookups have entries only for operators with calls in flight.
	operators map[string]operatorLoad
	lookups   map[string]int
	// reserved holds the wallets whose player has a call in flight only thanks to its priority.
	reserved map[string]bool
	// latency is a moving average of a call's duration.
	latency time.Duration
}

// operatorLoad is kept per operator, so that a flood lengthens only its own retry delay.
type operatorLoad struct {
	inFlight int
	// excess is a moving average of the calls refused per call admitted. refused counts the
	// refusals since the last admission.
	excess  float64
	refused int
}

// NewGate returns an idle Gate.
func NewGate(now func() time.Time) *Gate {
	return &Gate{now: now, operators: map[string]operatorLoad{}, lookups: map[string]int{}, reserved: map[string]bool{}}
}

// Ticket identifies an admitted call.
type Ticket struct {
	operator, reserved string
	entered            time.Time
}

// Enter admits a call, which must then Leave, or refuses it. wallet is empty unless the caller
// is a player. The gateway cannot check a player's claim to priority, so it honours the claim
// for one call per wallet at a time.
func (g *Gate) Enter(limit int, operator, wallet string, priority consensus.Priority) (Ticket, *Refusal) {
	ticket := Ticket{operator: operator, entered: g.now()}
	g.mu.Lock()
	defer g.mu.Unlock()
	load := g.operators[operator]
	if !g.hasRoom(limit, load, consensus.PriorityLow) {
		if g.reserved[wallet] || !g.hasRoom(limit, load, priority) {
			if load.refused++; load.inFlight > 0 {
				g.operators[operator] = load
			}
			// One in 1+excess attempts gets a slot, and each slot is held for the latency.
			return Ticket{}, &Refusal{CallsPerShard, retryAfter(g.latency.Seconds() * (1 + load.excess + float64(load.refused)/smoothing))}
		}
		if wallet != "" {
			g.reserved[wallet], ticket.reserved = true, wallet
		}
	}
	g.inFlight++
	g.operators[operator] = operatorLoad{inFlight: load.inFlight + 1, excess: load.excess + (float64(load.refused)-load.excess)/smoothing}
	return ticket, nil
}

// smoothing is about the number of calls that the moving averages cover.
const smoothing = 32

func (g *Gate) hasRoom(limit int, load operatorLoad, priority consensus.Priority) bool {
	allowed := limit + (int(consensus.PriorityLow-priority)*limit+3)/4
	return g.inFlight < allowed || g.inFlight < 2*limit && load.inFlight*len(g.operators) < allowed
}

// Leave ends a call that Enter admitted.
func (g *Gate) Leave(ticket Ticket) {
	took := min(max(g.now().Sub(ticket.entered), 0), maxRetryAfter)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight--
	load := g.operators[ticket.operator]
	if load.inFlight--; load.inFlight > 0 {
		g.operators[ticket.operator] = load
	} else {
		delete(g.operators, ticket.operator)
	}
	delete(g.reserved, ticket.reserved)
	g.latency += (took - g.latency) / smoothing
}

// EnterLookup reports whether a refused call may ask the shard for its stored result. If so,
// the call must end with LeaveLookup. Each operator gets a quarter of the limit for such
// lookups, so that its flood does not fill the connection to the leader.
func (g *Gate) EnterLookup(limit int, operator string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lookups[operator] >= max(limit/4, minLookups) {
		return false
	}
	g.lookups[operator]++
	return true
}

// LeaveLookup ends a call that EnterLookup admitted.
func (g *Gate) LeaveLookup(operator string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.lookups[operator]--; g.lookups[operator] == 0 {
		delete(g.lookups, operator)
	}
}
