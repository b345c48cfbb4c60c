package keystore

import (
	"slices"
	"strings"
	"time"
)

const (
	maxSignIns = 100
	signInLife = 24 * time.Hour
)

// isSignIn reports whether the event issued a short-lived token to a person at a brand.
func (e Event) isSignIn() bool {
	t, _ := e.lastingToken()
	return e.Operator != "" && strings.HasPrefix(t.holder, e.Operator+"/") && t.end.Sub(t.logged) <= signInLife
}

// dropOldSignIns keeps daily sign-ins from filling the record and displacing its other events.
// The registry's audit log has them all, because personal tokens need that log.
func (r *Record) dropOldSignIns() {
	newer := 0
	for i := len(r.Log) - 1; i >= 0; i-- {
		if !r.Log[i].isSignIn() {
			continue
		}
		if newer++; newer > maxSignIns {
			r.Log = slices.Delete(r.Log, i, i+1)
		}
	}
}
