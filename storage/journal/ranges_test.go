package journal

import (
	"math/bits"
	"slices"
	"testing"
)

// Every pair of subsets of 1 to 7 gives the same results as their bit masks.
func TestRanges(t *testing.T) {
	of := func(mask uint) (s Ranges) {
		for seq := uint64(1); seq <= 7; seq++ {
			switch {
			case mask>>seq&1 == 0:
			case mask>>(seq-1)&1 == 1:
				s[len(s)-1].Last = seq
			default:
				s = append(s, Range{seq, seq})
			}
		}
		return s
	}
	for a := uint(0); a < 256; a += 2 {
		for b := uint(0); b < 256; b += 2 {
			x, y := of(a), of(b)
			if !slices.Equal(x.With(y...), of(a|b)) || !slices.Equal(x.Without(y...), of(a&^b)) || !slices.Equal(x.Within(y...), of(a&b)) ||
				x.Count() != uint64(bits.OnesCount(a)) || x.Contains(uint64(b%9)) != (a>>(b%9)&1 == 1) {
				t.Fatalf("wrong result for %v and %v", x, y)
			}
		}
	}
}
