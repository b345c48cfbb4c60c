package gamelogic

import (
	"fmt"
	"math"
)

// Claim reserves the draws for one step of the game with the given digest. A Game that
// is not a module must call Claim after validating the step and before drawing. For
// modules, the host claims the draws.
//
// Claim returns ErrBadDraws if d is nil, has already been used, or was derived for
// another game.
func (d *Draws) Claim(game [32]byte) error {
	if err := d.serves(&game); err != nil {
		return err
	}
	d.used = true
	return nil
}

// serves returns an error unless a step of the given game may use the draws.
func (d *Draws) serves(game *[32]byte) error {
	switch {
	case d == nil:
		return fmt.Errorf("%w: none given", ErrBadDraws)
	case d.used:
		return fmt.Errorf("%w: already used for another step", ErrBadDraws)
	case d.bound && d.module != *game:
		return fmt.Errorf("%w: derived for another module", ErrBadDraws)
	}
	return nil
}

// Draw returns a uniform value in [0, bound) and adds it to the draw log. It returns
// ErrBadDraws if Claim has not been called, if bound is 0, or if a scripted value is
// missing or out of range.
func (d *Draws) Draw(bound uint32) (uint32, error) {
	if !d.used || bound == 0 {
		return 0, fmt.Errorf("%w: a draw of bound %d, claimed %t", ErrBadDraws, bound, d.used)
	}
	v, err := d.take(bound)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrBadDraws, err)
	}
	return v, nil
}

// Draw64 is like Draw, but takes a 64-bit bound, which must be at least 1. It builds
// the value from base-2³¹ digits, starting with the most significant, and logs each
// digit as one draw. If the value is out of range, it draws all digits again. That
// avoids bias and takes fewer than 1.5 attempts on average.
func (d *Draws) Draw64(bound uint64) (uint64, error) {
	if bound == 0 {
		return 0, fmt.Errorf("%w: a draw of bound 0", ErrBadDraws)
	}
	return compose(bound, wideDigits, d.Draw)
}

// digits describes how a wide value is split into draws: one leading digit, followed
// by digits with a fixed number of bits.
type digits struct {
	bits    uint
	highest uint64 // greatest bound of the first draw
}

var wideDigits = digits{bits: 31, highest: math.MaxUint32}

// split determines the fewest digits that can represent every value in [0, bound). It
// returns the number of possible values of the leading digit, and how many digits
// follow it.
func (w digits) split(bound uint64) (first uint64, others uint) {
	for {
		shift := w.bits * others
		if first = (bound-1)>>shift + 1; first <= w.highest {
			return first, others
		}
		others++
	}
}

// compose draws a value in [0, bound), one digit at a time. bound must be at least 1.
func compose(bound uint64, w digits, draw func(bound uint32) (uint32, error)) (uint64, error) {
	first, others := w.split(bound)
	for {
		v, err := draw(uint32(first))
		x := uint64(v)
		for i := uint(0); i < others && err == nil; i++ {
			v, err = draw(1 << w.bits)
			x = x<<w.bits | uint64(v)
		}
		if err != nil {
			return 0, err
		}
		if x < bound {
			return x, nil
		}
	}
}
