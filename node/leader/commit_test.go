package leader_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

func (b *bench) commitNext(t *testing.T) string {
	t.Helper()
	res, err := serve[*edgereelv1.GetWalletResponse](b, &edgereelv1.GetWalletRequest{Wallet: b.wallet.String(), CommitNext: true}, "")
	if err != nil {
		t.Fatal(err)
	}
	return res.GetWallet().GetNextCommitment()
}

func (b *bench) openWith(key, seed, commitment string) (*edgereelv1.OpenSessionResponse, error) {
	return serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{
		Wallet: b.wallet.String(), Game: "harbor-lines", Key: key, ClientSeed: seed, Commitment: commitment,
	}, "")
}

func (b *bench) close(t *testing.T, session string) *edgereelv1.CloseSessionResponse {
	t.Helper()
	res, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: b.wallet.String(), Session: session}, "")
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// TestCommitNext: the seed a player was shown the commitment of is the one the session
// takes, whoever leads then and however often it was asked for.
func TestCommitNext(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	_, err := b.openWith("k", "luck", wallet.Hash{1}.String())
	refused(t, err, noEffect, "commitment_changed")
	shown := b.commitNext(t)
	last, _ := b.Last()
	if again := b.commitNext(t); shown == "" || again != shown {
		t.Fatalf("shown %q, then %q", shown, again)
	}
	if now, _ := b.Last(); now != last {
		t.Errorf("asking again wrote %d records", now-last)
	}
	b.restart(nil)
	_, err = b.openWith("k", "luck", wallet.Hash{1}.String())
	refused(t, err, noEffect, "commitment_changed")
	opened, err := b.openWith("k", "luck", shown)
	if err != nil || opened.GetSession().GetCommitment() != shown {
		t.Fatalf("opened %v, %v; shown was %s", opened, err, shown)
	}
	if again, err := b.openWith("k", "luck", shown); err != nil || !proto.Equal(again, opened) {
		t.Errorf("the repeat answers %v, %v", again, err)
	}
	_, err = b.openWith("other", "luck", shown)
	refused(t, err, noEffect, "session_exists")
	session := opened.GetSession().GetSession()
	if _, err := b.play(session, 1, ""); err != nil {
		t.Error(err)
	}
	closed := b.close(t, session)
	seed, err := wallet.ParseHash(closed.GetSeed())
	if err != nil || wallet.SeedCommitment(seed).String() != shown {
		t.Errorf("the revealed seed %s is not the one committed to as %s (%v)", closed.GetSeed(), shown, err)
	}
	// One that asks for no commitment plays on as before.
	if opened, err = b.openWith("old", "luck", ""); err != nil || opened.GetSession().GetCommitment() == shown {
		t.Errorf("without a commitment: %v, %v", opened, err)
	}
}

// TestCommitNext_KeyRetired: a committed seed that nobody used for a day needs no key any
// more, and holds up no client that never asks for one.
func TestCommitNext_KeyRetired(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	shown := b.commitNext(t)
	b.Advance(t, 25*time.Hour)
	b.restart(func(c *leader.Config) {
		ring, err := seeds.NewRing(nil, b.now)
		if err != nil {
			t.Fatal(err)
		}
		c.Seeds = ring
	})
	_, err := b.openWith("named", "luck", shown)
	refused(t, err, noEffect, "commitment_changed")
	if opened, err := b.openWith("k", "luck", ""); err != nil || opened.GetSession().GetCommitment() == shown {
		t.Errorf("without a commitment: %v, %v", opened, err)
	}
}

// TestOpenSession_OfAClosedOne: the key of a session that is closed says so, and keeps
// its client seed.
func TestOpenSession_OfAClosedOne(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	opened, err := b.openWith("k", "luck", "")
	if err != nil || opened.GetSession().GetClosed() {
		t.Fatalf("opened %v, %v", opened, err)
	}
	b.close(t, opened.GetSession().GetSession())
	again, err := b.openWith("k", "luck", "")
	if s := again.GetSession(); err != nil || !s.GetClosed() || s.GetNextStep() != 0 || s.GetSession() != opened.GetSession().GetSession() {
		t.Errorf("its key answers %v, %v", again, err)
	}
	_, err = b.openWith("k", "other luck", "")
	refused(t, err, noEffect, "key_reused")
}

// TestCloseSession_Forgotten: a session that the state has forgotten still answers with
// its seed.
func TestCloseSession_Forgotten(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	var sessions []string
	var ends []*edgereelv1.CloseSessionResponse
	for i := range 8 {
		opened, err := b.openWith(fmt.Sprint(i), "luck", "")
		if err != nil {
			t.Fatal(err)
		}
		sessions = append(sessions, opened.GetSession().GetSession())
		ends = append(ends, b.close(t, sessions[i]))
	}
	for i, session := range sessions {
		if again := b.close(t, session); !proto.Equal(again, ends[i]) {
			t.Errorf("session %d closes as %v, was %v", i+1, again, ends[i])
		}
	}
}

// After the switch, a seed that the player was already shown must keep its algorithm.
func TestCommitNext_FixesTheAlgorithm(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	algorithm := gamelogic.AlgorithmHMACChaCha20
	b.restart(func(cfg *leader.Config) { cfg.DrawAlgorithm = func() gamelogic.Algorithm { return algorithm } })
	visit := func(key, shown string, want gamelogic.Algorithm) {
		t.Helper()
		opened, err := b.openWith(key, key, shown)
		if err != nil {
			t.Fatal(err)
		}
		session := opened.GetSession().GetSession()
		ref, _ := wallet.ParseRef(session)
		var ev wallet.Evaluation
		b.View(func(sh *wallet.Shard) {
			ev, _, _ = sh.PreparePlay(wallet.PlayRequest{Wallet: b.wallet, Session: ref.Number, Step: 1, Mode: "base", StakeMinor: 100})
		})
		seed, err := wallet.ParseHash(b.close(t, session).GetSeed())
		if err != nil || ev.Algorithm != uint32(want) || gamelogic.AlgorithmOf(seed) != want {
			t.Errorf("%s: algorithm %d with the seed %s, want %d: %v", key, ev.Algorithm, seed, want, err)
		}
	}
	visit("before", b.commitNext(t), gamelogic.AlgorithmHMACChaCha20)
	visit("before, uncommitted", "", gamelogic.AlgorithmHMACChaCha20)
	shown := b.commitNext(t)
	algorithm = gamelogic.AlgorithmSeedsAndStep
	visit("across", shown, gamelogic.AlgorithmHMACChaCha20)
	visit("after", b.commitNext(t), gamelogic.AlgorithmSeedsAndStep)
	visit("after, uncommitted", "", gamelogic.AlgorithmSeedsAndStep)
}
