package registry_test

import (
	"bytes"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

func goldPot() wallet.PotID {
	return wallet.PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "grand"}
}

func potReport(contributedMinor int64) wallet.JackpotReport {
	return wallet.JackpotReport{Cluster: "c", Shard: 1, Counters: []wallet.PotCounter{{Pot: goldPot(), Contributed: wallet.PotAmount{Minor: contributedMinor}}}}
}

// potDesk returns a registry whose pot holds 500.
func potDesk(t *testing.T) *desk {
	t.Helper()
	d, open := newDesk(), registry.Op{CountPots: &registry.CountPots{Opens: "c", Reports: []wallet.JackpotReport{potReport(500)}}}
	d.refused(t, "node a", open, registry.CodeWrongState)
	d.rules = 5
	d.must(t, "node a", registry.Op{Found: &registry.Found{}})
	d.must(t, "node a", open)
	return d
}

func TestPots_AnAwardSurvivesASnapshotAndWakesNobody(t *testing.T) {
	d, report := potDesk(t), potReport(600)
	report.Claims = []wallet.JackpotClaim{{ID: wallet.ClaimID{Epoch: 1, Seq: 9}, Pot: goldPot(), Tier: wallet.JackpotTier{SeedMinor: 10}, Wallet: wallet.ID{1}}}
	first := d.do("node a", registry.Op{AwardPot: &report}).Award
	m := registry.NewMachine()
	check(t, m.Restore(snapshot(t, d.state)))
	restored, changed := m.Changed()
	if !bytes.Equal(snapshot(t, restored), snapshot(t, d.state)) {
		t.Error("the restored state differs")
	}
	report.Counters = potReport(650).Counters
	command, err := (&registry.Op{Version: 5, ID: "retry", Person: "node b", AwardPot: &report}).Encode()
	check(t, err)
	encoded, err := m.Apply(command)
	check(t, err)
	retry, err := registry.DecodeResult(encoded)
	check(t, err)
	if first.PrizeMinor() != 610 || *retry.Award != *first || m.State().Jackpots().Pot(goldPot()).FundMinor() != 50 || len(logOf(m.State())) != 0 {
		t.Errorf("the awards are %+v and %+v, and the state is %s", first, retry.Award, snapshot(t, m.State()))
	}
	select {
	case <-changed:
		t.Error("the award woke the registry's listeners")
	default:
	}
}

func TestPots_AnAdjustmentNeedsTwoApprovers(t *testing.T) {
	d := potDesk(t)
	take := func(actor, id string, amountMinor int64) registry.Op {
		return by(actor, registry.Op{AdjustPot: &registry.AdjustPot{PotTransfer: registry.PotTransfer{ID: id, From: goldPot(), AmountMinor: amountMinor}, ByToken: true}})
	}
	want := func(fundMinor int64, events int) {
		t.Helper()
		if got := d.state.Jackpots().Pot(goldPot()).FundMinor(); got != fundMinor || len(logOf(d.state)) != events {
			t.Fatalf("the pot holds %d, want %d; the log is %q", got, fundMinor, logOf(d.state))
		}
	}
	mistyped := take("ann", "a", 100)
	mistyped.AdjustPot.To = wallet.PotID{Operator: "acme", Pool: "glod", Currency: "EUR", Tier: "grand"}
	for _, op := range []registry.Op{mistyped, take("ann", "a", 501), take("ann", "a", -1), take("ann", "", 1)} {
		d.refused(t, "ann", op, registry.CodeInvalid)
	}
	d.must(t, "ann", take("ann", "a", 100))
	d.must(t, "Ann", take("ann", "a", 100))
	d.refused(t, "ben", take("ann", "a", 100), registry.CodeSamePerson)
	d.refused(t, "ben", take("ben", "a", 200), registry.CodeIDReused)
	want(500, 1)
	d.n += 24 * 60 * 60 // the first approval expires
	d.must(t, "ben", take("ben", "a", 100))
	want(500, 2)
	for _, name := range []string{"ann", "ann", "ben", "cleo"} {
		d.must(t, name, take(name, "a", 100))
		want(400, 3)
	}
}

