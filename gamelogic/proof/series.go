package proof

import (
	"context"
	"crypto/sha256"
	"encoding"
	"encoding/hex"
	"fmt"
	"hash"

	"github.com/edgereel/edgereel/gamelogic"
)

// Block is one played block of a simulation.
type Block struct {
	run    *run
	index  int
	totals *block
}

// PlayBlock plays the block of a simulation that has the given index. It is for
// callers that schedule the work themselves, and ignores cfg.Workers, cfg.Checkpoint
// and cfg.Progress.
func PlayBlock(ctx context.Context, g gamelogic.Game, cfg SimulateConfig, index int) (*Block, error) {
	cost, err := checkMode(g, cfg.Mode, cfg.StakeMinor)
	if err != nil {
		return nil, err
	}
	if index < 0 || uint64(index)*BlockRounds >= cfg.Rounds {
		return nil, fmt.Errorf("proof: a simulation of %d rounds has no block %d", cfg.Rounds, index)
	}
	sim, err := newPlayer(ctx, g)
	if err != nil {
		return nil, err
	}
	defer sim.Close()
	r := &run{cfg: cfg, g: g, costMinor: cost, seed: simulationSeed(cfg.Seed)}
	totals, err := r.block(ctx, sim, index)
	if err != nil {
		return nil, fmt.Errorf("simulate block %d: %w", index, err)
	}
	return &Block{r, index, totals}, nil
}

// Mismatch returns ErrHiddenState or ErrStake if a round of the block had a different
// outcome when it was replayed. The block's figures are valid even then.
func (b *Block) Mismatch() error { return b.totals.hidden }

// Series adds up the blocks of one simulation in constant space. The zero value is
// empty. Its fields are exported only so that it can be saved as JSON.
type Series struct {
	Totals  block        `json:"totals"`
	Hash    []byte       `json:"hash"` // state of the outcome digest
	Largest WinningRound `json:"largest"`
}

type resumableHash interface {
	hash.Hash
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// Add adds the next block and returns the result so far. After the last block, that is
// the result that Simulate returns.
func (s *Series) Add(b *Block) (res SimulateResult, err error) {
	h, _ := sha256.New().(resumableHash) // guaranteed by package sha256
	if s.Hash == nil {
		_, _ = h.Write(b.run.digestHeader()) // writing to a hash never fails
	} else if err := h.UnmarshalBinary(s.Hash); err != nil {
		return res, fmt.Errorf("%w: %w", ErrCheckpoint, err)
	}
	if b.totals.Most > s.Totals.Most {
		s.Largest = WinningRound{b.index, b.totals.Most}
	}
	if err := s.Totals.add(b.totals); err != nil {
		return res, err
	}
	raw, _ := hex.DecodeString(b.totals.Digest) // PlayBlock encoded it
	_, _ = h.Write(raw)                         // writing to a hash never fails
	res = s.Totals.figures(b.run.costMinor)
	res.ModuleDigest, res.Largest, res.Breakdown = b.run.g.Digest(), s.Largest, b.run.breakdown(s.Totals.Parts)
	h.Sum(res.OutcomeDigest[:0])
	s.Hash, err = h.MarshalBinary()
	return res, err
}
