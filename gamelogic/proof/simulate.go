package proof

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// BlockRounds is the number of consecutive rounds that draw from one random stream. It
// must never change, because the results for a given seed depend on it.
const BlockRounds = 1 << 16

const (
	domainSeed    = "edgereel/simulation-seed/1"
	domainOutcome = "edgereel/simulation-outcome/1"
)

// SimulateConfig configures Simulate.
type SimulateConfig struct {
	Mode       string
	StakeMinor int64
	Rounds     uint64
	Seed       uint64
	// Stakes, if not nil, picks a random stake for each round. Wins are scaled to
	// StakeMinor, so the result is unaffected if the game pays in proportion to the
	// stake. If it does not, Simulate returns ErrStake or a different RTP. A sample of
	// winning rounds, weighted by win, is also replayed at a different stake.
	Stakes func(*rand.Rand) int64
	// Strata enables stratified sampling of each round's first draws, which estimates
	// the RTP more precisely from the same number of rounds. It changes which rounds a
	// seed produces.
	Strata bool
	// Breakdown asks for SimulateResult.Breakdown. It does not affect the other figures.
	Breakdown bool
	// Workers is the number of parallel workers; 0 means GOMAXPROCS. It does not
	// affect the result.
	Workers int
	// Checkpoint, if not empty, is the file in which finished blocks are saved and
	// from which a run resumes.
	Checkpoint string
	// CPUTime returns the CPU time that the process has used. If it is nil,
	// RoundsPerCPUSecond is 0.
	CPUTime func() time.Duration
	// Progress, if not nil, is called with the number of finished rounds. Calls are
	// serialized.
	Progress func(done, total uint64)
	// Observe, if not nil, is called with the rounds of each block, except blocks
	// loaded from a checkpoint. Calls are concurrent and unordered. It must not retain
	// the slice.
	Observe func(block uint64, rounds []Round)
}

// Round is one simulated round.
type Round struct {
	WinMinor   int64
	FirstMinor int64 // the part of WinMinor that the first step paid
	Steps      uint32
	DrawsMax   uint32 // most draws in one step
	Choices    bool   // the player had a decision to make
}

// SimulateResult holds the statistics of a simulation.
type SimulateResult struct {
	ModuleDigest [32]byte
	Rounds       uint64
	RTP          float64    // total win divided by total cost
	RTPCI99      [2]float64 // 99% confidence interval, by the normal approximation
	SE           float64    // standard error of RTP
	HitFrequency float64    // share of rounds that pay
	SD           float64    // standard deviation of a round's win, per unit of cost
	MaxWinX      float64    // largest win, per unit of cost
	// FeatureFrequency is the share of rounds of more than one step. A table's collect does not count.
	FeatureFrequency float64
	FuelMax          int64 // most fuel used by one step
	// RoundsPerCPUSecond excludes rounds loaded from a checkpoint.
	RoundsPerCPUSecond float64
	// OutcomeDigest covers the win and the number of steps of every round.
	OutcomeDigest [32]byte
	// Largest is the round that paid MaxWinX.
	Largest WinningRound
	// LargestRounds is the number of rounds that paid MaxWinX. It is 0 if no round paid, or if
	// some of them come from a checkpoint that did not count them.
	LargestRounds uint64
	// Breakdown covers the blocks that were played with SimulateConfig.Breakdown. It is nil if there are none.
	Breakdown *breakdown.Parts
}

// Simulate plays random rounds with the module's declared strategy
// (gamelogic.Module.Advise). A game that is not a module is played with the first
// offered action. If ctx is canceled, Simulate saves the checkpoint and returns the
// context's error.
//
// If all rounds completed, Simulate returns a valid result even with ErrHiddenState or
// ErrStake. It reflects what a player would get.
func Simulate(ctx context.Context, g gamelogic.Game, cfg SimulateConfig) (SimulateResult, error) {
	cost, err := checkMode(g, cfg.Mode, cfg.StakeMinor)
	if err != nil {
		return SimulateResult{}, err
	}
	if cfg.Rounds == 0 {
		return SimulateResult{}, errors.New("proof: no rounds to simulate")
	}
	if cfg.Workers <= 0 {
		cfg.Workers = runtime.GOMAXPROCS(0)
	}
	r := &run{cfg: cfg, g: g, costMinor: cost, seed: simulationSeed(cfg.Seed), blocks: make([]*block, (cfg.Rounds+BlockRounds-1)/BlockRounds)}
	if err := r.resume(); err != nil {
		return SimulateResult{}, err
	}
	before := r.done
	var started time.Duration
	if cfg.CPUTime != nil {
		started = cfg.CPUTime()
	}
	err = r.play(ctx)
	// Save the finished blocks even if the run failed or was canceled.
	if saved := r.save(); err == nil {
		err = saved
	}
	if err != nil {
		return SimulateResult{}, err
	}
	res, err := r.result(cost)
	if err != nil {
		return SimulateResult{}, err
	}
	if i := slices.IndexFunc(r.blocks, func(b *block) bool { return b.hidden != nil }); i >= 0 {
		err = fmt.Errorf("simulate: %w", r.blocks[i].hidden)
	}
	if cfg.CPUTime != nil {
		if used := cfg.CPUTime() - started; used > 0 {
			res.RoundsPerCPUSecond = float64(r.done-before) / used.Seconds()
		}
	}
	return res, err
}

