package leader

import (
	"context"
	"slices"
	"time"

	pause "github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

const readPotsEvery = time.Second

// readingsQueue takes the place of a wallet for the proposer. A shard-wide task would stop all spins
// for a round trip, although no evaluation depends on a reading.
var readingsQueue = wallet.ID{15: 1}

// readPots commits the registry's news about capped pots, until ctx ends.
func (s *Service) readPots(ctx context.Context, leads func() bool) {
	for pause.Next(ctx, readPotsEvery) {
		if !leads() {
			continue
		}
		var known, newer []wallet.KnownPot
		s.cfg.Group.View(func(sh *wallet.Shard) { known = sh.CappedPots() })
		for _, p := range known {
			if r := s.cfg.Pots.Reading(s.cfg.Shard, p.Pot); r.Supersedes(p.Reading) {
				newer = append(newer, wallet.KnownPot{Pot: p.Pot, Reading: r})
			}
		}
		for pots := range slices.Chunk(newer, wallet.MaxPotReadings) {
			if err := s.commitUrgent(ctx, readingsQueue, &wallet.ReadPots{Meta: wallet.Meta{Actor: s.cfg.Node}, Pots: pots}); err != nil {
				s.cfg.Logger.DebugContext(ctx, "the shard's capped pots were not updated", "shard", s.cfg.Shard, "error", err)
				break
			}
		}
	}
}
