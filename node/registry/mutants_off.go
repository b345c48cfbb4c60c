//go:build !mutants

package registry

import "github.com/edgereel/edgereel/wallet/jackpot"

// These flags guard deliberate bugs, which a normal build compiles out. See package chaos/sim/mutants.
const (
	mutantPaidTwice        = false
	mutantLostContribution = false
	mutantWithheldPot      = false
)

func mutatePots(*Op, jackpot.Book, jackpot.Book, *jackpot.Award) {}
