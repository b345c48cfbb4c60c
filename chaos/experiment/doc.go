// Package experiment runs a scenario on a cluster of real processes and computes a
// verdict that can be recomputed from the run's files.
//
// No fault is injected before the steady state holds. Every fault is healed when its
// duration has passed, or when the run ends or is aborted. [Run] computes its verdict
// by calling [Verify] on the files. An operation without a definite response counts as
// unknown, never as failed. A run plays only on wallets that it opened and funded
// itself.
//
// # Files of a run
//
// The verdict is computed from scenario.yaml, environment.json, history.jsonl (package
// history), timeline.json and ledger/NODE.json with its parts (verify.Copy). It is
// written to result.json and junit.xml. logs/NODE.log is kept only for debugging.
//
// # Concurrency
//
// Run starts one goroutine per fault and one for the load, and waits for all of them.
package experiment
