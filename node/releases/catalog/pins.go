package catalog

import (
	"cmp"
	"context"
	"sync"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// AwaitPinned waits as a promotion does for releases that a catalogue is about to pin. Voters load
// a retired version when they are asked for it, so all releases are asked for at once.
func (d Distribution) AwaitPinned(ctx context.Context, pinned []*registry.Release) error {
	errs := make([]error, len(pinned))
	var waiting sync.WaitGroup
	for i, r := range pinned {
		d.Releases.WantPlayed(wallet.Hash(r.Module))
		waiting.Go(func() { errs[i] = d.awaitFiles(ctx, r) })
	}
	waiting.Wait()
	return cmp.Or(errs...)
}
