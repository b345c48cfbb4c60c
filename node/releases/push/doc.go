// Package push accepts game modules from studios. It receives the blobs, verifies the
// signature, checks the module in a child process, and records the release and the
// verdict in the registry.
//
// A release is recorded only if its module loads and was signed by an active key of
// the studio that owns the game. It becomes "checked" only if the whole check passes.
// A refused push leaves nothing stored; a failed check leaves the record and the
// report. Pushing an accepted module again returns the existing record. The gateway,
// not this package, decides who may push.
//
// The same module with another front end or other rules becomes a revision of its release,
// for which only the pay table is checked again. Its PAR sheet may differ from the checked
// one only in the rules.
//
// # Concurrency
//
// A [Service] is safe for concurrent use. It admits one module at a time and tells other
// pushes to retry later. With [Background], a push then only follows the check, which
// continues if the caller disconnects. Otherwise the push runs the check itself.
//
// # Durability
//
// All blobs are stored before the registry operation that refers to them is submitted.
//
// # Errors
//
// Every error states its effect. A problem that the studio can correct is not_applied,
// with a specific code. A busy or failing node returns not_applied_retryable. If the
// registry did not confirm the record, the effect is unknown, and pushing again
// reveals the outcome.
package push
