package experiment

import (
	"slices"
	"sort"
	"time"

	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/internal/stats"
	"github.com/edgereel/edgereel/chaos/load"
)

// Outage measures the effect of one fault on the players.
type Outage struct {
	ID        int      `json:"id"`
	Fault     string   `json:"fault"`
	Nodes     []string `json:"nodes"`
	AtSeconds float64  `json:"at_s"`
	Seconds   float64  `json:"seconds"`
	// RTO is the distribution of the players' recovery times. A player's recovery time
	// runs from the injection until the first acknowledgement of a request that was
	// sent after the injection. Only players who were already playing count.
	RTO Spread `json:"rto"`
	// AckedDuring counts the operations that were sent at least a second after the
	// fault began and were acknowledged before the fault was healed.
	AckedDuring int `json:"acked_during"`
	// NeverAcked counts players who sent requests but got no acknowledgement after the
	// fault.
	NeverAcked int `json:"never_acked"`
	// WaitsMS holds the individual times that RTO summarizes, in ascending order.
	WaitsMS []float64 `json:"waits_ms"`
	// Shards holds, for each shard, the longest times that a player waited between two
	// acknowledgements.
	Shards []Gap `json:"shards"`
	// Clients is set if the scenario has load.own_clients. A player's recovery time is then
	// their longest call, and no gaps are measured, because they would include the pauses.
	Clients *load.Impact `json:"clients,omitempty"`
}

// Spread is a distribution of times.
type Spread struct {
	Count int     `json:"count"`
	P50MS float64 `json:"p50_ms"`
	P99MS float64 `json:"p99_ms"`
	MaxMS float64 `json:"max_ms"`
}

// settleTime is how long a fault may need to take effect. Operations sent within this
// time after the injection do not count toward Outage.AckedDuring.
const settleTime = time.Second

// outages measures every fault of a run. records must be sorted by return time.
func outages(t Timeline, records []history.Record) []Outage {
	healed := map[int]int64{}
	for _, e := range t.Events {
		if e.Kind == EventHeal {
			healed[e.ID] = e.AtNS
		}
	}
	came := map[string]int64{} // time of each player's first request, after the wallet was funded
	for i := range records {
		r := &records[i]
		if at, known := came[r.Wallet]; r.Kind != history.KindDeposit && (!known || r.CallNS < at) {
			came[r.Wallet] = r.CallNS
		}
	}
	var all []Outage
	for _, e := range t.Events {
		if e.Kind != EventInject {
			continue
		}
		end, ok := healed[e.ID]
		if !ok {
			end = t.EndedNS
		}
		o := Outage{
			ID: e.ID, Fault: e.Fault, Nodes: e.Nodes, WaitsMS: []float64{},
			AtSeconds: time.Duration(e.AtNS - t.BeganNS).Seconds(), Seconds: time.Duration(end - e.AtNS).Seconds(),
		}
		o.measure(e.AtNS, end, records, came)
		all = append(all, o)
	}
	return all
}

func (o *Outage) measure(at, end int64, records []history.Record, came map[string]int64) {
	records = records[sort.Search(len(records), func(i int) bool { return records[i].ReturnNS >= at }):]
	answered := map[string]int64{} // time of each player's first acknowledgement, or 0
	for i := range records {
		r := &records[i]
		if !r.Mutating() {
			continue
		}
		acknowledged := r.Effect == history.Applied && r.CallNS >= at
		if acknowledged && r.CallNS >= at+int64(settleTime) && r.ReturnNS < end {
			o.AckedDuring++
		}
		if answered[r.Wallet] != 0 {
			continue
		}
		answered[r.Wallet] = 0
		if acknowledged {
			answered[r.Wallet] = r.ReturnNS
		}
	}
	for player, returned := range answered {
		switch {
		case returned == 0:
			o.NeverAcked++
		case came[player] < at: // exclude players that the fault itself added
			o.WaitsMS = append(o.WaitsMS, milliseconds(time.Duration(returned-at)))
		}
	}
	slices.Sort(o.WaitsMS)
	o.RTO = SpreadOf([]Outage{*o})
}

// SpreadOf returns the distribution of the players' waiting times across the outages.
func SpreadOf(outages []Outage) Spread {
	var waits []float64
	for _, o := range outages {
		waits = append(waits, o.WaitsMS...)
	}
	return spread(waits)
}

// spread sorts waits and returns their distribution.
func spread(waits []float64) Spread {
	slices.Sort(waits)
	s := Spread{Count: len(waits)}
	if len(waits) > 0 {
		s.P50MS, s.P99MS, s.MaxMS = stats.Quantile(waits, 50), stats.Quantile(waits, 99), waits[len(waits)-1]
	}
	return s
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
