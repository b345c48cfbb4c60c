// Package trio is a benchmark harness that runs three complete nodes in one process.
// It measures durable wallet operations and the cost of a shard with very many
// wallets.
//
// The nodes run as in production, with mutual TLS over QUIC on real sockets, real
// files with every fsync, gossip, the journal, the hash chain and metrics. Only the
// path from the player to the leader is omitted: operations are submitted to the
// leader by function call.
//
// Each run ends by checking that the balances reflect every acknowledged operation,
// that all accounts sum to zero and that all replicas have the same chain. If a check
// fails, the run returns an error instead of measurements.
//
// # Concurrency
//
// A Cluster is not safe for concurrent use, except for Group and the groups that it
// returns. A benchmark starts one goroutine per client and waits for all of them.
package trio
