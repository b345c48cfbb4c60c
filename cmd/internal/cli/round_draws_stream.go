package cli

import (
	"crypto/rand"
	"crypto/sha256"

	"github.com/edgereel/edgereel/gamelogic"
)

// This file derives the draws of an imaginary player's rounds with the code of real play,
// for statistical tests.

// sessionRounds is the number of rounds after which the ledger requires a new seed.
const sessionRounds = 10_000

// Stream yields the draws of consecutive rounds of one step each.
type Stream struct {
	// Context has the algorithm and the client seed. Next counts the rounds and steps.
	Context gamelogic.DrawContext
	// Seed is the first session's server seed, and each later one is the SHA-256 of the one before.
	// If it is nil, every seed comes from the operating system, as in play.
	Seed *[32]byte
	// Bound is the number of possible values, or 0 for the generator's 32-bit words.
	Bound uint64
	// PerStep is the number of draws in a step. It must be positive.
	PerStep int

	seed  [32]byte
	draws *gamelogic.Draws
	left  int
}

// Next returns the next draw.
func (s *Stream) Next() (uint64, error) {
	if s.left == 0 {
		if err := s.startStep(); err != nil {
			return 0, err
		}
	}
	s.left--
	if s.Bound != 0 {
		return s.draws.Draw64(s.Bound)
	}
	word, err := s.draws.RawWord()
	return uint64(word), err
}

func (s *Stream) startStep() (err error) {
	if s.Context.RoundID%sessionRounds == 0 {
		s.startSession()
	}
	s.Context.RoundID++
	s.Context.StepNonce++
	if s.draws, err = gamelogic.NewDraws(s.seed, s.Context); err != nil {
		return err
	}
	s.left = s.PerStep
	if s.Bound == 0 {
		return nil
	}
	return s.draws.Claim(s.Context.Module)
}

func (s *Stream) startSession() {
	s.Context.StepNonce = 0
	switch {
	case s.Seed == nil:
		_, _ = rand.Read(s.seed[:]) // it never returns an error
	case s.Context.RoundID == 0:
		s.seed = *s.Seed
	default:
		s.seed = sha256.Sum256(s.seed[:])
	}
	s.seed = s.Context.Algorithm.Seed(s.seed)
}
