package sim

import (
	"context"
	"fmt"
	"math/rand/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games/trials"
)

// testPlayer simulates a player who switches games, plays every mode, and sometimes
// resends a step through another node. It is used by a single goroutine.
type testPlayer struct {
	w        *workload
	number   int
	seat     load.Seat
	seamless bool
	rng      *rand.Rand
	// The near client sends the game steps. The far client resends some of them from
	// another region.
	near, far *client.Player
	games     []*edgereelv1.Game
	// at is the name of the deliberately faulty game that the player is playing, or
	// nil during a normal game.
	at *string
}

func (g *testPlayer) connect(token string) {
	clients := g.w.clients
	g.near, g.far = clients[g.number%len(clients)].Player(token, g.seat.Wallet), clients[(g.number+1)%len(clients)].Player(token, g.seat.Wallet)
}

// run plays until ctx is canceled or an unrecoverable error occurs. It retries after
// temporary errors.
func (g *testPlayer) run(ctx, calls context.Context) error {
	for turn := g.rng.IntN(2); ctx.Err() == nil; turn++ {
		if len(g.games) == 0 {
			listed, err := g.near.ListGames(calls)
			if err != nil {
				g.w.pause(ctx, g.rng)
				continue
			}
			g.games = listed.GetGames()
		}
		game := g.choose(turn)
		session, err := g.near.Sit(calls, game.GetId(), fmt.Sprintf("luck-%d", g.rng.Uint64()))
		if client.CodeOf(err) == "too_many_sessions" {
			continue // try the next game, which may already have an open session
		}
		if err != nil {
			if err := g.unexpected(err); err != nil {
				return err
			}
			g.w.pause(ctx, g.rng)
			continue
		}
		if g.w.losesAreas && g.at == nil && session.OpenRound().GetFrozen() {
			g.w.pause(ctx, g.rng)
			continue // a restore froze it, and nobody resolves it
		}
		if err := g.playSession(ctx, calls, game, session); err != nil {
			return err
		}
	}
	return nil
}

// choose cycles through the games. It picks a deliberately faulty game only while a
// fault forces it.
func (g *testPlayer) choose(turn int) *edgereelv1.Game {
	g.at = g.w.forcedGame.Load()
	var offered []*edgereelv1.Game
	for _, game := range g.games {
		switch game.GetId() {
		case trials.Traps, trials.Runaway:
			if g.at != nil && *g.at == game.GetId() {
				return game
			}
		default:
			offered = append(offered, game)
		}
	}
	g.at = nil
	return offered[turn%len(offered)]
}

// playSession plays several steps of a game. If no round is left open, it then closes
// the session with a probability of 50%.
func (g *testPlayer) playSession(ctx, calls context.Context, game *edgereelv1.Game, session *client.Session) error {
	for left := 5 + g.rng.IntN(30); left > 0 && ctx.Err() == nil && (g.at == nil || g.at == g.w.forcedGame.Load()); left-- {
		if err := g.step(calls, game, session); err != nil {
			return err
		}
		g.w.pause(ctx, g.rng)
	}
	if session.OpenRound() != nil || session.Pending() || g.rng.IntN(2) == 0 {
		return nil
	}
	_, err := session.Close(calls)
	for range patience {
		if client.EffectOf(err) != client.Unknown {
			break
		}
		_, err = session.Close(client.AfterUnknown(calls))
	}
	return g.unexpected(err)
}

// step plays one step and retries it while its outcome is unknown.
func (g *testPlayer) step(ctx context.Context, game *edgereelv1.Game, session *client.Session) error {
	bet := g.bet(game, session.OpenRound())
	request := &edgereelv1.PlayRequest{
		Session: session.ID(), Mode: bet.Mode, StakeMinor: bet.StakeMinor, Action: bet.Action, Choice: bet.Choice,
	}
	var played *edgereelv1.PlayResponse
	var err error
	earlier := session.Pending() // an earlier bet's outcome is still unknown
	if !earlier {
		played, err = session.Play(ctx, bet)
	}
	for range patience {
		if !session.Pending() {
			break
		}
		// The client may close the session to decide a step. The history's check verifies that refusal.
		if played, err = session.Settle(ctx); client.CodeOf(err) == "unknown_session" {
			return nil
		}
	}
	if err != nil {
		return g.unexpected(err)
	}
	if g.rng.IntN(10) != 0 && !g.w.storm.Load() || earlier || request.GetSession() != session.ID() {
		return nil
	}
	// Resend the step through another node, which must return the same result.
	request.Step = played.GetStep()
	_, err = g.far.Play(ctx, request)
	return g.unexpected(err)
}

// bet returns the player's next move. If a game round is open, it picks one of the
// offered actions. Otherwise it starts a new round, usually in the game's first mode.
func (g *testPlayer) bet(game *edgereelv1.Game, open *edgereelv1.Round) client.Bet {
	if open != nil {
		var offered []uint32
		for action := range uint32(32) {
			if open.GetNextActions()&(1<<action) != 0 {
				offered = append(offered, action)
			}
		}
		if len(offered) == 0 {
			return client.Bet{}
		}
		return client.Bet{Action: offered[g.rng.IntN(len(offered))]}
	}
	mode := game.GetModes()[0]
	if g.rng.IntN(12) == 0 {
		mode = game.GetModes()[g.rng.IntN(len(game.GetModes()))]
	}
	return client.Bet{Mode: mode.GetName(), StakeMinor: stakeMinor}
}

// unexpected returns nil if the error is expected during a simulation, and err
// otherwise. Retryable errors, unknown outcomes and insufficient funds are expected.
// So is every error while a deliberately faulty game is being played, and an unavailable casino.
func (g *testPlayer) unexpected(err error) error {
	if g.seamless && client.CodeOf(err) == "casino_unavailable" {
		return nil
	}
	if client.CodeOf(err) == codeRevoked {
		return err // also if an earlier attempt has left the outcome unknown
	}
	if g.at == nil && client.EffectOf(err) == client.NotApplied && client.CodeOf(err) != "insufficient_funds" {
		return err
	}
	return nil
}
