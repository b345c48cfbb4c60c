package e2e

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	dayPlayerCount      = 12
	dayRoundPause       = 100 * time.Millisecond
	dayRoundsPerSession = 40
	dayStakeMinor       = 100
)

// dayPlayer plays all day with the token and the CA that it got in the morning.
type dayPlayer struct {
	account *account
	client  *client.Player
	// atV020 is set while the nodes reject the request ids that a client.Session sends.
	atV020 bool

	rounds        atomic.Int64
	hurryUntil    atomic.Int64 // the value of rounds at which the player slows down again
	slowestStepMS atomic.Int64
	lastModule    atomic.Value // the digest of the module that played the last step
}

// startPlayers starts two groups that each cover both brands. One group knows only the
// current voters, and the other only the edge.
func (d *day) startPlayers() {
	d.t.Helper()
	clients := []*client.Client{d.recordedClient(d.voters...), d.recordedClient(dayEdge)}
	playing, stop := context.WithCancel(d.ctx)
	var players sync.WaitGroup
	d.stopPlayers = func() {
		stop()
		players.Wait()
		d.players = nil
	}
	d.t.Cleanup(d.stopPlayers)
	d.startPlayer = func(a *account) {
		token, err := d.office.Operator(d.brands[a.brand].Token).IssuePlayerToken(d.ctx,
			&edgereelv1.IssuePlayerTokenRequest{Player: a.player, Wallet: a.wallet, TtlSeconds: 3600, CasinoToken: a.casinoToken})
		d.must(err)
		p := &dayPlayer{account: a, atV020: d.runsV020(), client: clients[len(d.players)/2%2].Player(token.GetToken(), a.wallet)}
		d.players, a.playing = append(d.players, p), true
		players.Go(func() {
			for playing.Err() == nil {
				if err := p.playSession(d.ctx, playing); err != nil {
					d.abort(fmt.Errorf("the player of account %d on shard %d: %w", a.number, a.shard, err))
				}
			}
		})
	}
	for _, a := range d.inPlay() {
		d.startPlayer(a)
	}
	d.startSeamlessPlayers()
}

// playSession finishes its round and closes the session when playing is cancelled.
func (p *dayPlayer) playSession(ctx, playing context.Context) error {
	session, err := p.client.Sit(ctx, releasedGame, "working day")
	if err != nil {
		return err
	}
	play, step := session.Play, uint64(0)
	if p.atV020 {
		play = func(ctx context.Context, bet client.Bet) (*edgereelv1.PlayResponse, error) {
			step++
			return p.client.Play(ctx, &edgereelv1.PlayRequest{Session: session.ID(), Step: step, Mode: bet.Mode, StakeMinor: bet.StakeMinor, Action: bet.Action})
		}
	}
	for round := 0; round < dayRoundsPerSession && p.pause(playing); round++ {
		if err := p.playRound(ctx, play); err != nil {
			return err
		}
	}
	_, err = session.Close(ctx)
	return err
}

// pause waits for dayRoundPause if the player is in a hurry, and otherwise ten times as
// long. That leaves CPU time for slow acts, and keeps the final audit short.
func (p *dayPlayer) pause(playing context.Context) bool {
	for range 10 {
		if !wait.For(playing, dayRoundPause) || p.rounds.Load() < p.hurryUntil.Load() {
			break
		}
	}
	return playing.Err() == nil
}

func (p *dayPlayer) playRound(ctx context.Context, play func(context.Context, client.Bet) (*edgereelv1.PlayResponse, error)) error {
	p.account.netMinor.Add(-dayStakeMinor)
	for bet := (client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1}); ; bet = (client.Bet{Action: 1}) {
		began := time.Now()
		step, err := play(ctx, bet)
		if err != nil {
			return err
		}
		if tookMS := time.Since(began).Milliseconds(); tookMS > p.slowestStepMS.Load() {
			p.slowestStepMS.Store(tookMS)
		}
		p.account.netMinor.Add(step.GetWinMinor())
		p.lastModule.Store(step.GetModuleDigest())
		if !step.GetRoundOpen() {
			p.rounds.Add(1)
			return nil
		}
	}
}

// awaitPlay waits until every player has started and finished at least two more rounds.
// The players hurry for a little longer, so that the next fault interrupts their calls.
func (d *day) awaitPlay() {
	d.t.Helper()
	var before []int64
	for _, p := range d.players {
		before = append(before, p.rounds.Load())
		p.hurryUntil.Store(p.rounds.Load() + 8)
	}
	d.await("play to continue", func() error {
		for i, p := range d.players {
			if p.rounds.Load() < before[i]+3 {
				return fmt.Errorf("player %d on shard %d is stalled", i, p.account.shard)
			}
		}
		return nil
	})
}

// takeSlowestStep returns the longest wait of any player since the previous call.
func (d *day) takeSlowestStep() (slowest time.Duration) {
	for _, p := range d.players {
		slowest = max(slowest, time.Duration(p.slowestStepMS.Swap(0))*time.Millisecond)
	}
	return slowest
}
