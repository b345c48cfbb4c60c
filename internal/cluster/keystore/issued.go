package keystore

import (
	"iter"
	"time"
)

// Issued describes a token that the cluster has issued.
type Issued struct {
	Holder, By string
	Roles      []string
	Number     uint64
	Expires    time.Time
	// Revoked is true if the token or its signing key has been revoked.
	Revoked bool
}

// Issued returns the tokens that the given events record, except those of a cluster from
// which this one was recovered.
func (v *View) Issued(events iter.Seq[Event]) iter.Seq[Issued] {
	return func(yield func(Issued) bool) {
		signer, inherited := "", v.inherited()
		for e := range events {
			if id, is := e.nextSigner(); is {
				signer = id
			}
			t, _ := e.lastingToken()
			if t.holder == "" || inherited(t) {
				continue
			}
			revoked := t.number < v.NumberOf(t.holder) || v.keyEnded(signer)
			if !yield(Issued{Holder: t.holder, By: e.By, Roles: t.roles, Number: t.number, Expires: t.end, Revoked: revoked}) {
				return
			}
		}
	}
}
