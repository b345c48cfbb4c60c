package capacity

import (
	"cmp"
	"slices"
)

// warnFrom is the part of a limit from which doctor warns.
const warnFrom = 0.8

// maxReadings limits the series of one ceiling.
const maxReadings = 20

// Reading is one subject's use of a ceiling.
type Reading struct {
	// Subject is the subject of a sentence, such as "brand acme". It is empty if nothing uses the ceiling.
	Subject     string
	Used, Limit float64
}

// Ratio returns the part of the limit that is used.
func (r Reading) Ratio() float64 { return r.Used / max(r.Limit, 1) }

// NearlyFull reports whether the reading deserves a warning.
func (r Reading) NearlyFull() bool { return r.Ratio() >= warnFrom }

// FullestFirst orders readings.
func FullestFirst(a, b Reading) int {
	return cmp.Or(cmp.Compare(b.Ratio(), a.Ratio()), cmp.Compare(b.Subject, a.Subject))
}

// Usage holds the readings of each ceiling by its ID, fullest first. It keeps the fullest one, and
// the others that are nearly full.
type Usage map[string][]Reading

// Of returns a function that records a subject's use of a ceiling. The ceiling has a reading even
// if that function is never called.
func (u Usage) Of(c Ceiling, limit int64) func(subject string, used int64) {
	u.add(c, Reading{Limit: float64(limit)})
	return func(subject string, used int64) { u.add(c, Reading{subject, float64(used), float64(limit)}) }
}

func (u Usage) add(c Ceiling, r Reading) {
	list := u[c.ID]
	i, _ := slices.BinarySearchFunc(list, r, FullestFirst)
	list = slices.Insert(list, i, r)
	if last := len(list) - 1; last == maxReadings || last > 0 && !list[last].NearlyFull() {
		list = list[:last]
	}
	u[c.ID] = list
}
