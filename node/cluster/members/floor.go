package members

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// floorEvery is the interval and the timeout of the polls of a [Floor].
const floorEvery = time.Second

// Floor notices that this node runs among voters whose rules are from before v0.8.0. Their leaders
// could misread its calls, so it must send them none. It is safe for concurrent use.
//
// This node's copy of the registry can only rule that out. An earlier copy proves nothing, because
// it may just be waiting for the registry's leader.
type Floor struct {
	Registry func() *registry.State
	Log      *slog.Logger

	// older holds the names of the voters whose last response was below the floor.
	older sync.Map
}

// Check returns the refusal of all calls while such a voter responds, and otherwise nil.
func (f *Floor) Check() error {
	if f.reached() {
		return nil
	}
	var older []string
	for voter := range f.older.Range {
		older = append(older, voter.(string))
	}
	if len(older) == 0 {
		return nil
	}
	slices.Sort(older)
	return consensus.BelowFloor(older...)
}

func (f *Floor) reached() bool { return !f.Registry().Replaying() }

// provesOlderRules judges a voter's ledger version. Version 1 proves nothing, because a voter of
// v0.8.0 also reports it while it holds an upgrade and has not loaded a shard.
func provesOlderRules(version uint8) bool { return version > 1 && version < wallet.MinVersion }

// Run asks the other voters for their ledger versions, until the registry has reached the floor.
func (f *Floor) Run(ctx context.Context, voters func() []string, ask func(context.Context, string) (uint8, error)) {
	for told := false; !f.reached(); {
		limited, cancel := context.WithTimeout(ctx, floorEvery)
		var calls sync.WaitGroup
		for _, voter := range voters() {
			calls.Go(func() {
				if version, err := ask(limited, voter); err == nil && provesOlderRules(version) {
					f.older.Store(voter, nil)
				} else {
					f.older.Delete(voter)
				}
			})
		}
		calls.Wait()
		cancel()
		err := f.Check()
		if err != nil && !told {
			f.Log.ErrorContext(ctx, "this cluster cannot be upgraded one node at a time", "error", err)
		}
		if told = err != nil; !wait.For(ctx, floorEvery) {
			return
		}
	}
}
