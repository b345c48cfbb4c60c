package retention

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// fixture is a service whose record is in memory. The wallet with the first byte n is in shard n.
type fixture struct {
	*Service

	stored  keystore.Retention
	actions []string
	now     time.Time
	byToken bool
	// elsewhere has the holds that this node has not learned of yet.
	elsewhere []keystore.Hold
}

func newFixture() *fixture {
	f := &fixture{now: time.Date(2030, 6, 1, 15, 0, 0, 0, time.UTC)}
	f.Service = New(Config{
		Record: f, Now: func() time.Time { return f.now }, ByToken: func() bool { return f.byToken },
		Shards: func() []uint32 { return []uint32{1, 2} }, ShardOf: func(id wallet.ID) uint32 { return uint32(id[0]) },
		Voters: func(uint32) []string { return nil },
	})
	return f
}

func (f *fixture) Retention() keystore.Retention { return f.stored }

func (f *fixture) Learn(context.Context) error {
	f.stored.Holds, f.elsewhere = append(f.stored.Holds, f.elsewhere...), nil
	return nil
}

func (f *fixture) ChangeRetention(_ context.Context, edit func(*keystore.Retention) (keystore.Event, error)) error {
	var next keystore.Retention
	text, _ := json.Marshal(f.stored)
	if err := json.Unmarshal(text, &next); err != nil {
		return err
	}
	e, err := edit(&next)
	if err == nil {
		f.stored, f.actions = next, append(f.actions, e.Action)
	}
	return err
}

func TestSetRetention_NeedsTwoApprovers(t *testing.T) {
	f := newFixture()
	for i, step := range []struct {
		wait       time.Duration
		person     string
		days, want uint32
		action     string
	}{
		{0, "ann", 200, 0, "retention proposed"},
		{0, " ANN", 200, 0, ""},
		{0, "ben", 124, 0, "retention proposed"},
		{24 * time.Hour, "ann", 124, 0, "retention proposed"},
		{0, "ben", 124, 124, "retention set"},
		{0, "ben", 124, 124, ""},
		{0, "ann", 0, 124, "retention proposed"},
		{0, "ben", 124, 124, "retention proposal withdrawn"},
		{0, "ben", 0, 124, "retention proposed"},
		{0, "ann", 0, 0, "retention set"},
	} {
		f.now, f.actions = f.now.Add(step.wait), []string{""}
		res, err := f.SetRetention(t.Context(), &edgereelv1.SetRetentionRequest{TermDays: step.days, Person: step.person, Reason: "test"})
		if err != nil || f.stored.TermDays != step.want || (res.GetPending() == nil) != (step.days == step.want) || f.actions[len(f.actions)-1] != step.action {
			t.Fatalf("step %d: %v, %v; the record is %+v after %q", i, res, err, f.stored, f.actions)
		}
	}
	for _, req := range []*edgereelv1.SetRetentionRequest{{TermDays: 123, Person: "ann", Reason: "r"}, {TermDays: 124, Reason: "r"}, {TermDays: 124, Person: "ann", Reason: " "}} {
		if _, err := f.SetRetention(t.Context(), req); api.DetailOf(err).GetCode() != "invalid" {
			t.Errorf("%v: %v", req, err)
		}
	}
}

func TestApprove_ByTokenComparesSubjects(t *testing.T) {
	f := newFixture()
	f.byToken = true
	first, _ := f.approve(keystore.Approval{}, keystore.Event{By: "ann", Person: "ann"})
	for actor, second := range map[string]bool{"ann": false, "admin:ann": false, "acme/ann": false, "ben": true} {
		if pending, err := f.approve(first, keystore.Event{By: actor, Person: "ben"}); (err == nil) != second || (pending != first) != second {
			t.Errorf("the token of %s leaves %+v: %v", actor, pending, err)
		}
	}
}

