package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/experiment"
)

// sentence summarizes the verdict for the top of the page.
func sentence(r *experiment.Result, operations []operationCount) string {
	var text string
	switch r.Verdict {
	case experiment.Pass:
		during := 0
		for _, o := range operations {
			if o.Kind != history.KindRead {
				during += o.DuringFaults
			}
		}
		text = fmt.Sprintf("%d writes were acknowledged, %d of them during a fault. All are in the ledger as acknowledged, every voter caught up, and no invariant was violated.", r.Acknowledged, during)
	case experiment.MoneyBroken:
		text = "A money invariant was violated. The history and the ledgers in this directory are the evidence."
	case experiment.SLOMissed:
		text = "No loss of money was found, but the cluster missed an objective."
		if len(r.Behind) > 0 {
			text = "No loss of money was found, but not every voter caught up, so the next failure could have stopped play."
		}
	case experiment.NoSteadyState:
		text = "The cluster was not in its steady state, so the run is inconclusive."
	case experiment.Aborted:
		text = "The run did not go as planned, so it is inconclusive."
	}
	var unexamined []string
	for _, i := range r.Invariants {
		if i.Examined == 0 && i.Violations == 0 {
			unexamined = append(unexamined, i.ID)
		}
	}
	if len(unexamined) > 0 {
		text += fmt.Sprintf(" The verdict does not cover %s, for which no operation was examined.", strings.Join(unexamined, ", "))
	}
	if len(r.Faults) > 0 && len(r.Faults[0].Shards) < r.Layout.Shards {
		text += fmt.Sprintf(" The recovery times cover only the %d of %d shards that had a test player.", len(r.Faults[0].Shards), r.Layout.Shards)
	}
	return strings.Join(append([]string{text}, Caveats(r)...), " ")
}

// Caveats returns a sentence for each way in which a game day covered less than its scenario suggests.
func Caveats(r *experiment.Result) (sentences []string) {
	for _, f := range r.Faults {
		if f.ShowedSeconds > 0 && f.ShowedSeconds < f.Seconds/2 {
			sentences = append(sentences, fmt.Sprintf("The %s of %s showed for only %.0f of its %.0f s.", f.Fault, strings.Join(f.Nodes, ", "), f.ShowedSeconds, f.Seconds))
		}
	}
	if slices.ContainsFunc(r.Ports, func(p experiment.Port) bool { return !p.Checked }) {
		sentences = append(sentences, "The verdict does not cover browsers, because the runner reached no browser port.")
	}
	return sentences
}

// operationCount counts the calls of one kind.
type operationCount struct {
	Kind string
	// DuringFaults counts those of Acknowledged that were acknowledged while a fault lasted.
	Acknowledged, DuringFaults, Unknown int
	// Failed counts the calls that were not applied, by error code.
	Failed map[string]int
}

// countOperations also lists the main kinds if there was no such call.
func countOperations(records []history.Record, faults []period) (all []operationCount) {
	byKind := map[string]*operationCount{history.KindPlay: {}, history.KindRead: {}, history.KindDeposit: {}, history.KindWithdraw: {}}
	for i := range records {
		r := &records[i]
		if byKind[r.Kind] == nil {
			byKind[r.Kind] = &operationCount{}
		}
		switch c := byKind[r.Kind]; {
		case r.Effect == history.Applied:
			c.Acknowledged++
			if slices.ContainsFunc(faults, func(p period) bool { return p.fromNS <= r.ReturnNS && r.ReturnNS < p.toNS }) {
				c.DuringFaults++
			}
		case r.Effect == history.Unknown:
			c.Unknown++
		case c.Failed == nil:
			c.Failed = map[string]int{r.Code: 1}
		default:
			c.Failed[r.Code]++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		byKind[kind].Kind = kind
		all = append(all, *byKind[kind])
	}
	slices.SortStableFunc(all, func(a, b operationCount) int { return cmp.Compare(b.Acknowledged, a.Acknowledged) })
	return all
}

// objectiveRow is one line of the table of objectives. Key is its key in the scenario.
type objectiveRow struct {
	Title, Key, Limit, Measured string
	Examined, Met               bool
}

var objectiveTitles = map[string]string{
	"rto_p99":               "Recovery time, 99th percentile",
	"rto_max":               "Longest recovery time",
	"leaderless":            "Longest time without a leader",
	"others_p99":            "Growth of p99 latency in shards with a quorum",
	"others_never_fail":     "Failed calls in shards with a quorum",
	"handshakes_per_player": "Handshakes per player after a fault",
}

// objectiveRows lists the scenario's limits, the limit on data loss and the steady state.
func objectiveRows(r *experiment.Result) (rows []objectiveRow) {
	for _, o := range r.Objectives {
		measured := fmt.Sprintf("%.2f %s", o.Measured, o.Unit)
		if o.Unit == "ms" {
			measured = fmt.Sprintf("%.0f ms", o.Measured)
		}
		rows = append(rows, objectiveRow{objectiveTitles[o.Name], o.Name, fmt.Sprintf("at most %.10g %s", o.Limit, o.Unit), measured, o.Examined, o.Met})
	}
	lossLimit := "0"
	if len(r.Timeline.Losses) > 0 {
		lossLimit = "the last seconds of a lost area"
	}
	rows = append(rows, objectiveRow{
		Title: "Acknowledged writes that were lost (RPO)", Limit: lossLimit, Measured: fmt.Sprintf("%d of %d", r.RPO.Operations, r.Acknowledged),
		Examined: len(r.Invariants) > 0 && r.Acknowledged > 0, Met: r.RPO.Operations == r.Undone,
	})
	if r.Played == nil {
		return rows
	}
	h := r.Played.Hypothesis
	title, limit := "Steady state before the faults", fmt.Sprintf("at least %g writes/s", h.AckedPerSecond)
	if h.P99 > 0 {
		limit += fmt.Sprintf(", p99 at most %d ms", time.Duration(h.P99).Milliseconds())
	}
	for _, e := range r.Timeline.Events {
		if e.Kind != experiment.EventSteady && e.Kind != experiment.EventNoSteady {
			continue
		}
		measured := e.Text
		if e.AckedPerSecond > 0 {
			measured = fmt.Sprintf("%.0f writes/s, p99 %.0f ms", e.AckedPerSecond, e.P99MS)
		}
		rows = append(rows, objectiveRow{title, "", limit, measured, true, e.Kind == experiment.EventSteady})
		title = "Steady state after the faults"
	}
	return rows
}

// nodeVersions lists the versions that the nodes ran.
func nodeVersions(r *experiment.Result) string {
	var all []string
	for _, n := range r.Layout.Nodes {
		all = append(all, n.Versions...)
	}
	if slices.Sort(all); len(all) == 0 {
		return r.Environment.Build
	}
	return "edgereel " + strings.Join(slices.Compact(all), ", ")
}
