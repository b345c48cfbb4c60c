// Package proof measures what a game pays by playing it. Simulate plays random rounds
// on all cores, and Exact enumerates the whole tree of draws.
//
// Both treat the module as a black box and play complete rounds, with the same code
// and host functions as production. RTP and standard deviation are per unit of a
// round's cost, and each observation is a whole round. Money is always summed in
// integers.
//
// For the same module, mode, stake, seed and number of rounds, Simulate returns the
// same digest on any machine, with any number of workers, however often it is
// interrupted and resumed. Exact returns exact fractions, or reports that the tree is
// too large.
//
// # Stratified sampling
//
// With SimulateConfig.Strata, the first draws of each round come from a scrambled
// Sobol sequence. The probability of each outcome is unchanged, but the RTP estimate
// is more precise. Its error is estimated from the variance between independent
// batches of rounds.
//
// # Choices
//
// The best and the worst play are those of a player who sees presentations, wins, offered
// actions and refusals, but not the round's state. Histories that look the same are merged
// into a belief, which gets one move. If there are too many beliefs, the remaining ones are
// valued twice: with the declared strategy, and as if the state were shown. The true result
// lies between the two.
//
// # Hidden state
//
// Memory and globals are restored before every step, so a module cannot distinguish a
// simulation from real play.
//
// The first rounds are also played in an instance that is never restored. If their
// outcomes differ there, the module keeps state between steps and the call returns
// ErrHiddenState. This check does not affect the figures.
//
// # Concurrency
//
// The functions are safe for concurrent use on one module. Each call starts its own
// workers and waits for them.
//
// # Errors
//
// ErrHiddenState, ErrEndless, ErrStake and *gamelogic.TrapError indicate a faulty
// module. ErrCheckpoint indicates an unusable checkpoint file, and ErrTooLarge a tree
// that exceeds the limits. Errors from gamelogic for an invalid mode or stake are
// passed through.
package proof

import "errors"

var (
	// ErrHiddenState means that a step had different outcomes in different instances.
	ErrHiddenState = errors.New("proof: the module keeps state of its own between steps")
	// ErrEndless means that a round did not close, or cannot close under some
	// strategy.
	ErrEndless = errors.New("proof: a round does not close")
	// ErrTooLarge means that the tree of draws exceeds the limits. The result returned
	// with it holds the size found so far.
	ErrTooLarge = errors.New("proof: too large")
	// ErrStake means that a win is not proportional to the stake.
	ErrStake = errors.New("proof: the module does not pay in proportion to the stake")
	// ErrCheckpoint means that the checkpoint is corrupt or belongs to another
	// simulation.
	ErrCheckpoint = errors.New("proof: the checkpoint cannot be used")
)
