package canary

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// playInto adds rounds of a game with the given prizes, at stakes from 1 to 16 million.
func playInto(t *wallet.Tally, r *rand.Rand, rounds int, prizes ...atom) {
	for range rounds {
		stake, win := int64(1)<<r.IntN(25), int64(0)
		for _, prize := range prizes {
			if r.Float64() < prize.p {
				win += stake * int64(prize.x)
			}
		}
		class, returned := wallet.ClassOf(win, stake)
		t.Rounds++
		t.Counts[class]++
		t.ReturnX1000000 += returned
	}
}

// lookingAtTheCard returns 1.363 in a higher-or-lower game that declares 0.96.
var lookingAtTheCard = atom{8, 0.24 * 120 / 169}

func TestOverpay_DetectsHigherOrLower(t *testing.T) {
	limits, r := Limits{MaxRTP: 0.98, MaxWin: 8}, rand.New(rand.NewPCG(1, 1))
	var needed []uint64
	for range 101 {
		var tally wallet.Tally
		for limits.exceededBy(&tally) == "" {
			if playInto(&tally, r, 20, lookingAtTheCard); tally.Rounds > 10_000 {
				t.Fatal("no alarm after 10,000 rounds")
			}
		}
		needed = append(needed, tally.Rounds)
	}
	slices.Sort(needed)
	t.Logf("median %d, slowest %d", needed[50], needed[100])
}

// The bound holds at every level, so it is also tested at one that can be observed.
func TestOverpay_FalseAlarmRate(t *testing.T) {
	const level = 0.1
	for maxWin, prizes := range map[float64][]atom{8: {{8, 0.12}}, 10_522: {{2, 0.18}, {20, 0.015}, {500, 0.0004}, {10_000, 0.00001}}} {
		law, r := Law{Best: 0.96, atoms: []atom{{x: maxWin}}}, rand.New(rand.NewPCG(1, 2))
		runs, alarms := tier.Size(200, 5000), 0
		for range runs {
			tally, least := wallet.Tally{}, 1.0
			for poll := range 200 {
				playInto(&tally, r, 1+poll, prizes...)
				least = min(least, law.choiceTail(&tally, float64(tally.ReturnX1000000)/1e6/float64(tally.Rounds)))
			}
			if least < overpayAlpha {
				t.Errorf("a false alarm: %+v", tally)
			}
			if least < level {
				alarms++
			}
		}
		if t.Logf("maximum win %g: %d of %d runs reached the level %g", maxWin, alarms, runs, level); float64(alarms) > level*float64(runs) {
			t.Error("that exceeds the bound")
		}
	}
}

// liveMode is a cluster with one live mode.
type liveMode struct {
	Releases
	mode   gate.Mode
	limits Limits
	tally  wallet.Tally
	found  []Finding
}

func (m *liveMode) Leads() bool        { return true }
func (m *liveMode) Canaries() []Canary { return nil }
func (m *liveMode) Live() []Canary     { return []Canary{{Game: "hi-lo"}} }

func (m *liveMode) Report(context.Context, Canary) ([]byte, error) {
	return (&gate.Report{Kind: gate.ReportKind, Schema: gate.ReportVersion, Verdict: gate.Pass, Modes: []gate.Mode{m.mode}}).JSON()
}

func (m *liveMode) Limits(Canary) (map[string]Limits, error) {
	return map[string]Limits{"base": m.limits}, nil
}

func (m *liveMode) Raise(_ context.Context, _ Canary, f Finding) { m.found = append(m.found, f) }

func (m *liveMode) Overpayment(Canary) string {
	if i := slices.IndexFunc(m.found, func(f Finding) bool { return f.Overpays }); i >= 0 {
		return m.found[i].Reason
	}
	return ""
}

func (m *liveMode) Tallies(context.Context, string) []*edgereelv1.TalliesReply {
	t := &m.tally
	buckets := []*edgereelv1.BucketTally{{ModuleDigest: t.Digest.String(), Mode: "base", Rounds: t.Rounds, ReturnX1000000: t.ReturnX1000000, Counts: t.Counts[:]}}
	return []*edgereelv1.TalliesReply{{Shards: []*edgereelv1.ShardTallies{{Game: "hi-lo", Buckets: buckets, Begun: buckets}}}}
}

func TestOverpay_ModesWithChoices(t *testing.T) {
	measured := gate.Mode{
		Mode: "base", StakeMinor: 1, CostMinor: 1, Declared: gate.Declared{MaxWinX: 8}, Exact: &gate.Exact{Countable: true, RTPOptimal: "4/5", RTPWorst: "3/4"},
		Distribution: &gate.Distribution{Source: "exact", CostMinor: 1, Points: []gate.Point{{Probability: 0.8}, {WinMinor: 4, Probability: 0.2}}},
	}
	for name, c := range map[string]struct {
		mode     gate.Mode
		play     atom
		overpays []bool
	}{
		"strategies were left open":                      {gate.Mode{Mode: "base"}, lookingAtTheCard, []bool{true}},
		"strategies were measured":                       {measured, lookingAtTheCard, []bool{true, false}},
		"skill beyond the report but within rtp_optimal": {measured, atom{8, 0.12}, nil},
		"a shortfall":                                    {measured, atom{4, 0.1}, []bool{false}},
	} {
		m := &liveMode{mode: c.mode, limits: Limits{MinRTP: 0.75, MaxRTP: 0.96, MaxWin: 8}}
		playInto(&m.tally, rand.New(rand.NewPCG(1, 3)), 100_000, c.play)
		s := &Service{cfg: Config{Releases: m, Cluster: m, Alarms: m, Logger: slog.New(slog.DiscardHandler)}, watches: map[subject]*watched{}}
		s.round(t.Context())
		if !slices.EqualFunc(m.found, c.overpays, func(f Finding, overpays bool) bool { return f.Overpays == overpays }) {
			t.Errorf("%s: found %+v", name, m.found)
		}
	}
}

// canaryMode is like liveMode, for a canary.
type canaryMode struct {
	liveMode
	Metrics
	rollbackReason string
}

func (m *canaryMode) Canaries() []Canary      { return m.liveMode.Live() }
func (m *canaryMode) Live() []Canary          { return nil }
func (m *canaryMode) CanaryRolledBack(string) {}

func (m *canaryMode) Rollback(_ context.Context, _ Canary, reason string) error {
	m.rollbackReason = reason
	return nil
}

// The report has no distribution to deviate from, as when strategies were left open.
func TestOverpay_RollsBackACanary(t *testing.T) {
	for play, want := range map[atom]bool{lookingAtTheCard: true, {8, 0.12}: false} {
		m := &canaryMode{liveMode: liveMode{mode: gate.Mode{Mode: "base"}, limits: Limits{MaxRTP: 0.96, MaxWin: 8}}}
		playInto(&m.tally, rand.New(rand.NewPCG(1, 3)), 100_000, play)
		s := &Service{cfg: Config{Releases: m, Cluster: m, Alarms: m, Metrics: m, Now: time.Now, Logger: slog.New(slog.DiscardHandler)}, watches: map[subject]*watched{}}
		if s.round(t.Context()); (m.rollbackReason != "") != want {
			t.Errorf("an RTP of %.2f: the reason for a rollback is %q", play.x*play.p, m.rollbackReason)
		}
	}
}
