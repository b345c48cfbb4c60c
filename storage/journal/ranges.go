package journal

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Range is the sequence numbers from First through Last. It is empty if Last < First.
type Range struct{ First, Last uint64 }

func (r Range) String() string { return fmt.Sprintf("%d to %d", r.First, r.Last) }

// Ranges is a set of sequence numbers, as ascending ranges that do not touch. Its
// methods never modify the receiver.
type Ranges []Range

// Contains reports whether seq is in the set.
func (s Ranges) Contains(seq uint64) bool {
	_, ok := s.find(seq)
	return ok
}

// covers reports whether all of r is in the set.
func (s Ranges) covers(r Range) bool {
	around, ok := s.find(r.First)
	return ok && around.Last >= r.Last
}

func (s Ranges) find(seq uint64) (Range, bool) {
	if i := sort.Search(len(s), func(i int) bool { return s[i].Last >= seq }); i < len(s) && s[i].First <= seq {
		return s[i], true
	}
	return Range{}, false
}

// With returns the union of the set and more, which may be in any order.
func (s Ranges) With(more ...Range) (union Ranges) {
	all := slices.Concat(s, more)
	sort.Slice(all, func(a, b int) bool { return all[a].First < all[b].First })
	for _, r := range all {
		switch n := len(union); {
		case r.Last < r.First:
		case n > 0 && max(r.First, 1)-1 <= union[n-1].Last:
			union[n-1].Last = max(union[n-1].Last, r.Last)
		default:
			union = append(union, r)
		}
	}
	return union
}

// Without returns the sequence numbers that are in the set but not in other.
func (s Ranges) Without(other ...Range) (rest Ranges) {
	cuts := Ranges{}.With(other...)
	for _, r := range s {
		for len(cuts) > 0 && cuts[0].Last < r.Last {
			if cuts[0].First > r.First {
				rest = append(rest, Range{r.First, cuts[0].First - 1})
			}
			r.First, cuts = max(r.First, cuts[0].Last+1), cuts[1:]
		}
		switch {
		case len(cuts) == 0:
			rest = append(rest, r)
		case cuts[0].First > r.First:
			rest = append(rest, Range{r.First, min(r.Last, cuts[0].First-1)})
		}
	}
	return rest
}

// Within returns the sequence numbers that are in both the set and other.
func (s Ranges) Within(other ...Range) Ranges { return s.Without(s.Without(other...)...) }

func (s Ranges) upTo(seq uint64) Ranges { return s.Without(Range{seq + 1, math.MaxUint64}) }

// Count returns the number of sequence numbers in the set.
func (s Ranges) Count() (n uint64) {
	for _, r := range s {
		n += r.Last - r.First + 1
	}
	return n
}

// String lists the first few ranges.
func (s Ranges) String() string {
	const shown = 4
	var parts []string
	for _, r := range s[:min(len(s), shown)] {
		parts = append(parts, r.String())
	}
	if len(s) > shown {
		parts = append(parts, fmt.Sprintf("and %d more ranges", len(s)-shown))
	}
	return strings.Join(parts, ", ")
}

func appendRanges(b []byte, s Ranges) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(s)))
	for _, r := range s {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, r.First), r.Last)
	}
	return b
}

func decodeRanges(d *disk.Decoder) (s Ranges) {
	for n := d.Uint32(); n > 0 && !d.Bad; n-- {
		s = append(s, Range{d.Uint64(), d.Uint64()})
	}
	return s
}
