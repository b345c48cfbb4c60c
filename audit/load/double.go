package load

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// Double plays like Run until ctx is canceled, but sends every game step to two nodes
// at once and uses the first successful response. This models an impatient client or a
// retrying proxy. Each of the two requests gets its own history record. The cluster
// must have at least two nodes.
func Double(ctx context.Context, cfg Config) error {
	if len(cfg.Client.Nodes) < 2 {
		return errors.New("double submission needs at least two nodes")
	}
	var ways [2]*client.Client
	for i := range ways {
		way := cfg.Client
		way.Nodes = nil
		for n, node := range cfg.Client.Nodes {
			if n%2 == i {
				way.Nodes = append(way.Nodes, node)
			}
		}
		recorder := NewRecorder(cfg.Record)
		way.Observe = recorder.Observe
		c, err := client.New(ctx, way)
		if err != nil {
			return err
		}
		defer func() {
			_ = c.Close()
			recorder.Flush()
		}()
		ways[i] = c
	}
	errs := make([]error, len(cfg.Seats))
	var players sync.WaitGroup
	for i, seat := range cfg.Seats {
		players.Go(func() {
			p := &twin{cfg: &cfg, outlast: persistence{ended: ctx.Done(), grace: cfg.Outlast}}
			for n, c := range ways {
				p.ways[n] = make(chan *client.Player, 1)
				p.ways[n] <- c.Player(seat.Token, seat.Wallet)
			}
			for ctx.Err() == nil && errs[i] == nil {
				errs[i] = p.playSession(ctx, ways[0])
			}
			p.copies.Wait()
		})
	}
	players.Wait()
	return errors.Join(errs...)
}

// twin is a player with two clients, which use different nodes. Each client is kept in
// a channel that acts as its lock: a caller takes the client out for a call and puts
// it back afterwards.
type twin struct {
	cfg     *Config
	ways    [2]chan *client.Player
	copies  sync.WaitGroup
	outlast persistence
}

// playSession plays one game session until the session has to be replaced by one with
// a new server seed, or until ctx is canceled.
func (p *twin) playSession(ctx context.Context, c *client.Client) error {
	calls := context.WithoutCancel(ctx)
	key, err := c.NewKey()
	if err != nil {
		return err
	}
	first := <-p.ways[0]
	opened, err := first.OpenSession(calls, p.cfg.Game, key, "double")
	for p.outlast.again(calls, err) {
		opened, err = first.OpenSession(calls, p.cfg.Game, key, "double")
	}
	p.ways[0] <- first
	if client.EffectOf(err) == client.NotAppliedRetryable {
		return nil // the caller retries with a new session
	}
	if err != nil {
		return err
	}
	session := opened.GetSession()
	if err := p.steps(ctx, session.GetSession(), session.GetNextStep()); err != nil {
		return err
	}
	first = <-p.ways[0]
	_, err = first.CloseSession(calls, session.GetSession())
	p.ways[0] <- first
	if client.EffectOf(err) == client.NotApplied {
		return err
	}
	return nil
}

// steps plays rounds until the session expires or ctx is canceled. After a
// cancellation, it first finishes the open round.
func (p *twin) steps(ctx context.Context, session string, step uint64) error {
	calls := context.WithoutCancel(ctx)
	bet := func(step uint64) *edgereelv1.PlayRequest {
		return &edgereelv1.PlayRequest{Session: session, Step: step, Mode: "base", StakeMinor: p.cfg.StakeMinor}
	}
	request, open := bet(step), false
	for ctx.Err() == nil || open {
		played, err := p.both(calls, request)
		if played == nil {
			return err
		}
		if open = played.GetRoundOpen(); open {
			request = &edgereelv1.PlayRequest{Session: session, Step: played.GetStep() + 1, Action: uint32(bits.TrailingZeros32(played.GetNextActions()))}
			continue
		}
		request = bet(played.GetStep() + 1)
		wait.For(ctx, p.cfg.Think)
	}
	return nil
}

// both sends a game step through the player's two clients and returns the first
// successful response. It returns nil, nil if the session has expired.
func (p *twin) both(ctx context.Context, request *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	const patience = 10
	var last error
	for try := 0; try < patience || p.outlast.again(ctx, last); try++ {
		answers := p.send(ctx, request)
		var errs []error
		for range cap(answers) {
			a := <-answers
			if a.err == nil {
				return a.played, nil
			}
			errs = append(errs, a.err)
		}
		last = errors.Join(errs...)
		final := true
		for _, err := range errs {
			if client.CodeOf(err) == "session_expired" {
				return nil, nil //nolint:nilnil // the session is over, and nothing is wrong
			}
			final = final && client.EffectOf(err) == client.NotApplied
		}
		if final {
			break
		}
	}
	return nil, fmt.Errorf("step %d of %s: %w", request.GetStep(), request.GetSession(), last)
}

type copied struct {
	played *edgereelv1.PlayResponse
	err    error
}

// send waits until at least one client is idle, and then sends the request through
// every idle client. The capacity of the returned channel is the number of responses
// to expect.
func (p *twin) send(ctx context.Context, request *edgereelv1.PlayRequest) <-chan copied {
	free := map[int]*client.Player{}
	select {
	case free[0] = <-p.ways[0]:
	case free[1] = <-p.ways[1]:
	}
	for n, way := range p.ways {
		select {
		case free[n] = <-way:
		default:
		}
	}
	answers := make(chan copied, len(free))
	for n, player := range free {
		p.copies.Go(func() {
			played, err := player.Play(ctx, request)
			p.ways[n] <- player
			answers <- copied{played, err}
		})
	}
	return answers
}
