package strictraft

import "errors"

// This file keeps a replica that is not eligible to lead from starting elections. A
// replica becomes a candidate only by winning a pre-vote or by receiving TimeoutNow,
// so the transport blocks both. To Raft that looks like lost messages, which cannot
// affect safety. The replica still votes and replicates.

var errIneligible = errors.New("this replica is not eligible to lead")

// SetEligible sets whether this replica may start an election. It may by default.
func (t *Transport) SetEligible(eligible bool) { t.ineligible.Store(!eligible) }

// Eligible reports whether this replica may start an election.
func (t *Transport) Eligible() bool { return !t.ineligible.Load() }
