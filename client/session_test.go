package client_test

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

func TestSession_RotatesWhenExpired(t *testing.T) {
	script := func(s *seen) action {
		if s.kind == "play" && s.key == "w-1/3" {
			return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "session_expired")}
		}
		return action{applied: true}
	}
	inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "mine")
		if err != nil {
			t.Fatal(err)
		}
		for range 4 {
			if _, err := session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}); err != nil {
				t.Fatal(err)
			}
		}
		var keys []string
		for _, attempt := range b.attempts("play") {
			keys = append(keys, attempt.key)
		}
		want := []string{"w-1/1", "w-1/2", "w-1/3", "w-2/1", "w-2/2"}
		if len(keys) != len(want) || keys[3] != want[3] || keys[4] != want[4] {
			t.Errorf("keys %v, want %v", keys, want)
		}
		if len(b.attempts("close_session")) != 1 || session.ID() != "w-2" {
			t.Errorf("session %s: the old one must be closed once", session.ID())
		}
	})
}

func TestSession_UnknownStepKeepsItsKey(t *testing.T) {
	script := func(s *seen) action {
		return action{applied: s.kind != "play" || s.number == 2, silent: s.kind == "play"}
	}
	inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "")
		if err != nil {
			t.Fatal(err)
		}
		bet := client.Bet{Mode: "base", StakeMinor: 100}
		if _, err := session.Play(t.Context(), bet); client.EffectOf(err) != client.Unknown || !session.Pending() {
			t.Fatalf("nobody answered: %v", err)
		}
		if _, err := session.Play(t.Context(), bet); client.CodeOf(err) != client.CodeStepPending {
			t.Errorf("another step before the first is decided: %v", err)
		}
		b.mu.Lock()
		b.script = func(*seen) action {
			return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "insufficient_funds")}
		}
		b.mu.Unlock()
		// The first copy can still commit, so this refusal decides nothing.
		if _, err := session.Settle(t.Context()); client.EffectOf(err) != client.Unknown || !session.Pending() {
			t.Errorf("refused after unknown: %v", err)
		}
		b.mu.Lock()
		b.script = nil
		b.mu.Unlock()
		played, err := session.Settle(t.Context())
		if err != nil || played.GetStep() != 1 || session.Pending() {
			t.Fatalf("settled %v, %v", played, err)
		}
		attempts := b.attempts("play")
		sameAttempts(t, attempts, len(attempts))
		if balance, _ := b.money(); balance != 99_900 {
			t.Errorf("balance %d: one stake must be taken", balance)
		}
	})
}

// The restore of an area leaves steps unknown, and revokes their players' tokens.
func TestSession_RevokedTokenIsReportedAtOnce(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "")
		if err != nil {
			t.Fatal(err)
		}
		b.mu.Lock()
		first := len(b.log) + 1
		b.script = func(s *seen) action {
			if s.number == first {
				return action{err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "leader_lost")}
			}
			return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "token_revoked")}
		}
		b.mu.Unlock()
		_, err = session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100})
		if client.EffectOf(err) != client.Unknown || client.CodeOf(err) != "token_revoked" || !session.Pending() {
			t.Errorf("got %v, want an unknown outcome and the revocation", err)
		}
		if closes := b.attempts("close_session"); len(closes) > 0 {
			t.Errorf("the revoked token tried %d times to close the session", len(closes))
		}
	})
}

func TestSit_ContinuesAnOpenSession(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		b.sessions = []*edgereelv1.Session{{
			Session: "w-7", Game: "comet-spins", NextStep: 4, OpenRound: &edgereelv1.Round{Round: "w-9", NextActions: 2},
		}}
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "")
		if err != nil {
			t.Fatal(err)
		}
		if session.OpenRound().GetRound() != "w-9" {
			t.Errorf("open round %v", session.OpenRound())
		}
		if _, err := session.Play(t.Context(), client.Bet{Action: 1}); err != nil {
			t.Fatal(err)
		}
		attempts := b.attempts("play")
		if len(attempts) != 1 || attempts[0].key != "w-7/4" || len(b.attempts("open_session")) != 0 {
			t.Errorf("attempts %+v", attempts)
		}
		if session.OpenRound() != nil {
			t.Error("the round is over")
		}
	})
}

// TestSession_LostStepLocksNobodyOut: the first copies of a step are lost, and its repeat
// is refused. The player knows at once that the spin did not count, and plays on.
func TestSession_LostStepLocksNobodyOut(t *testing.T) {
	for name, test := range map[string]struct {
		code   string
		late   bool // the first copy commits before the session is closed
		effect client.Effect
	}{
		"session expired":    {"session_expired", false, client.Applied}, // played in the next session
		"closed elsewhere":   {"unknown_session", false, client.Applied},
		"too poor":           {"insufficient_funds", false, client.NotApplied},
		"game switched off":  {"game_disabled", false, client.NotApplied},
		"the copy came late": {"insufficient_funds", true, client.Applied},
	} {
		t.Run(name, func(t *testing.T) {
			closed, tries := 0, 0 // the bank's mutex guards both
			script := func(s *seen) action {
				switch {
				case s.kind == "close_session":
					closed++
				case s.kind != "play" || s.key != "w-1/1":
				case tries < 2:
					tries++
					return action{silent: true}
				case closed == 0 || test.effect == client.Applied && !test.late:
					return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, test.code)}
				case !test.late:
					return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "unknown_session")}
				}
				return action{applied: true}
			}
			inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
				closed, tries = 0, 0
				session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "mine")
				if err != nil {
					t.Fatal(err)
				}
				bet := client.Bet{Mode: "base", StakeMinor: 100}
				began := time.Now()
				_, err = session.Play(t.Context(), bet)
				if client.EffectOf(err) != test.effect || err != nil && client.CodeOf(err) != test.code || session.Pending() {
					t.Errorf("told %v", err)
				}
				if took := time.Since(began); took > 2*time.Second {
					t.Errorf("known after %s", took)
				}
				if _, err := session.Play(t.Context(), bet); err != nil || session.ID() != "w-2" {
					t.Errorf("the next spin: %v in session %s", err, session.ID())
				}
				want := int64(99_900)
				if test.effect == client.Applied {
					want = 99_800
				}
				if balance, _ := b.money(); balance != want {
					t.Errorf("balance %d, want %d", balance, want)
				}
				if n := len(b.attempts("open_session")); n != 2 {
					t.Errorf("%d sessions opened", n)
				}
			})
		})
	}
}

