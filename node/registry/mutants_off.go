//go:build !mutants

package registry

import "github.com/edgereel/edgereel/internal/casino/jackpot"

// These flags guard deliberate bugs, which a normal build compiles out. See package chaos/mutants.
const (
	mutantPaidTwice        = false
	mutantLostContribution = false
	mutantWithheldPot      = false
)

func mutatePots(*Op, jackpot.Book, jackpot.Book, *jackpot.Award) {}
