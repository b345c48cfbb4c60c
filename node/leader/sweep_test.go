package leader_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

type sweepCounts struct{ sessions, rounds, stuck atomic.Int64 }

func (c *sweepCounts) SessionExpired(uint32) { c.sessions.Add(1) }
func (c *sweepCounts) RoundPlayedOut(uint32) { c.rounds.Add(1) }
func (*sweepCounts) SweepPassed(uint32)      {}
func (c *sweepCounts) SweepStuck(_ uint32, sessions int) {
	c.stuck.Store(max(c.stuck.Load(), int64(sessions)))
}

// sweep runs a new leader's sweep for five virtual minutes.
func (b *bench) sweep(t *testing.T, leads func() bool, change func(*leader.Config)) *sweepCounts {
	t.Helper()
	counted := &sweepCounts{}
	b.restart(change)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		b.service.Sweep(ctx, leads, counted)
	})
	return counted
}

func alwaysLeads() bool { return true }

func (b *bench) mustApply(t *testing.T, op wallet.Op) {
	t.Helper()
	if _, err := b.Apply(op); err != nil {
		t.Fatal(err)
	}
}

func (b *bench) openGame(t *testing.T, game string) string {
	t.Helper()
	res, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: game, Key: game}, "")
	if err != nil {
		t.Fatalf("open %s: %v", game, err)
	}
	return res.GetSession().GetSession()
}

func (b *bench) abandonBonus(t *testing.T, game string) (session string, bought *edgereelv1.PlayResponse) {
	t.Helper()
	session = b.openGame(t, game)
	bought, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{Wallet: b.wallet.String(), Session: session, Step: 1, Mode: "buy", StakeMinor: 10}, "")
	if err != nil {
		t.Fatal(err)
	}
	return session, bought
}

func TestSweep_ClosesExpiredSessions(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	var session string
	for n := range byte(100) {
		b.wallet = b.Wallet(t, n+2, oneshard.Operator, 100)
		session = b.open(t)
	}
	b.Advance(t, 24*time.Hour)
	b.openGame(t, "comet-spins") // has not expired
	entries := b.Entries()
	b.sweep(t, func() bool { return false }, nil)
	b.sweep(t, alwaysLeads, func(cfg *leader.Config) { cfg.Backlogged = func() bool { return true } })
	if b.Entries() != entries {
		t.Fatal("a follower or a busy leader swept")
	}
	first := b.sweep(t, func() bool { return b.Entries() == entries }, nil).sessions.Load()
	if rest := b.sweep(t, alwaysLeads, nil).sessions.Load(); first == 0 || first > 16 || first+rest != 100 {
		t.Errorf("one tick closed %d sessions, and the next leader %d", first, rest)
	}
	_, err := b.play(session, 1, "")
	refused(t, err, noEffect, "session_expired")
	closed, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: b.wallet.String(), Session: session}, "")
	if err != nil || closed.GetSeed() == "" || b.Entries() != entries+100 {
		t.Errorf("the player gets %v, %v after %d entries", closed, err, b.Entries()-entries)
	}
}

type withoutModule struct {
	rounds.Modules
	digest string
}

func (m withoutModule) Game(digest [32]byte) gamelogic.Game {
	if wallet.Hash(digest).String() == m.digest {
		return nil
	}
	return m.Modules.Game(digest)
}

func TestSweep_PlaysOutAbandonedRounds(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	_, stuck := b.abandonBonus(t, "ember-vault")
	b.wallet = b.Wallet(t, 2, oneshard.Operator, 100_000)
	session, bought := b.abandonBonus(t, "comet-spins")
	b.mustApply(t, &wallet.Operator{Operator: oneshard.Operator, Settings: &wallet.OperatorSettings{Revision: 1, AbandonedAfterMS: 48 * 3600_000}})
	b.Advance(t, 48*time.Hour)

	lacking := func(cfg *leader.Config) { cfg.Modules = withoutModule{cfg.Modules, stuck.GetModuleDigest()} }
	entries := b.Entries()
	if c := b.sweep(t, func() bool { return b.Entries() < entries+2 }, lacking); c.rounds.Load() != 0 || b.Entries() != entries+2 {
		t.Fatalf("the first leader committed %d entries", b.Entries()-entries)
	}
	b.log.Reset()
	if c := b.sweep(t, alwaysLeads, lacking); c.rounds.Load() != 1 || c.sessions.Load() != 1 || c.stuck.Load() != 1 || strings.Count(b.log.String(), "cannot end") != 1 {
		t.Fatalf("the second leader counted %+v and logged %s", c, b.log)
	}
	_, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{Wallet: b.wallet.String(), Session: session, Step: 2, Action: 1, RequestId: "back"}, "")
	refused(t, err, noEffect, "key_reused")

	b.backOffice()
	lines, _ := b.statement(t, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 1000})
	want := bought.GetBalanceMinor()
	for _, line := range lines {
		if line.GetKind() == "play" {
			want += line.GetWinMinor()
		}
	}
	if last := lines[len(lines)-1]; last.GetBalanceMinor() != want || last.GetActor() != wallet.ExpiryActor {
		t.Errorf("the statement ends with %v, want the balance %d", last, want)
	}
	if c := b.sweep(t, alwaysLeads, nil); c.rounds.Load() != 1 || c.stuck.Load() != 0 {
		t.Errorf("a leader with the module counted %+v", c)
	}
}

func TestOpenSession_NinthGameClosesTheIdlestSession(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.abandonBonus(t, "comet-spins")
	played := b.open(t)
	var sessions []string
	for n := 3; n <= 9; n++ {
		if _, err := b.play(played, uint64(n-2), ""); err != nil {
			t.Fatal(err)
		}
		game := rounds.Catalogue(b.Modules[0], 100_000)
		game.Game = fmt.Sprint("game-", n)
		b.mustApply(t, game)
		sessions = append(sessions, b.openGame(t, game.Game))
	}
	_, err := b.play(sessions[0], 1, "")
	refused(t, err, noEffect, "session_expired")
	b.View(func(sh *wallet.Shard) {
		if v, _ := sh.View(b.wallet); len(v.Sessions) != 8 {
			t.Errorf("%d sessions are open", len(v.Sessions))
		}
	})
}
