// Package registry stores studios, their signing keys, the history of every release, jackpots
// and the audit log. It is one state machine for the whole cluster. Its voters replicate
// it with Raft, and all other nodes poll the voters for what has changed.
//
// [State.Apply] is a pure function of a state and an operation, with no clock,
// randomness or I/O; the leader puts the time into the operation. [Service] runs on
// each node. It forwards operations to the leader, retries them safely and notifies
// listeners of changes.
//
// An operation that succeeds has been committed by a quorum. Refusals that depend on
// the state are decided through the same log. An operation submitted twice with the
// same ID is applied once. The registry does not decide which version a player gets.
// Each shard's catalogue does (PROTOCOL 16), and a reconciler moves the catalogue
// towards [State.Desired].
//
// # Phases
//
// The release check moves a draft to checked, needs_review or rejected. All other
// transitions are requested with [Move]:
//
//   - to approved, from checked, needs_review, rolled_back or retired; the approver must
//     not be the person who pushed the release, and must accept an unproved release's
//     report with a reason
//   - to rejected, from draft or needs_review
//   - to canary, from approved, or from canary to change the share
//   - to live, from approved or canary
//   - to rolled_back, from canary or live
//   - to retired, from checked, approved or live
//
// A game has at most one live version and one canary. Promoting a version retires the
// previous live version, and rolling it back restores that version. If there is no
// previous version, the live version can be retired but not rolled back, so that a
// rollback never disables a game.
//
// A version that is a draft, is rejected or needs review may be pushed again, but not with
// a module and PAR sheet that were shown wrong. Any other version is permanent. A
// release cannot become approved, canary or live if its signing key was revoked, or if
// it changes the theoretical return of a mode that has been played under the same game
// ID, or the same family and variant.
//
// # Revisions
//
// [Revise] gives a release another front end or other rules. A revision has a version such as
// 1.0.0+r2, and goes through the phases of a release, except canary. It changes nothing that a
// shard stores. [Release.InForce] returns what players get, and Release.Switches since when.
// A revision is outdated if the files that it was compared with are no longer in force. It cannot
// then be promoted, and its approval must name [State.NewComparison].
//
// # Versions
//
// Operations and snapshots carry a version, and a replica stops if it reads a version
// that it does not support. An operation's version selects the rules that Apply uses.
// As with the ledger, the leader switches to newer rules only when every voter
// supports them (PROTOCOL 3). No leader is ready below [MinRules], which need only a majority.
//
// # Concurrency
//
// A [State] is immutable; Apply returns a new one. A [Service] is safe for concurrent
// use.
//
// # Errors
//
// A [*Refusal] is definitive: the same operation is refused again until the state
// changes. Every other error from Submit is an *Error, which reports whether the
// operation may still take effect.
package registry
