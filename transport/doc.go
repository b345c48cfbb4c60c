// Package transport carries a node's network traffic over QUIC. Protocols are selected
// by ALPN. The mesh, which is the set of connections between nodes, uses mutual TLS
// 1.3. The package guarantees that:
//   - a mesh peer's certificate chain, cluster, role and, on request, node name have
//     been verified;
//   - a connection is returned only after the peer has accepted it;
//   - a failed call reports whether its request was definitely not sent.
//
// The package does not interpret payloads or retry calls. A call that fails after its
// first byte was written may have been executed. No quic-go type is exported, because
// that library's API changes often.
//
// # Layers
//
// An [Authority] is the CA that issues identities, and [Credentials] holds the
// identity of one process. An [Endpoint] owns one UDP socket. A [Mesh] keeps one
// connection per peer and protocol. Raft ([Mesh.RaftLayer]), gossip ([NewGossip]) and
// calls ([NewRPC]) run on top of these. [ServePublic] serves players over HTTP/3 and
// HTTP/2, and [HTTPClient] is the matching client. Package simnet replaces the socket
// in simulations.
//
// # Concurrency
//
// All exported types are safe for concurrent use. Every Close is idempotent and waits
// for the goroutines that its type started. Nothing blocks while holding a mutex, so
// everything can run inside a testing/synctest bubble.
//
// # Errors
//
// The side that rejects an identity gets an [*IdentityError], and the other side sees
// a TLS alert. [*CallError] and [*HTTPError] report whether the request may have been
// sent.
package transport
