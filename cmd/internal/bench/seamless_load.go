package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/internal/wait"
)

// firstStepsTimeout bounds the wait for every player of a run to play.
const firstStepsTimeout = time.Minute

// playerGroup is a number of players who pause between their rounds.
type playerGroup struct {
	seats []load.Seat
	pause time.Duration
}

// groupHistory collects the operations of one group. mu guards the fields after it.
type groupHistory struct {
	mu      sync.Mutex
	records []history.Record
	played  map[string]bool // by wallet
}

func (h *groupHistory) add(r history.Record) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.records = append(h.records, r)
	if r.Kind == history.KindPlay && r.Effect == history.Applied {
		h.played[r.Wallet] = true
	}
}

// awaitPlayers waits until that many wallets have played.
func (h *groupHistory) awaitPlayers(ctx context.Context, want int) error {
	ctx, cancel := context.WithTimeout(ctx, firstStepsTimeout)
	defer cancel()
	for {
		h.mu.Lock()
		got := len(h.played)
		h.mu.Unlock()
		if got == want {
			return nil
		}
		if !wait.For(ctx, 50*time.Millisecond) {
			return fmt.Errorf("only %d of %d players have played: %w", got, want, ctx.Err())
		}
	}
}

// run lets the groups play, calls measure once all of their players have played, and returns each
// group's steps that ended during that call. It leaves the outboxes empty.
func (b *twoBrands) run(ctx context.Context, measure func(), groups ...playerGroup) (steps [][]history.Record, err error) {
	access, err := b.file.ClientConfig()
	if err != nil {
		return nil, err
	}
	playing, stop := context.WithCancel(ctx)
	defer stop()
	players, playing := errgroup.WithContext(playing)
	var histories []*groupHistory
	for _, g := range groups {
		h := &groupHistory{played: map[string]bool{}}
		histories = append(histories, h)
		players.Go(func() error {
			_, err := load.Run(playing, load.Config{
				OutlastCasino: true,
				Client:        access, Seats: g.seats, Game: benchGame, StakeMinor: benchStake, Rounds: math.MaxInt32, Seed: 1,
				Think: g.pause, Stagger: true, KeepSessions: true, Record: h.add,
			})
			return err
		})
		err = errors.Join(err, h.awaitPlayers(playing, len(g.seats)))
	}
	var fromNS, toNS int64
	if err == nil && wait.For(playing, spinsWarmUp) {
		fromNS = time.Now().UnixNano()
		measure()
		toNS = time.Now().UnixNano()
	}
	stop()
	if err := errors.Join(players.Wait(), err, ctx.Err()); err != nil {
		return nil, err
	}
	steps = make([][]history.Record, len(groups))
	for i, h := range histories {
		b.records = append(b.records, h.records...)
		for _, r := range h.records {
			if r.Kind == history.KindPlay && r.ReturnNS >= fromNS && r.ReturnNS < toNS {
				steps[i] = append(steps[i], r)
			}
		}
	}
	return steps, b.drain(ctx)
}