// TestSession_OtherClientPlayedOn: a client comes back to a session that another one of the
// player closed so long ago that the state has forgotten it. The spin is made in a new one.
func TestSession_OtherClientPlayedOn(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "mine")
		if err != nil {
			t.Fatal(err)
		}
		b.mu.Lock()
		b.sessions = nil
		b.script = func(s *seen) action {
			if s.key == "w-1/1" || s.kind == "close_session" {
				return action{err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "already_decided")}
			}
			return action{applied: true}
		}
		b.mu.Unlock()
		if _, err := session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}); err != nil || session.Pending() || session.ID() != "w-2" {
			t.Errorf("told %v in session %s", err, session.ID())
		}
		if balance, _ := b.money(); balance != 99_900 {
			t.Errorf("balance %d: one stake must be taken", balance)
		}
	})
}

// TestSession_ChoiceStaysInItsRound: another client of the player ended the round and opened
// the next one. A choice made in the first round is not made in that one.
func TestSession_ChoiceStaysInItsRound(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		open := func(session, round string) []*edgereelv1.Session {
			return []*edgereelv1.Session{{Session: session, Game: "comet-spins", NextStep: 2, OpenRound: &edgereelv1.Round{Round: round, NextActions: 6}}}
		}
		b.sessions = open("w-7", "w-9")
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "")
		if err != nil {
			t.Fatal(err)
		}
		b.mu.Lock()
		b.sessions = open("w-8", "w-10")
		b.script = func(s *seen) action {
			switch s.key {
			case "w-7/2":
				return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "unknown_session")}
			case "w-7": // it is closed already
				return action{err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "already_decided")}
			}
			return action{applied: true}
		}
		b.mu.Unlock()
		_, err = session.Play(t.Context(), client.Bet{Action: 1, Choice: 2})
		if client.EffectOf(err) != client.NotApplied || client.CodeOf(err) != "unknown_session" || session.OpenRound() != nil {
			t.Errorf("told %v, open round %v", err, session.OpenRound())
		}
		if attempts := b.attempts("play"); len(attempts) != 1 {
			t.Errorf("attempts %+v", attempts)
		}
	})
}

// TestSit_BrokenCommitment: a session with another seed than the one shown is closed, so
// that nobody who sits down again plays in it.
func TestSit_BrokenCommitment(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		b.shown, b.committed = "shown", "chosen"
		player := c.Player("token", "w")
		if _, err := player.Sit(t.Context(), "comet-spins", ""); client.CodeOf(err) != client.CodeCommitmentBroken {
			t.Fatalf("told %v", err)
		}
		b.mu.Lock()
		b.committed = b.shown
		b.mu.Unlock()
		session, err := player.Sit(t.Context(), "comet-spins", "")
		if err != nil || session.ID() != "w-2" {
			t.Errorf("sits in %v, %v", session, err)
		}
	})
}

// TestSit_OpensAnotherSession: another client of the player has closed the session before a
// repeat of its opening was answered. It takes no step.
func TestSit_OpensAnotherSession(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, c *client.Client, b *bank, _ network) {
		b.ended = "w-1"
		session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "")
		if err != nil || session.ID() != "w-2" {
			t.Errorf("sits in %v, %v", session, err)
		}
	})
}

// A session with an open round cannot be closed, so a wrong bet in it must end in another way.
func TestSession_WrongBetInARoundLocksNobodyOut(t *testing.T) {
	for code, bet := range map[string]client.Bet{"action_not_allowed": {Action: 7}, "bad_stake": {Mode: "base", StakeMinor: 100}} {
		t.Run(code, func(t *testing.T) {
			tries, wrong := 0, true // the bank's mutex guards both
			script := func(s *seen) action {
				switch {
				case s.kind == "close_session":
					return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "round_open")}
				case !wrong:
					return action{applied: true}
				case tries < 2:
					tries++
					return action{silent: true}
				}
				return action{err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, code)}
			}
			inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
				b.mu.Lock()
				tries, wrong = 0, true
				b.sessions = []*edgereelv1.Session{{Session: "w-1", Game: "comet-spins", NextStep: 2, OpenRound: &edgereelv1.Round{NextActions: 2}}}
				b.mu.Unlock()
				session, err := c.Player("token", "w").Sit(t.Context(), "comet-spins", "mine")
				if err != nil {
					t.Fatal(err)
				}
				if _, err := session.Play(t.Context(), bet); client.EffectOf(err) != client.NotApplied || client.CodeOf(err) != code {
					t.Errorf("told %v", err)
				}
				b.mu.Lock()
				wrong, b.sessions[0].OpenRound = false, nil // two persons have ended it
				b.mu.Unlock()
				if _, err := session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}); err != nil {
					t.Errorf("the next spin: %v", err)
				}
			})
		})
	}
}