// checkMode validates the mode and stake, and returns the cost of a round.
func checkMode(g gamelogic.Game, name string, stakeMinor int64) (int64, error) {
	mode, ok := g.Manifest().Mode(name)
	if !ok {
		return 0, fmt.Errorf("%w: %q", gamelogic.ErrUnknownMode, name)
	}
	if err := g.Manifest().CheckStake(stakeMinor); err != nil {
		return 0, err
	}
	if m := g.Manifest(); m.UnitStake != 0 && stakeMinor%m.UnitStake != 0 {
		return 0, fmt.Errorf("%w: wins at %d are not whole amounts; use %d, which gives the figures for every stake", gamelogic.ErrBadStake, stakeMinor, m.WholeStakeMinor())
	}
	return mode.CostMinor(stakeMinor)
}

// simulationSeed derives a 32-byte seed from n.
func simulationSeed(n uint64) [32]byte {
	return sha256.Sum256(binary.BigEndian.AppendUint64(field(nil, []byte(domainSeed)), n))
}

// field appends a 32-bit big-endian length and the bytes.
func field(b, v []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(v)))
	return append(b, v...)
}

// run is one simulation. It is owned by the goroutine that called Simulate. Workers
// read only the fields that never change.
type run struct {
	cfg       SimulateConfig
	g         gamelogic.Game
	seed      [32]byte
	costMinor int64    // cost of one round
	blocks    []*block // nil: not played yet
	done      uint64   // rounds of finished blocks
	// parts holds the tallies of the full blocks, so that memory and checkpoint do not need one for each.
	parts *partTally
}

// finished is a worker's result for one block.
type finished struct {
	index int
	block *block
	err   error
}

// play runs the workers until every block is finished.
func (r *run) play(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	open, results := make(chan int), make(chan finished)
	var workers sync.WaitGroup
	for range min(r.cfg.Workers, len(r.blocks)) {
		workers.Go(func() { r.work(ctx, open, results) })
	}
	go func() {
		defer close(results)
		r.deal(ctx, open)
		workers.Wait()
	}()
	unsaved := 0
	for f := range results {
		if f.err != nil {
			cancel(f.err)
			continue
		}
		if b := f.block; b.Rounds == BlockRounds && b.hidden == nil {
			r.parts, b.Parts = r.parts.plus(b.Parts), nil
		}
		r.blocks[f.index] = f.block
		r.done += f.block.Rounds
		if r.cfg.Progress != nil {
			r.cfg.Progress(r.done, r.cfg.Rounds)
		}
		if unsaved++; unsaved == 64 {
			unsaved = 0
			if err := r.save(); err != nil {
				cancel(err)
			}
		}
	}
	if r.done < r.cfg.Rounds {
		return context.Cause(ctx)
	}
	return nil
}

// deal sends the indexes of the unplayed blocks to the workers. It finishes reading
// r.blocks before it sends the first index, so it does not race with the goroutine
// that stores results there.
func (r *run) deal(ctx context.Context, open chan<- int) {
	defer close(open)
	for _, i := range r.missing() {
		select {
		case open <- i:
		case <-ctx.Done():
			return
		}
	}
}

func (r *run) work(ctx context.Context, open <-chan int, results chan<- finished) {
	sim, err := newPlayer(ctx, r.g)
	if err != nil {
		results <- finished{err: err}
		return
	}
	defer sim.Close()
	for i := range open {
		b, err := r.block(ctx, sim, i)
		if err != nil {
			err = fmt.Errorf("simulate block %d: %w", i, err)
		}
		results <- finished{i, b, err}
		if err != nil {
			return
		}
	}
}

// digestHeader returns what the outcome digest covers before the digests of the blocks.
func (r *run) digestHeader() []byte {
	digest := r.g.Digest()
	b := field(append(field(nil, []byte(domainOutcome)), digest[:]...), []byte(r.cfg.Mode))
	for _, v := range []uint64{uint64(r.cfg.StakeMinor), r.cfg.Seed, r.cfg.Rounds} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return b
}

// result combines the blocks, in order, into the final result.
func (r *run) result(costMinor int64) (SimulateResult, error) {
	total := &block{}
	h := sha256.New()
	h.Write(r.digestHeader())
	var largest WinningRound
	for i, b := range r.blocks {
		if b.Most > total.Most {
			largest = WinningRound{i, b.Most}
		}
		if err := total.add(b); err != nil {
			return SimulateResult{}, err
		}
		raw, _ := hex.DecodeString(b.Digest) // checked when it was read
		h.Write(raw)
	}
	res := total.figures(costMinor)
	res.ModuleDigest, res.Largest, res.Breakdown = r.g.Digest(), largest, r.breakdown(total.Parts.plus(r.parts))
	h.Sum(res.OutcomeDigest[:0])
	return res, nil
}
