// Package play is the fast path of players and operators: one long-lived QUIC
// stream that carries the unary API's messages as frames, many requests at
// once, answered in any order. Browsers send the same frames over WebTransport.
//
// It promises that an answer belongs to the request it names, that a request
// whose bytes were never handed to the network is reported as not sent, and
// that a node can stop without refusing one: after a goaway the client sends no
// more, and everything sent is answered. It does not retry, and what a body
// means is for the two sides above it: the [Handler] of a node, the caller of a
// [Client].
//
// # Bounds
//
// A node bounds the size of a frame, the requests in flight of a stream and of
// all streams, the streams of a connection, the connections of an address and
// in all, the time until the hello, the time without a request, what waits for
// a slow reader, and how long that may be slow. What is over a bound is refused
// or closed at once, never queued.
//
// # Tokens
//
// A stream names tokens once, the first in its hello, and requests name them by
// number: many players of one back end share a stream, and a token is verified
// once and not per request. Whether it has expired is judged at every request
// by the node. A number can be bound again, to renew a token.
//
// # Concurrency
//
// [Server] and [Client] are safe for concurrent use. Their Close ends every
// goroutine they started. Nothing blocks while holding a mutex.
package play
