// Package proof finds out what a module pays, by playing it: Simulate plays
// random rounds on every core, Exact walks the whole tree of draws.
//
// Both go through the path that plays for money: the same module, the same
// host functions, whole rounds of as many steps as they take. Neither looks
// into a module. Return and deviation are per unit of what a round costs, and
// one observation is one whole round.
//
// With Strata the first draws of rounds are spread over all that can be drawn, as evenly
// as a Sobol sequence is. Each round is as likely as ever, and the return of all of them
// is more exact; how exact, the differences between independent stretches tell.
//
// Simulate promises the same digest for the same module, mode, stake, seed and
// number of rounds on any machine with any number of workers, and after any
// number of interruptions. Exact promises fractions, not approximations, or
// says that the tree is too large. Money is summed in integers throughout.
//
// A module cannot tell either from play: memory and globals are what a player's
// step begins with, before every step. Where the memory is so large that this
// would take most of the time (guests that bring the runtime of their language
// along), a simulation puts back what steps were seen to write, looks at the
// whole memory at moments that nobody can foresee, and plays again what may have
// met a trace of another step. Steps that win much are played again on the path of
// money, and so are whole rounds, the more probably the more they win. The first
// rounds are also played in an instance where nothing is put back: a module that
// answers differently there keeps something, which changes no figure and gets
// ErrHiddenState.
//
// # Concurrency
//
// Functions are safe for concurrent use on one module; each call owns its
// workers and waits for them.
//
// # Errors
//
// ErrHiddenState, ErrEndless, ErrStake and a *gamelogic.TrapError blame the module,
// ErrCheckpoint the file to resume from, ErrTooLarge the size of the tree.
// gamelogic's errors for a bad mode or stake come through as they are.
package proof

import "errors"

var (
	// ErrHiddenState: a step came out differently in a fresh instance.
	ErrHiddenState = errors.New("proof: the module keeps state of its own between steps")
	// ErrEndless: a round does not close, or there is a way to play on which it cannot.
	ErrEndless = errors.New("proof: a round does not close")
	// ErrTooLarge: the tree of draws is over the limits. The result beside it says how large.
	ErrTooLarge = errors.New("proof: too large")
	// ErrStake: a win is not in proportion to the round's stake.
	ErrStake = errors.New("proof: the module does not pay in proportion to the stake")
	// ErrCheckpoint: the file is damaged, or that of another simulation.
	ErrCheckpoint = errors.New("proof: the checkpoint cannot be used")
)
