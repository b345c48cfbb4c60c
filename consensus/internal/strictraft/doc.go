// Package strictraft holds hashicorp/raft v1.8.0 to the rules of Raft.
//
// Transport lies between the library and the transport to the other replicas, Log and
// Votes between it and its stores. Each file that mends the library opens with the fault,
// and may go once its test passes without it.
//
// The package adds two rules of its own. Replies wait until the log is on disk (held.go).
// A replica may not vote or acknowledge if another one remembers a later start, term or
// log entry of it than its data folder has (guard.go, hear.go, progress.go).
package strictraft
