package experiment

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/stats"
)

// Verdict is the overall outcome of a run.
type Verdict string

// The possible verdicts.
const (
	Pass          Verdict = "pass"
	MoneyBroken   Verdict = "money_broken"
	SLOMissed     Verdict = "slo_missed"
	NoSteadyState Verdict = "no_steady_state"
	Aborted       Verdict = "aborted"
)

// ExitCode returns the exit code of edgereel-chaos for v.
func (v Verdict) ExitCode() int {
	return map[Verdict]int{Pass: 0, MoneyBroken: 10, SLOMissed: 11, NoSteadyState: 12, Aborted: 13}[v]
}

// leastAcknowledged is the percentage of operations that must be acknowledged for a
// run to be conclusive.
const leastAcknowledged = 60

// Result is the verdict and the measurements that support it.
type Result struct {
	Schema      int         `json:"schema"`
	Scenario    string      `json:"scenario"`
	Proves      string      `json:"proves"`
	Verdict     Verdict     `json:"verdict"` // pass, money_broken, slo_missed, no_steady_state or aborted
	ExitCode    int         `json:"exit_code"`
	Reasons     []string    `json:"reasons"`
	Environment Environment `json:"environment"`
	Layout      Layout      `json:"layout"`
	BeganAtMS   int64       `json:"began_at_ms"` // when the load began, in Unix milliseconds
	Seconds     float64     `json:"seconds"`
	// BusyPercent is the share of the run in which some process waited for a CPU, or 0
	// if the operating system does not report it.
	BusyPercent float64 `json:"busy_percent"`

	Acknowledged int     `json:"acknowledged"`
	Refused      int     `json:"refused"`
	Unknown      int     `json:"unknown"`
	AckedPercent float64 `json:"acked_percent"`
	P50MS        float64 `json:"p50_ms"`
	P99MS        float64 `json:"p99_ms"`

	// Objectives has an entry for each limit that the scenario sets. A run passes only if all are met.
	Objectives []Objective `json:"objectives"`
	Invariants []Invariant `json:"invariants"`
	Faults     []Outage    `json:"faults"`
	RTO        Spread      `json:"rto"`
	Gaps       Gaps        `json:"gaps"`
	Others     Others      `json:"others"`
	RPO        RPO         `json:"rpo"`
	// Undone counts the operations in RPO that the restore of an area was allowed to lose.
	Undone int `json:"undone,omitempty"`
	// Revealed counts the game steps that the verifier replayed from a published
	// server seed. Unrevealed counts the steps whose seed is still secret.
	Revealed   int             `json:"revealed"`
	Unrevealed int             `json:"unrevealed"`
	Shards     []verify.Shard  `json:"shards"`
	Problems   []check.Problem `json:"problems"`
	// QuorumLosses lists the times in which the faults certainly left a shard without a quorum.
	QuorumLosses []QuorumLoss `json:"quorum_losses,omitempty"`
	// Behind has a reason for each voter, by name, that did not catch up after the faults.
	Behind map[string]string `json:"behind,omitempty"`
	// Ports lists the TCP ports of an existing cluster, and whether the run checked them.
	Ports []Port `json:"ports,omitempty"`
	// Seamless is set if the scenario has load.seamless.
	Seamless *Seamless `json:"seamless,omitempty"`
	// Jackpots is set if the scenario has load.jackpots.
	Jackpots *prizes.Tally `json:"jackpots,omitempty"`
	// PerSecond is the activity in each second of the run if the scenario has load.own_clients.
	PerSecond []load.Activity `json:"per_second,omitempty"`

	// Timeline and Records (sorted by return time) are used for the HTML report. They
	// are stored in their own files.
	Timeline Timeline         `json:"-"`
	Records  []history.Record `json:"-"`

	// Played is the scenario of the run.
	Played *scenario.Scenario `json:"-"`

	// untold describes replicas that are missing or did not provide the data to check.
	untold []string
	// maybeNoQuorum has the periods in which each shard may have had no quorum.
	maybeNoQuorum map[uint32][]period
}

// Invariant is the result of checking one invariant.
type Invariant struct {
	ID         string `json:"id"`
	Name       string `json:"name"`
	Violations int    `json:"violations"`
	// Examined is the number of operations that were checked. If it is 0, the run does not show
	// that the invariant holds.
	Examined int `json:"examined"`
	// Example is the first violation.
	Example string `json:"example,omitempty"`
}

