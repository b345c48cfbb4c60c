// Package play is the fast path for players and operators. It carries the messages of
// the unary API as frames on one long-lived QUIC stream. Many requests can be in
// flight, and responses arrive in any order. Browsers send the same frames over
// WebTransport.
//
// Each response is matched to its request by ID. A request that was never written to
// the network is reported as not sent. A node can shut down without rejecting a
// request: after a goaway frame the client sends no more, and the node responds to all
// that were sent. The package does not retry. Bodies are opaque to it, and only the
// node's [Handler] and the caller of a [Client] interpret them.
//
// # Limits
//
// A node limits the frame size, the requests in flight per stream and in total, the
// streams per connection, and the connections per address and in total. It also limits
// the time until the hello frame, the idle time, the data buffered for a slow reader,
// and how long a write may block. Anything over a limit is rejected or closed
// immediately instead of being queued.
//
// # Tokens
//
// A client sends each token once, the first one in its hello frame, and requests refer
// to tokens by number. Many players of one backend can thus share a stream, and a
// token is verified only once. The node still checks its expiry on every request. To
// renew a token, the client can rebind its number.
//
// # Concurrency
//
// [Server] and [Client] are safe for concurrent use. Close stops every goroutine that
// they started. Nothing blocks while holding a mutex.
package play
