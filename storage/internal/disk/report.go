package disk

import "fmt"

// Report describes the verification and recovery done on open.
type Report struct {
	// Torn counts dropped torn tails: transactions or bytes that were never
	// acknowledged.
	Torn int
	// Notes are log lines about what was dropped or removed.
	Notes []string
}

// Add records a note, and the number of torn tails that it is about.
func (r *Report) Add(torn int, msg string, args ...any) {
	r.Torn += torn
	r.Notes = append(r.Notes, msg+" "+fmt.Sprint(args...))
}
