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

// Double plays as Run does until ctx ends, but every step is sent to two nodes
// at once and the first answer taken, as an impatient client does, or a proxy
// that repeats what it carries. It needs at least two nodes; each copy is a
// record of its own in the history.
func Double(ctx context.Context, cfg Config) error {
	if len(cfg.Client.Nodes) < 2 {
		return errors.New("two copies need two nodes")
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
			p := &twin{cfg: &cfg}
			for n, c := range ways {
				p.ways[n] = make(chan *client.Player, 1)
				p.ways[n] <- c.Player(seat.Token, seat.Wallet)
			}
			for ctx.Err() == nil && errs[i] == nil {
				errs[i] = p.sitting(ctx, ways[0])
			}
			p.copies.Wait()
		})
	}
	players.Wait()
	return errors.Join(errs...)
}

// twin is one player with two ways into the cluster. A way that still waits for
// the answer to an earlier copy is not in its channel.
type twin struct {
	cfg    *Config
	ways   [2]chan *client.Player
	copies sync.WaitGroup
}

// sitting is one game session, until its seed is due for rotation or ctx ends.
func (p *twin) sitting(ctx context.Context, c *client.Client) error {
	calls := context.WithoutCancel(ctx)
	key, err := c.NewKey()
	if err != nil {
		return err
	}
	first := <-p.ways[0]
	opened, err := first.OpenSession(calls, p.cfg.Game, key, "double")
	p.ways[0] <- first
	if client.EffectOf(err) == client.NotAppliedRetryable {
		return nil // the caller sits down again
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

// steps plays whole rounds.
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

// both sends a step by both ways at once and takes the first answer. It gives
// nil when the session is over.
func (p *twin) both(ctx context.Context, request *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	const patience = 10
	var last error
	for range patience {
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

// send sends a copy by every way that is free, at least by one. The channel has
// room for as many answers as there will be.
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
