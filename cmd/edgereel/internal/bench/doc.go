// Package bench implements four benchmarks: sandbox overhead (Wasm), complete rounds
// over the network (Spins), the delay that players see when a leader fails (Failover),
// and the cost of a backup and its restore (Backup).
//
// Wasm's ratios are more reliable than its absolute times. It alternates between
// workloads every few milliseconds and reports medians, so that a busy machine affects
// all of them equally. It measures the CPU time of the whole process, or wall-clock
// time if that is unavailable, and collects garbage before each batch.
//
// Spins and Failover run three node processes and play through the Go client. At the
// end they verify every response against the ledger, and fail if there is a mismatch.
//
// # Concurrency
//
// Run only one benchmark at a time in a process. It uses the calling goroutine, plus
// one for a simulation and one for each player.
package bench
