package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
)

const (
	othersNeverFail = "others_never_fail"
	// callBudget is the default of client.Config.Budget.
	callBudget = 15 * time.Second
)

// Objective is one limit of the scenario's slo section, with what the run measured.
type Objective struct {
	Name     string  `json:"name"` // rto_p99, rto_max, leaderless, others_p99, others_never_fail or handshakes_per_player
	Unit     string  `json:"unit"` // ms, times, calls or handshakes
	Limit    float64 `json:"limit"`
	Measured float64 `json:"measured"`
	// Examined is false if the run had nothing to measure. The objective is then not met.
	Examined bool `json:"examined"`
	Met      bool `json:"met"`
	// Reason says why the objective was not met.
	Reason string `json:"reason,omitempty"`
}

// objectives compares the measurements with each limit that slo sets.
func (r *Result) objectives(slo scenario.SLO) []Objective {
	set := []Objective{}
	for _, o := range []Objective{
		r.recoveryObjective("rto_p99", slo.RTOP99, r.RTO.P99MS, "%.0f ms in the 99th percentile"),
		r.recoveryObjective("rto_max", slo.RTOMax, r.RTO.MaxMS, "up to %.0f ms"),
		r.Timeline.leaderlessObjective(time.Duration(slo.Leaderless)),
		r.Others.objective(slo.OthersP99),
		r.failuresObjective(),
		r.handshakesObjective(slo.HandshakesPerPlayer),
	} {
		if o.Met = o.Examined && o.Measured <= o.Limit; o.Met {
			o.Reason = ""
		}
		if o.Limit > 0 || o.Name == othersNeverFail && slo.OthersNeverFail {
			set = append(set, o)
		}
	}
	return set
}

func (r *Result) recoveryObjective(name string, limit scenario.Duration, tookMS float64, format string) Objective {
	o := Objective{Name: name, Unit: "ms", Limit: float64(limit) / float64(time.Millisecond), Reason: "no recovery time was measured for " + name}
	if r.RTO.Count > 0 {
		o.Examined, o.Measured = true, tookMS
		o.Reason = fmt.Sprintf("recovery took %s; the limit is %s", fmt.Sprintf(format, tookMS), time.Duration(limit))
	}
	return o
}

func (t *Timeline) leaderlessObjective(limit time.Duration) Objective {
	o := Objective{Name: "leaderless", Unit: "ms", Limit: float64(limit) / float64(time.Millisecond), Reason: "no node reported a leader"}
	for _, e := range t.Events {
		if without := milliseconds(time.Duration(e.LeaderlessNS)); e.Kind == EventLeader && without >= o.Measured {
			o.Examined, o.Measured = true, without
			o.Reason = fmt.Sprintf("shard %d had no leader for %.0f ms until %.1f s; the limit is %s", e.Shard, without, time.Duration(e.AtNS-t.BeganNS).Seconds(), limit)
		}
	}
	return o
}

func (m Others) objective(limit float64) Objective {
	o := Objective{Name: "others_p99", Unit: "times", Limit: limit}
	switch {
	case m.Count == 0:
		o.Reason = "no player whose shard kept its majority was answered while a fault lasted"
	case m.QuietP99MS == 0:
		o.Reason = "no latency was measured before the faults; start the first fault later"
	default:
		o.Examined, o.Measured = true, m.FaultP99MS/m.QuietP99MS
		o.Reason = fmt.Sprintf("players whose shard kept its majority waited %.0f ms in the 99th percentile, %.0f ms before the faults; %g times as long is allowed", m.FaultP99MS, m.QuietP99MS, limit)
	}
	return o
}

// failuresObjective counts the writes that were open during a fault in a shard that kept its quorum,
// and were not served. The history merges a call that has timed out with its retry.
func (r *Result) failuresObjective() Objective {
	o := Objective{Name: othersNeverFail, Unit: "calls", Reason: "no call went to a shard with a quorum while a fault lasted"}
	shards, healed := undone.Shards(r.Records), r.Timeline.healed()
	for i := range r.Records {
		rec := &r.Records[i]
		spared := func(e Event) bool {
			met := period{e.AtNS, healed[e.ID]}.overlaps(period{rec.CallNS, rec.ReturnNS})
			either := period{min(e.AtNS, rec.CallNS), healed[e.ID]}
			return e.Kind == EventInject && met && !slices.ContainsFunc(r.maybeNoQuorum[shards[rec.Wallet]], either.overlaps)
		}
		if !rec.Mutating() || !slices.ContainsFunc(r.Timeline.Events, spared) {
			continue
		}
		if o.Examined = true; !served(rec) || time.Duration(rec.ReturnNS-rec.CallNS) >= callBudget {
			o.Measured++
			o.Reason = fmt.Sprintf("%.0f calls failed in shards that had a quorum, such as a %s of wallet %s: %s", o.Measured, rec.Kind, rec.Wallet, cmp.Or(rec.Code, "it timed out"))
		}
	}
	return o
}

func (r *Result) handshakesObjective(limit float64) Objective {
	o := Objective{Name: "handshakes_per_player", Unit: "handshakes", Limit: limit, Reason: "no handshakes were counted"}
	for _, f := range r.Faults {
		if f.Clients == nil {
			continue
		}
		if made := f.Clients.QUICPerPlayer + f.Clients.TCPPerPlayer; made >= o.Measured {
			o.Examined, o.Measured = true, made
			o.Reason = fmt.Sprintf("the clients started %.2f handshakes per player after %s at %.1f s; the limit is %g", made, f.Fault, f.AtSeconds, limit)
		}
	}
	return o
}
