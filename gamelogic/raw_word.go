package gamelogic

import "fmt"

// RawWord returns the generator's next word before scaling, for statistical tests. The word is not
// logged, so RawWord returns ErrBadDraws unless the draws are unclaimed and come from a seed.
func (d *Draws) RawWord() (uint32, error) {
	if d.used || d.stream == nil {
		return 0, fmt.Errorf("%w: claimed or scripted draws have no raw words", ErrBadDraws)
	}
	return d.stream.word(), nil
}
