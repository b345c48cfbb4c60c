package links

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// MTUWatch finds the paths whose MTU is too small for this node's packets.
type MTUWatch struct {
	Peers func() []string
	// Probe reports whether the path to a peer drops only packets of full size.
	Probe    func(ctx context.Context, peer string) bool
	Report   func(peer string, tooSmall bool)
	Interval time.Duration
	Log      *slog.Logger
}

// Run probes the peers until ctx is done.
func (w MTUWatch) Run(ctx context.Context) {
	var before []string
	for wait.For(ctx, w.Interval) {
		affected := w.probeAll(ctx)
		for _, peer := range slices.Concat(before, affected) {
			w.Report(peer, slices.Contains(affected, peer))
			if !slices.Contains(before, peer) {
				w.Log.WarnContext(ctx, "the path to a voter drops packets of full size; raise its MTU to at least 1,280 bytes", "peer", peer)
			}
		}
		before = affected
	}
}

func (w MTUWatch) probeAll(ctx context.Context) (affected []string) {
	peers := w.Peers()
	tooSmall := make([]bool, len(peers))
	var probes sync.WaitGroup
	for i, peer := range peers {
		probes.Go(func() { tooSmall[i] = w.Probe(ctx, peer) })
	}
	probes.Wait()
	for i, peer := range peers {
		if tooSmall[i] {
			affected = append(affected, peer)
		}
	}
	return affected
}
