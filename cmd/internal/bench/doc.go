// Package bench implements the benchmarks of `edgereel bench` that run game modules or
// node processes. Package benchsuite repeats the main ones and compares their results.
//
// Wasm's ratios are more reliable than its absolute times. It alternates between
// workloads every few milliseconds and reports medians, so that a busy machine affects
// all of them equally. It measures the CPU time of the whole process, or wall-clock
// time if that is unavailable, and collects garbage before each batch.
//
// Spins, Seamless and Failover run three node processes and play through the Go client.
// At the end they verify every response against the ledger, and fail if there is a mismatch.
//
// # Concurrency
//
// Run only one benchmark at a time in a process. It uses the calling goroutine, plus
// one for a simulation and one for each player.
package bench
