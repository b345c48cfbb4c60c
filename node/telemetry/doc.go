// Package telemetry provides a node's JSON logs, Prometheus metrics, traces and health
// probes.
//
// Every request gets a trace ID for the logs, even if traces are not exported. The
// package has no global state, so several nodes can share a process. Tracing never
// delays a request: a trace that cannot be sent is dropped. Nothing is redacted, so
// callers must never pass in a seed, a token or a player ID.
//
// # Concurrency
//
// Everything is safe for concurrent use. Close flushes traces and waits.
package telemetry