func TestPots_BothApproversAgreeToTheSameTerms(t *testing.T) {
	d, to := potDesk(t), goldPot()
	to.Tier = "new"
	define := func(revision uint64, oddsMinor int64) {
		pool := wallet.JackpotPool{ID: to.Pool, Currency: to.Currency, Games: []string{"reels"}, Tiers: []wallet.JackpotTier{{Name: to.Tier, RatePPM: 1, SeedMinor: 1, OddsMinor: oddsMinor}}}
		profile := &wallet.Operator{Operator: to.Operator, Settings: &wallet.OperatorSettings{Revision: revision, JackpotCluster: "c", Jackpots: []wallet.JackpotPool{pool}}}
		d.must(t, "ben", registry.Op{PutOperator: &registry.PutOperator{Summary: "pool", Replaces: revision - 1, Profile: wallet.EncodeOp(profile)}})
	}
	approve := func(name string, wantMinor int64) {
		t.Helper()
		d.must(t, name, by(name, registry.Op{AdjustPot: &registry.AdjustPot{PotTransfer: registry.PotTransfer{ID: "a", From: goldPot(), To: to, AmountMinor: 200}}}))
		if got := d.state.Jackpots().Pot(to).FundMinor(); got != wantMinor {
			t.Fatalf("after the approval of %s, the pot holds %d, want %d", name, got, wantMinor)
		}
	}
	define(1, 1_000_000)
	approve("ann", 0)
	define(2, 100)
	approve("ben", 0)
	approve("ann", 200)
	define(3, 1_000_000) // retries of an applied adjustment still have no effect
	approve("ben", 200)
	approve("ann", 200)
}

func TestPots_OpeningNeedsEveryShard(t *testing.T) {
	d := potDesk(t)
	d.must(t, "node a", registry.Op{Place: &registry.Place{Next: placement.Placement{Cluster: "c", Seq: 1, Registry: placement.Shard{Voters: []string{"a"}}, Shards: []placement.Shard{
		{ID: 1, Voters: []string{"a"}}, {ID: 2, Voters: []string{"a"}},
	}}}})
	reports := []wallet.JackpotReport{{Cluster: "restored", Shard: 1}, {Cluster: "restored", Shard: 2}}
	d.refused(t, "node a", registry.Op{CountPots: &registry.CountPots{Opens: "restored", Reports: reports[:1]}}, registry.CodeWrongState)
	d.must(t, "node a", registry.Op{CountPots: &registry.CountPots{Opens: "restored", Reports: reports}})
}

// No prize reaches the shard, so each is unpaid after the next restore.
func TestPots_AnUnpaidAmountIsShownUntilThePoolIsResumed(t *testing.T) {
	d, revision := potDesk(t), uint64(0)
	d.rules = 6
	resume := func(cluster string) {
		profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: revision + 1, JackpotCluster: cluster}}
		d.must(t, "ann", registry.Op{PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Replaces: revision, Summary: "test"}})
		revision++
	}
	report := potReport(500)
	win := func(contributedMinor int64) {
		report.Counters = potReport(contributedMinor).Counters
		claimed := report
		claimed.Claims = []wallet.JackpotClaim{{ID: wallet.ClaimID{Seq: 9}, Pot: goldPot(), Tier: wallet.JackpotTier{SeedMinor: 10}}}
		d.must(t, "node a", registry.Op{AwardPot: &claimed})
	}
	shows := func(wantMinor int64) {
		t.Helper()
		if a := d.state.Jackpots().Accounts("", d.state.Operator)[0]; a.GetUnreconciledMinor() != wantMinor {
			t.Fatalf("got {%v}, want %d to be shown", a, wantMinor)
		}
	}
	restore := func(cluster string, wantMinor int64) {
		t.Helper()
		report.Cluster = cluster
		d.must(t, "node a", registry.Op{CountPots: &registry.CountPots{Opens: cluster, Reports: []wallet.JackpotReport{report}}})
		shows(wantMinor)
	}
	resume("c")
	win(500)
	restore("d", 500)
	restore("e", 500) // nobody has dealt with it yet
	resume("e")
	shows(0)
	restore("f", 0)
	resume("f")
	win(580)
	restore("g", 80)
}