// RPO measures the acknowledged operations that are missing from the ledger. It must
// be 0, apart from Result.Undone.
type RPO struct {
	Operations  int   `json:"operations"`
	AmountMinor int64 `json:"amount_minor"`
}

// Verify computes the verdict from the files of a run and writes result.json and
// junit.xml.
func Verify(ctx context.Context, dir string) (*Result, error) {
	e, err := runDir(dir).read()
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", dir, err)
	}
	r, err := e.judge(ctx)
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", dir, err)
	}
	if err := runDir(dir).writeJSON(resultFile, r); err != nil {
		return nil, err
	}
	return r, runDir(dir).writeJUnit(r)
}

// judge computes the verdict.
func (e *evidence) judge(ctx context.Context) (*Result, error) {
	r := &Result{
		Schema: Schema, Scenario: e.scenario.Name, Proves: e.scenario.Proves, Environment: e.environment,
		Seconds: time.Duration(e.timeline.EndedNS - e.timeline.BeganNS).Seconds(), Reasons: []string{}, Faults: []Outage{}, Problems: []check.Problem{}, Shards: []verify.Shard{},
		BusyPercent: e.timeline.BusyPercent, Timeline: e.timeline, Records: e.records,
		Layout: e.layout(), BeganAtMS: time.Unix(0, e.timeline.BeganNS).UnixMilli(), Played: e.scenario, Ports: e.timeline.Ports,
	}
	r.count(e.records)
	r.measureFaults()
	if e.timeline.Clients != nil {
		r.measureClients()
	}
	r.measureQuorum(e)
	r.others()
	if len(e.copies) > 0 {
		kept, lost := undone.History(e.timeline.Losses, e.records)
		for _, amountMinor := range amountsOf(lost) {
			r.Undone++
			r.RPO = RPO{Operations: r.Undone, AmountMinor: r.RPO.AmountMinor + amountMinor}
		}
		report, err := verify.Ledger(ctx, verify.Config{
			Copies: e.copies, History: kept, Complete: true, Opened: true, Alone: e.cluster().Own, Modules: modulesOf(e.scenario),
			Refusals: e.environment.Runner != "", // an older run keeps its verdict
		})
		if err != nil {
			return nil, err
		}
		r.take(report, e.records)
		r.untold = append(r.untold, e.missingReplicas(report)...)
		if r.Behind, err = e.votersBehind(ctx); err != nil {
			return nil, err
		}
		if e.scenario.Load.Jackpots {
			if r.Jackpots, err = prizes.Count(ctx, e.copies, report, kept, e.timeline.Pots); err != nil {
				return nil, err
			}
		}
		if e.casino != nil {
			if r.Seamless, err = e.compareCasino(ctx); err != nil {
				return nil, err
			}
		}
	}
	r.conclude(e)
	return r, nil
}

// count computes the operation counts and latencies from the history.
func (r *Result) count(records []history.Record) {
	var times []time.Duration
	for i := range records {
		rec := &records[i]
		if !rec.Mutating() {
			continue
		}
		switch rec.Effect {
		case history.Applied:
			r.Acknowledged++
			times = append(times, time.Duration(rec.ReturnNS-rec.CallNS))
		case history.Unknown:
			r.Unknown++
		default:
			r.Refused++
		}
	}
	if all := r.Acknowledged + r.Unknown + r.Refused; all > 0 {
		r.AckedPercent = 100 * float64(r.Acknowledged) / float64(all)
	}
	slices.Sort(times)
	r.P50MS, r.P99MS = milliseconds(stats.Quantile(times, 50)), milliseconds(stats.Quantile(times, 99))
}

