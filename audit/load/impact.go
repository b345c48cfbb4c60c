package load

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/internal/stats"
)

const (
	// baseline is how much of the time before a fault is measured for comparison.
	baseline = 15 * time.Second
	// slowMarginMS is how much longer than usual a slow call takes.
	slowMarginMS = 250
)

// Impact describes what a fault did to players who have their own clients.
type Impact struct {
	// Seconds is the length of the measured time, which starts with the fault.
	Seconds float64 `json:"seconds"`
	// Before covers up to 15 s between the last player's arrival and the fault.
	Before Waits `json:"before"`
	// After covers every call that was in progress during the measured time.
	After Waits `json:"after"`
	// Unserved counts the players for whom no game step that began in that time was acknowledged.
	Unserved int `json:"unserved"`
	// QUICPerPlayer and TCPPerPlayer count the handshakes that began in that time, even if they failed.
	QUICPerPlayer float64 `json:"quic_per_player"`
	TCPPerPlayer  float64 `json:"tcp_per_player"`
	// CallsPerPlayer and AttemptsPerPlayer are equal if no request was sent twice.
	CallsPerPlayer    float64 `json:"calls_per_player"`
	AttemptsPerPlayer float64 `json:"attempts_per_player"`
	// SlowUntilMS is the time from the fault to the last moment at which over 1% of the players
	// were in a slow call. A call is slow if it takes 250 ms longer than before.p50_ms.
	SlowUntilMS float64 `json:"slow_until_ms"`
}

// Waits is the distribution of each player's longest call, including its retries.
type Waits struct {
	Players int     `json:"players"` // players who made a call
	P50MS   float64 `json:"p50_ms"`  // the median of each player's longest call, including its retries
	P99MS   float64 `json:"p99_ms"`
	MaxMS   float64 `json:"max_ms"`
	// EachMS holds the individual times in ascending order.
	EachMS []float64 `json:"-"`
}

// Activity is the work of all players' clients in one second.
type Activity struct {
	// QUIC and TCP count the handshakes that began.
	QUIC uint64 `json:"quic"`
	TCP  uint64 `json:"tcp"`
	// Calls and Attempts count the calls that returned, and how often their requests were sent.
	Calls    int `json:"calls"`
	Attempts int `json:"attempts"`
}

// Impact measures the given time after a fault, which began at faultNS in Unix nanoseconds.
func (c *Clients) Impact(records []history.Record, faultNS int64, span time.Duration) Impact {
	fromNS, untilNS := max(c.ArrivedNS, faultNS-int64(baseline)), faultNS+int64(span)
	var before, after []*history.Record
	served, attempts := map[string]bool{}, 0
	for r := range c.calls(records) {
		switch {
		case r.ReturnNS < fromNS && r.ReturnNS < faultNS, r.CallNS >= untilNS:
		case r.ReturnNS < faultNS:
			before = append(before, r)
		default:
			after, attempts = append(after, r), attempts+r.Attempts
			if r.Kind == history.KindPlay && r.Effect == history.Applied && r.CallNS >= faultNS {
				served[r.Wallet] = true
			}
		}
	}
	first, last, players := c.before(faultNS), c.before(untilNS), float64(max(len(c.Wallets), 1))
	i := Impact{
		Seconds: span.Seconds(), Before: longestWaits(before), After: longestWaits(after), Unserved: len(c.Wallets) - len(served),
		QUICPerPlayer: float64(last.QUIC-first.QUIC) / players, TCPPerPlayer: float64(last.TCP-first.TCP) / players,
		CallsPerPlayer: float64(len(after)) / players, AttemptsPerPlayer: float64(attempts) / players,
	}
	slow := slices.DeleteFunc(after, func(r *history.Record) bool { return tookMS(r) <= i.Before.P50MS+slowMarginMS })
	i.SlowUntilMS = milliseconds(time.Duration(max(lastOverlap(slow, len(c.Wallets)/100)-faultNS, 0)))
	return i
}

// PerSecond returns the activity in each second between two times in Unix nanoseconds.
func (c *Clients) PerSecond(records []history.Record, fromNS, untilNS int64) []Activity {
	const second = int64(time.Second)
	all := make([]Activity, max(untilNS-fromNS+second-1, 0)/second)
	for i := range all {
		at := fromNS + int64(i)*second
		first, last := c.before(at), c.before(min(at+second, untilNS))
		all[i].QUIC, all[i].TCP = last.QUIC-first.QUIC, last.TCP-first.TCP
	}
	for r := range c.calls(records) {
		if r.ReturnNS >= fromNS && r.ReturnNS < untilNS {
			a := &all[(r.ReturnNS-fromNS)/second]
			a.Calls, a.Attempts = a.Calls+1, a.Attempts+r.Attempts
		}
	}
	return all
}

// calls selects the players' records. A history may also contain other players, and the
// reads and payments of other clients.
func (c *Clients) calls(records []history.Record) iter.Seq[*history.Record] {
	wallets := map[string]bool{}
	for _, wallet := range c.Wallets {
		wallets[wallet] = true
	}
	return func(yield func(*history.Record) bool) {
		for i := range records {
			if r := &records[i]; wallets[r.Wallet] && r.Mutating() && r.Kind != history.KindDeposit && r.Kind != history.KindWithdraw && !yield(r) {
				return
			}
		}
	}
}

func tookMS(r *history.Record) float64 { return milliseconds(time.Duration(r.ReturnNS - r.CallNS)) }

func longestWaits(calls []*history.Record) Waits {
	longest := map[string]float64{}
	for _, r := range calls {
		longest[r.Wallet] = max(longest[r.Wallet], tookMS(r))
	}
	each := slices.AppendSeq([]float64{}, maps.Values(longest))
	slices.Sort(each)
	return Waits{Players: len(each), P50MS: stats.Quantile(each, 50), P99MS: stats.Quantile(each, 99), MaxMS: stats.Quantile(each, 100), EachMS: each}
}

// lastOverlap returns the last time at which more than limit calls were in progress, or 0.
func lastOverlap(calls []*history.Record, limit int) (atNS int64) {
	changes := map[int64]int{}
	for _, r := range calls {
		changes[r.CallNS]++
		changes[r.ReturnNS]--
	}
	open := 0
	for _, at := range slices.Sorted(maps.Keys(changes)) {
		if open > limit {
			atNS = at
		}
		open += changes[at]
	}
	return atNS
}
