// Package dev runs a complete cluster on one machine. It starts three regional nodes
// as processes on loopback, creates a private CA and keys, and funds the wallets of
// three demo players.
//
// Each process is an ordinary node, started with the same command as in production,
// and the nodes never call back into this package. cluster.json exists only while the
// cluster is ready. A directory set in Options.Data keeps all balances between runs.
// The nodes are stopped when Run returns and, on Linux, also if this process is
// killed.
//
// # Directory layout
//
//	dev.json          cluster ID and ports
//	cluster.json      client configuration, while the cluster is ready
//	operator.json     the same, with a token that has only the operator role
//	ca/               the CA certificate and key
//	keys/             seed, token and directory keys
//	nodes/NAME/       node.yaml, certificate, data/, node.log
//
// # Concurrency
//
// The goroutine of Run owns the cluster's state. One goroutine per process waits for
// it to exit, and another polls the nodes. They report to the owner over channels.
package dev
