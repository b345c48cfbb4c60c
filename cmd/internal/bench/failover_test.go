package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
)

func step(wallet, node string, shard uint32, callMS, returnMS int64) history.Record {
	return history.Record{
		Kind: history.KindPlay, Effect: history.Applied, Wallet: wallet, Node: node, Shard: shard, CallNS: callMS * 1e6, ReturnNS: returnMS * 1e6,
	}
}

// Only what another node acknowledged in the lost node's shard ends a failover:
// an answer that was on its way when the node died does not.
func TestFailover_Count(t *testing.T) {
	refused := step("w", "b", 1, 1090, 1100)
	refused.Effect = history.NotAppliedRetryable
	rotated := refused
	rotated.Effect, rotated.Code = history.NotApplied, "session_expired"
	records := []history.Record{
		step("w", "a", 1, 900, 990), step("w", "a", 1, 995, 1001), // sent before the fault
		step("v", "c", 2, 1010, 1020), // another shard
		refused, rotated,
		step("w", "b", 1, 1000, 1350), step("w", "b", 1, 1350, 1360),
		step("v", "a", 2, 5000, 5060), step("w", "b", 1, 5000, 5010),
	}
	var r FailoverReport
	if err := r.count(records, []fault{{atNS: 1000e6, node: "a", shard: 1}, {atNS: 5000e6, node: "c", shard: 2}}); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(r.Each, []float64{350, 60}) || r.MedianMS != 60 || r.MaxMS != 350 || r.P99MS != 350 {
		t.Errorf("%+v", r)
	}
	if r.Refused != 1 {
		t.Errorf("%d refused: one was, and one session was at its end", r.Refused)
	}
	if r.GapMaxMS != 4040 || r.GapMedianMS != 3650 {
		t.Errorf("gaps %v and %v", r.GapMedianMS, r.GapMaxMS)
	}
	if err := r.count(records[:5], []fault{{atNS: 1000e6, node: "a", shard: 1}}); err == nil {
		t.Error("a shard that nobody led again was counted")
	}
	if err := r.count(records, []fault{{atNS: 1000e6, node: "a", shard: 1}, {atNS: 1200e6, node: "c", shard: 2}}); err == nil {
		t.Error("a fault that the next one overtook was counted")
	}
}

func TestSpins_Count(t *testing.T) {
	open := step("w", "a", 1, 100, 104)
	open.RoundOpen = true
	records := []history.Record{
		step("w", "a", 1, 90, 99), open, step("w", "a", 1, 104, 107), step("v", "a", 1, 150, 159), step("v", "a", 1, 190, 201),
		{Kind: history.KindDeposit, Effect: history.Applied, CallNS: 150e6, ReturnNS: 151e6},
	}
	var r SpinsReport
	r.count(records, int64(100*time.Millisecond), int64(200*time.Millisecond))
	if r.Rounds != 2 || r.P50MS != 3 || r.P99MS != 9 {
		t.Errorf("%+v", r)
	}
}

func TestInjector_RefusesUnknownFaults(t *testing.T) {
	p := &processes{}
	for _, how := range []string{FaultKill, FaultFreeze, FaultCut, FaultDrain} {
		if _, err := p.injector(how); err != nil {
			t.Errorf("%s: %v", how, err)
		}
	}
	if _, err := p.injector("flood"); err == nil {
		t.Error("an unknown fault was accepted")
	}
}

func TestClientsReport_NormalAfter(t *testing.T) {
	report := func(how string, gaveUp int, records ...history.Record) *ClientsReport {
		return newClientsReport(ClientsConfig{How: how, Duration: 25 * time.Second}, &load.Clients{Wallets: []string{"w"}, GaveUp: gaveUp}, records, 1000e6)
	}
	slow := step("w", "a", 1, 2000, 4500)
	for how, want := range map[string]float64{FaultFreeze: 3500, FaultFreezeAll: 500} {
		if r := report(how, 0, slow); r.Err() != nil || r.NormalAfterMS == nil || *r.NormalAfterMS != want {
			t.Errorf("%s: %+v, want normal calls after %v ms", how, r, want)
		}
	}
	if r := report(FaultFreezeAll, 0, step("w", "a", 1, 20_000, 25_500)); r.NormalAfterMS != nil {
		t.Errorf("calls were slow until the end: %+v", r)
	}
	for _, r := range []*ClientsReport{report(FaultKill, 1, slow), report(FaultKill, 0)} {
		if r.Err() == nil || r.NormalAfterMS != nil {
			t.Errorf("a player could not play: %+v", r)
		}
	}
}