func TestCutoff_FollowsTheHolds(t *testing.T) {
	f, held := newFixture(), wallet.ID{2}
	day := func(month time.Month, day int) int64 {
		return time.Date(2030, month, day, 0, 0, 0, 0, time.UTC).UnixMilli()
	}
	f.stored.TermDays = 124
	for _, step := range []struct {
		hold *edgereelv1.PlaceHoldRequest
		want [2]int64
	}{
		{&edgereelv1.PlaceHoldRequest{Name: "recent", FromMs: day(5, 1)}, [2]int64{day(1, 26), day(1, 26)}},
		{&edgereelv1.PlaceHoldRequest{Name: "brand", Operator: "acme", FromMs: day(1, 20) + 5}, [2]int64{day(1, 18), day(1, 18)}},
		{&edgereelv1.PlaceHoldRequest{Name: "wallet", Wallet: held.String()}, [2]int64{day(1, 18), 0}},
	} {
		step.hold.Person, step.hold.Reason = "ann", "test"
		for range 2 { // a retry changes nothing
			if _, err := f.PlaceHold(t.Context(), step.hold); err != nil {
				t.Fatal(err)
			}
		}
		for i, want := range step.want {
			if got, _ := cutoff(f.stored, uint32(i+1), f.now.UnixMilli()); got != want {
				t.Errorf("after the hold %s, shard %d is pruned before %s, want %s", step.hold.GetName(), i+1, timeText(got), timeText(want))
			}
		}
	}
	if len(f.actions) != 3 || f.Expiry([]wallet.ID{{1}}) != 0 {
		t.Errorf("the record is %+v after %q", f.stored, f.actions)
	}
	if _, err := f.PlaceHold(t.Context(), &edgereelv1.PlaceHoldRequest{Name: "brand", Person: "ann", Reason: "test"}); err == nil {
		t.Error("a hold has replaced another one with its name")
	}
}

// The hold is placed while the voters prepare a boundary.
func TestCommit_YieldsToAHold(t *testing.T) {
	f := newFixture()
	f.stored.TermDays = 124
	cutoffMS, _ := cutoff(f.stored, 1, f.now.UnixMilli())
	f.stored.Holds = []keystore.Hold{{Name: "case", Shard: 1}}
	b := journal.Boundary{Seq: 4096, Hash: [32]byte{1}, BeginsMS: cutoffMS}
	if err := f.commit(t.Context(), 1, b, cutoffMS); err == nil || f.stored.BoundaryOf(1).Seq != 0 {
		t.Errorf("the held shard was pruned: %v", err)
	}
	for _, next := range []journal.Boundary{b, {Seq: 2048, Hash: [32]byte{2}}} {
		if err := f.commit(t.Context(), 2, next, cutoffMS); err != nil || f.stored.BoundaryOf(2) != b {
			t.Errorf("the other shard is at %+v: %v", f.stored.BoundaryOf(2), err)
		}
	}
}

// The command names the person after the login, which is often the same in containers.
func TestApprove_ByTokenIgnoresNames(t *testing.T) {
	f := newFixture()
	f.byToken = true
	first, _ := f.approve(keystore.Approval{}, keystore.Event{By: "admin:ann", Person: "root"})
	if pending, err := f.approve(first, keystore.Event{By: "admin:ann", Person: "root"}); pending != first || !errors.Is(err, errUnchanged) {
		t.Errorf("a retry leaves %+v: %v", pending, err)
	}
	if pending, err := f.approve(first, keystore.Event{By: "admin:ben", Person: "root"}); pending != (keystore.Approval{}) || err != nil {
		t.Errorf("the second token leaves %+v: %v", pending, err)
	}
}

func TestCheckErasure_FollowsTheScopeOfAHold(t *testing.T) {
	id := wallet.ID{2}
	for h, want := range map[keystore.Hold]bool{
		{}: true, {Operator: "acme"}: true, {Wallet: id.String(), Shard: 2}: true,
		{Operator: "other"}: false, {Wallet: wallet.ID{2, 1}.String(), Shard: 2}: false,
	} {
		f := newFixture()
		f.elsewhere = []keystore.Hold{h}
		if err := f.CheckErasure(t.Context(), "acme", []wallet.ID{{1}, id}); (err != nil) != want || want && api.DetailOf(err).GetCode() != "legal_hold" {
			t.Errorf("under the hold %s: %v", h, err)
		}
	}
}

func TestRun_ReportsLastingObstacles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		var failing [3]atomic.Bool
		var follows, sidelined atomic.Bool
		f.stored.TermDays, f.stored.Holds = 124, []keystore.Hold{{Name: "case", Shard: 2}}
		f.cfg.Leads, f.cfg.Sidelined, f.cfg.Log = func() bool { return !follows.Load() }, sidelined.Load, slog.New(slog.DiscardHandler)
		f.cfg.Now = func() time.Time { return time.Now().Add(23*time.Hour + 30*time.Minute) }
		f.cfg.Report = func(shard uint32, _ string, is bool) { failing[shard].Store(is) }
		go f.Run(t.Context())
		after := func(d time.Duration, what string, want bool) {
			<-time.After(d) // in virtual time
			if failing[1].Load() != want || failing[2].Load() {
				t.Errorf("%s: shard 1 fails: %t, and the held shard: %t", what, failing[1].Load(), failing[2].Load())
			}
		}
		after(2*time.Minute, "at first", false)
		after(20*time.Minute, "later", true)
		after(9*time.Minute, "just after midnight", true)
		follows.Store(true)
		after(time.Minute, "as a follower", false)
		follows.Store(false)
		sidelined.Store(true)
		after(20*time.Minute, "in a test copy", false)
	})
}