// take adds the findings of the ledger verification to r.
func (r *Result) take(report *verify.Report, records []history.Record) {
	r.Problems, r.Shards, r.Revealed, r.Unrevealed = report.Problems, report.Shards, report.Revealed, report.Unrevealed
	byID := map[check.Invariant]*Invariant{}
	for _, id := range check.Invariants() {
		byID[id] = &Invariant{ID: id.String(), Name: id.Says(), Examined: report.Examined[id]}
	}
	amounts := amountsOf(records)
	for _, p := range report.Found {
		if p.Check == check.Untold {
			r.untold = append(r.untold, p.Detail)
			continue
		}
		id := p.Invariant()
		if byID[id] == nil {
			byID[id] = &Invariant{ID: id.String(), Name: p.Check}
		}
		if byID[id].Violations++; byID[id].Example == "" {
			byID[id].Example = p.String()
		}
		if p.Check == check.Missing {
			r.RPO.Operations++
			r.RPO.AmountMinor += amounts[operation{p.Wallet, p.Key}]
		}
	}
	for _, s := range report.Shards {
		if s.SumMinor != 0 {
			byID[check.ZeroSum].Violations++
			byID[check.ZeroSum].Example = fmt.Sprintf("shard %d sums to %d", s.Shard, s.SumMinor)
		}
		if !s.HashEqual && byID[check.EqualChains].Violations == 0 {
			byID[check.EqualChains].Violations, byID[check.EqualChains].Example = 1, fmt.Sprintf("shard %d differs at %d", s.Shard, s.ShardSeq)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		r.Invariants = append(r.Invariants, *byID[id])
	}
}

// operation identifies an operation in a history.
type operation struct{ wallet, key string }

// amountsOf returns the amount of each acknowledged operation.
func amountsOf(records []history.Record) map[operation]int64 {
	amounts := map[operation]int64{}
	for i := range records {
		if rec := &records[i]; rec.Effect == history.Applied {
			amounts[operation{rec.Wallet, rec.Key}] = max(rec.AmountMinor, rec.CostMinor, rec.WinMinor)
		}
	}
	return amounts
}

// conclude sets the verdict and lists the reasons for it. MoneyBroken overrides every
// other verdict. Otherwise the first finding determines the verdict.
func (r *Result) conclude(e *evidence) {
	verdict := Pass
	worse := func(v Verdict, format string, args ...any) {
		r.Reasons = append(r.Reasons, fmt.Sprintf(format, args...))
		if verdict == Pass || v == MoneyBroken {
			verdict = v
		}
	}
	for _, i := range r.Invariants {
		if i.Violations > 0 {
			worse(MoneyBroken, "%s broken %d times: %s", i.ID, i.Violations, i.Example)
		}
	}
	if len(e.copies) == 0 {
		worse(Aborted, "no ledger was copied, so the money could not be verified")
	}
	for _, text := range r.untold {
		worse(Aborted, "%s", text)
	}
	if told := e.timeline.Records; told != 0 && told != len(e.records) {
		worse(Aborted, "the history has %d operations, %d were written", len(e.records), told)
	}
	began := false
	for _, event := range e.timeline.Events {
		switch event.Kind {
		case EventInject:
			began = true
		case EventNotRefused:
			worse(MoneyBroken, "%s", event.Text)
		case EventTurnedAway:
			worse(SLOMissed, "%s", event.Text)
		case EventAbort, EventTrouble:
			worse(Aborted, "%s", event.Text)
		case EventNoSteady:
			if began {
				worse(SLOMissed, "after the faults: %s", event.Text)
			} else {
				worse(NoSteadyState, "before the faults: %s", event.Text)
			}
		}
	}
	for _, d := range slices.Concat(e.doubts(), r.Seamless.doubts(e.scenario), jackpotDoubts(e.scenario, r.Jackpots), launchDoubts(e.scenario, e.timeline.Launches)) {
		worse(d.verdict, "%s", d.text)
	}
	if r.inconclusive() {
		worse(NoSteadyState, "only %.0f %% of the operations were acknowledged, so the run is inconclusive", r.AckedPercent)
	}
	for _, node := range slices.Sorted(maps.Keys(r.Behind)) {
		worse(SLOMissed, "%s", r.Behind[node])
	}
	r.judgeQuorum(e, worse)
	r.judgeRecovery(worse)
	if e.scenario.Load.OwnClients {
		r.judgeClients(e.scenario, worse)
	}
	r.Objectives = r.objectives(e.scenario.SLO)
	for _, o := range r.Objectives {
		// If the run has already failed, that explains why nothing was measured.
		if !o.Met && (o.Examined || verdict == Pass) {
			worse(SLOMissed, "%s", o.Reason)
		}
	}
	r.Verdict, r.ExitCode = verdict, verdict.ExitCode()
}
