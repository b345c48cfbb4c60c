package strictraft

import "errors"

// A replica becomes a candidate in two ways: it wins a pre-vote, or it receives TimeoutNow.
// Both are blocked while it is ineligible. To Raft that looks like lost messages, so it cannot
// affect safety. The replica still votes and replicates.

var errIneligible = errors.New("this replica is not eligible to lead")

// SetEligible sets whether this replica may start an election. It may by default.
func (t *Transport) SetEligible(eligible bool) { t.ineligible.Store(!eligible) }

// Eligible reports whether this replica may start an election.
func (t *Transport) Eligible() bool { return !t.ineligible.Load() }
