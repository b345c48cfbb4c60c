// Package strictraft works around safety and liveness bugs in hashicorp/raft v1.8.0,
// which the comments call "the library".
//
// Transport wraps the library's network transport, and Log and Votes wrap its stores.
// Each workaround has its own file, which starts by describing the bug and can be
// deleted once its test passes without it. "Upstream n" refers to issue n of
// hashicorp/raft.
//
// The package also adds three rules. Responses wait until the log is durable
// (async_log.go). A replica may not vote or acknowledge entries if a peer has seen a
// later start, term or log entry from it than its data directory contains (guard.go,
// guard_poll.go, progress.go). A joining replica does not act as an earlier member of
// the same name (log_floor.go).
package strictraft
