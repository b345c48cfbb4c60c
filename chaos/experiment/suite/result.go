package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// Result summarizes all runs of a suite.
type Result struct {
	Schema int `json:"schema"`
	// Verdict is the worst of all runs.
	Verdict  experiment.Verdict `json:"verdict"`
	ExitCode int                `json:"exit_code"`
	Seconds  float64            `json:"seconds"`
	// Interrupted is true if the suite was stopped early.
	Interrupted bool `json:"interrupted"`

	Acknowledged int            `json:"acknowledged"`
	Unknown      int            `json:"unknown"`
	Refused      int            `json:"refused"`
	RPO          experiment.RPO `json:"rpo"`

	Recoveries []Recovery `json:"recoveries"`
	Runs       []Run      `json:"runs"`
}

// Run is one execution of a scenario.
type Run struct {
	Scenario  string             `json:"scenario"`
	Folder    string             `json:"folder"`
	BeganAtMS int64              `json:"began_at_ms,omitempty"` // when its load began, in Unix milliseconds
	Build     string             `json:"build,omitempty"`       // that of its nodes
	AtSeconds float64            `json:"at_s"`
	Seconds   float64            `json:"seconds"`
	Verdict   experiment.Verdict `json:"verdict"`
	Reasons   []string           `json:"reasons"`
	// Error is set if the run failed before it reached a verdict.
	Error string `json:"error,omitempty"`

	Acknowledged int               `json:"acknowledged"`
	Unknown      int               `json:"unknown"`
	Refused      int               `json:"refused"`
	RPO          experiment.RPO    `json:"rpo"`
	RTO          experiment.Spread `json:"rto"`

	target scenario.Target
	faults []experiment.Outage
}

// Recovery summarizes how long players waited after one kind of fault, across all
// runs.
type Recovery struct {
	Fault string `json:"fault"`
	// Hits is the extent of the fault: "node", "region" (all nodes of a region that
	// has several) or a number of nodes.
	Hits string `json:"hits"`
	// RTTMS is the longest round trip between two regions, 0 for a LAN.
	RTTMS  float64           `json:"rtt_ms"`
	Faults int               `json:"faults"`
	RTO    experiment.Spread `json:"rto"`
}

// severity orders verdicts from good to bad.
var severity = [...]experiment.Verdict{experiment.Pass, experiment.SLOMissed, experiment.NoSteadyState, experiment.Aborted, experiment.MoneyBroken}

// sum computes the suite's totals and overall verdict from r.Runs.
func (r *Result) sum() {
	r.Schema, r.Verdict, r.RPO = Schema, experiment.Pass, experiment.RPO{}
	if r.Interrupted {
		r.Verdict = experiment.Aborted
	}
	r.Acknowledged, r.Unknown, r.Refused = 0, 0, 0
	type sort struct {
		fault, hits string
		rttMS       float64
	}
	sorts := map[sort][]experiment.Outage{}
	for _, run := range r.Runs {
		if slices.Index(severity[:], run.Verdict) > slices.Index(severity[:], r.Verdict) {
			r.Verdict = run.Verdict
		}
		r.Acknowledged += run.Acknowledged
		r.Unknown += run.Unknown
		r.Refused += run.Refused
		r.RPO.Operations += run.RPO.Operations
		r.RPO.AmountMinor += run.RPO.AmountMinor
		for _, f := range run.faults {
			s := sort{f.Fault, hits(run.target, f.Nodes), longest(run.target)}
			sorts[s] = append(sorts[s], f)
		}
	}
	r.ExitCode = r.Verdict.ExitCode()
	r.Recoveries = []Recovery{}
	for s, faults := range sorts {
		r.Recoveries = append(r.Recoveries, Recovery{s.fault, s.hits, s.rttMS, len(faults), experiment.SpreadOf(faults)})
	}
	slices.SortFunc(r.Recoveries, func(a, b Recovery) int {
		return cmp.Or(cmp.Compare(a.RTTMS, b.RTTMS), cmp.Compare(a.Hits, b.Hits), cmp.Compare(a.Fault, b.Fault))
	})
}

// hits returns the value of Recovery.Hits for the affected nodes. It relies on spawned
// nodes being named REGION-N.
func hits(t scenario.Target, nodes []string) string {
	if len(nodes) == 1 {
		return "node"
	}
	for i, region := range t.Regions {
		of := func(node string) bool { return strings.HasPrefix(node, region+"-") }
		if i < len(t.Nodes) && len(nodes) == t.Nodes[i] && !slices.ContainsFunc(nodes, func(n string) bool { return !of(n) }) {
			return "region"
		}
	}
	return fmt.Sprintf("%d nodes", len(nodes))
}

func longest(t scenario.Target) float64 {
	var rtt scenario.Duration
	for _, one := range t.RTT {
		rtt = max(rtt, one)
	}
	return float64(rtt) / 1e6
}
