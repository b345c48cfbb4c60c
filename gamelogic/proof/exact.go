package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"runtime"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// Default limits of Exact.
const (
	DefaultMaxLeaves = 4_000_000_000
	DefaultMaxStates = 100_000
)

// ExactConfig configures Exact.
type ExactConfig struct {
	Mode       string
	StakeMinor int64
	// MaxLeaves and MaxStates limit the size of the enumeration; 0 means the default.
	MaxLeaves, MaxStates uint64
	// Opening requests exact figures for just the first step of a round if the whole
	// mode is too large to enumerate.
	Opening bool
	// MaxTerms limits the work of computing the distribution of wins, which is omitted
	// if it needs more terms; 0 means DefaultMaxTerms.
	MaxTerms uint64
	// BreakdownLeaves asks for ExactResult.Breakdown if the first estimate has at most this many draw
	// sequences, or a table at most this many rows. A module gets none if its presentations are far
	// longer, or list far more different wins, than is usual for that many sequences.
	BreakdownLeaves uint64
	// Workers is the number of parallel workers; 0 means GOMAXPROCS.
	Workers int
	// Survey, if not nil, is called once before the enumeration with a lower bound on
	// the tree's size.
	Survey func(Size)
	// Progress, if not nil, is called with the number of draw sequences played and the
	// total known so far. Calls are serialized.
	Progress func(done, known uint64)
}

func (cfg ExactConfig) withDefaults() ExactConfig {
	if cfg.MaxLeaves == 0 {
		cfg.MaxLeaves = DefaultMaxLeaves
	}
	if cfg.MaxStates == 0 {
		cfg.MaxStates = DefaultMaxStates
	}
	if cfg.MaxTerms == 0 {
		cfg.MaxTerms = DefaultMaxTerms
	}
	if cfg.Workers <= 0 {
		cfg.Workers = runtime.GOMAXPROCS(0)
	}
	return cfg
}

// Size is the known size of a tree of draws.
type Size struct {
	States uint64 // distinct round states, including the initial one
	Leaves uint64 // number of draw sequences, summed over all states and actions
}

// ExactResult holds a mode's figures as exact fractions. With ErrTooLarge, the figures
// are nil, and States and Leaves are lower bounds.
type ExactResult struct {
	ModuleDigest [32]byte
	Countable    bool // the whole tree was walked
	Size
	// These figures assume the declared strategy (gamelogic.Module.Advise). If there
	// is none, they assume the first offered action with choice 0.
	RTP, HitFrequency, Variance *big.Rat
	// FeatureFrequency is the share of rounds of more than one step. It is nil for a table.
	FeatureFrequency *big.Rat `json:",omitempty"`
	// MaxWinX is the largest win per unit of cost. It is nil if a round can keep
	// winning by repeating the same states, because then only the manifest's maximum
	// limits the win.
	MaxWinX *big.Rat
	// MaxWinAnyX is like MaxWinX, but is the maximum over all player strategies.
	MaxWinAnyX *big.Rat
	// Wins is the distribution of a round's total win in ascending order, including 0
	// if that can occur. If it is nil, WhyNoWins gives the reason.
	Wins      []Win
	WhyNoWins string
	// Opening holds the figures for the first step of a mode that is too large. It is
	// nil if the whole mode was enumerated, or if even the first step is too large.
	Opening *Opening
	// RTPOptimal and RTPWorst are set if the player has a choice. No strategy that uses
	// only what is shown gets beyond them, and if Solved is true, some strategy reaches each.
	RTPOptimal, RTPWorst *big.Rat
	// Playable is set together with RTPOptimal.
	Playable *Playable
	// Breakdown is nil unless ExactConfig.BreakdownLeaves asks for it.
	Breakdown *breakdown.Parts `json:",omitempty"`
}

// Exact enumerates every sequence of draws for every state of a mode, every offered
// action and every choice that the module accepts. For a table game, it sums the
// weights instead.
func Exact(ctx context.Context, g gamelogic.Game, cfg ExactConfig) (ExactResult, error) {
	res := ExactResult{ModuleDigest: g.Digest()}
	cost, err := checkMode(g, cfg.Mode, cfg.StakeMinor)
	if err != nil {
		return res, err
	}
	if t, ok := g.(*table.Game); ok {
		return exactTable(ctx, res, t, cfg, cost)
	}
	m, ok := g.(*gamelogic.Module)
	if !ok {
		return res, fmt.Errorf("proof: a %T cannot be enumerated", g)
	}
	cfg = cfg.withDefaults()
	w := newWalk(m, cfg)
	res.Size, err = w.survey(ctx)
	if err != nil {
		return res, err
	}
	if cfg.Survey != nil {
		cfg.Survey(res.Size)
	}
	if cfg.BreakdownLeaves > 0 && res.Leaves <= cfg.BreakdownLeaves {
		w.reader = newWinReader(m, cfg.StakeMinor)
	}
	if err := w.all(ctx); err != nil {
		if errors.Is(err, ErrTooLarge) {
			// The initial estimate and the aborted enumeration counted some of the
			// same states, so take the larger size instead of the sum.
			known := cmp.Or(w.begun, w.size())
			res.Size = Size{max(res.States, known.States), max(res.Leaves, known.Leaves)}
			if cfg.Opening {
				var failed error
				if res.Opening, failed = opening(ctx, m, cfg, cost); failed != nil {
					return res, failed
				}
			}
		}
		return res, err
	}
	if err := w.settle(ctx); err != nil {
		return res, err
	}
	res.Size, res.Countable = w.size(), true
	return res, w.solve(ctx, &res, cost)
}

// tooLarge returns ErrTooLarge if s exceeds a limit.
func (w *walk) tooLarge(s Size) error {
	switch {
	case s.Leaves > w.cfg.MaxLeaves:
		return fmt.Errorf("%w: %d leaves in the %d states known so far, the limit is %d", ErrTooLarge, s.Leaves, s.States, w.cfg.MaxLeaves)
	case s.States > w.cfg.MaxStates:
		return fmt.Errorf("%w: %d states known so far, the limit is %d", ErrTooLarge, s.States, w.cfg.MaxStates)
	}
	return w.tooManyMoves()
}

// movesPerState limits the moves of a whole graph, relative to its limit on states. A move takes
// about a kilobyte, and one state can offer thousands.
const movesPerState = 8

// refusalsPerMove is the number of refused choices, such as boxes that are already open, that take the
// memory of one move.
const refusalsPerMove = 6

// tooManyMoves returns ErrTooLarge if the graph would not fit into memory.
func (w *walk) tooManyMoves() error {
	moves := w.moves.Load() - w.refusals + w.refusals/refusalsPerMove
	if limit := max(w.cfg.MaxStates, DefaultMaxStates); moves/movesPerState > limit {
		return fmt.Errorf("%w: its states offer more than %d moves", ErrTooLarge, limit*movesPerState)
	}
	return nil
}
