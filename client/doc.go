// Package client is the Go SDK for players and operators. It finds the nearest healthy
// node, keeps standby connections open, fails over when a node dies, and retries each
// wallet operation with the same idempotency key until its outcome is known.
//
// A mutating call that returns nil was applied exactly once, however many attempts and
// nodes it took. A failed call returns an *[Error] whose effect states what is known
// about the operation. If the call's time budget runs out, the effect may be unknown,
// and the caller must keep the idempotency key to retry later.
//
// # The three effects
//
// A successful response means that this attempt or an earlier one was applied. A
// rejection with the effect not_applied or not_applied_retryable applies only to the
// attempt that received it. Anything else, such as a broken connection, a timeout or
// an error without a detail, has the effect unknown: the attempt may still be in
// flight and commit later.
//
// The client retries as follows, always with the same idempotency key:
//
//   - If there is no response within Config.AttemptTimeout, it sends a hedged request
//     to the next node, and the first result wins. A late rejection still rules out
//     its own attempt. The hedge starts immediately if the node's port is reported
//     unreachable. A call has at most one attempt open on each node, for up to 6 s,
//     or 15 s if it opens a wallet or launches a game.
//   - Each Player or Operator has a budget of two hedges. A hedge that helps is free.
//     Otherwise ten late calls, or two prompt ones, earn it back. If the budget is
//     spent, a hedge waits 2 to 3 s longer. A call may use what was left when it began.
//   - After unknown, it retries immediately on the next node if the connection broke,
//     or after a backoff if the node itself returned unknown.
//   - After not_applied_retryable, it retries after a backoff.
//   - After not_applied, the call fails if all earlier attempts were also rejected.
//   - If not_applied follows an attempt with an unknown outcome, the client keeps
//     retrying, because that attempt can still commit. It returns not_applied only if
//     the rejection covers all attempts (api.Final), as with a committed tombstone or
//     a closed session. A [Session] closes itself to make the rejection of a step
//     final.
//   - After already_decided, the step is too old for the idempotency window, so the
//     client looks it up. If the journal does not contain the step, its session closed
//     without it, and the result is a final not_applied.
//
// When the budget runs out, the effect is unknown if any attempt's outcome is unknown,
// and not_applied_retryable otherwise. Reads change nothing, so their effect is never
// unknown.
//
// # Play streams
//
// If a node supports it, player calls and operator payments use a long-lived framed
// QUIC stream that all callers of a client share. See package transport/play and
// Config.Stream. The retry rules are the same as for HTTP. If a stream breaks, an
// attempt's outcome is unknown unless none of it was sent. A draining node notifies its
// streams, and the client then switches to another node, even during a round.
//
// A handshake costs a node as much as twenty game steps, so a slow stream is replaced
// only after 5 s without any packet. The first stream to a node reuses the connection
// of the latency probe, and later probes reuse the stream's. An active player also keeps
// standby streams to two other regions, so that thousands of players can fail over at
// once. They close after 20 to 30 s of inactivity.
//
// A player's calls use HTTP only if the node has no stream for them, or responds over
// TCP while UDP stays silent. An operator's calls also use it while a dial is slow. A
// node that has no CPU time to spare refuses new players, whose calls keep trying and
// finally fail with the code overloaded.
//
// # Nearest node
//
// Nodes are ranked by the best round-trip time of three probes. Each client chooses at
// random among a region's nodes that are within 10 ms of each other, so they share the
// players. Otherwise a player moves to another node only if, in two consecutive
// rankings, its round-trip time is below two thirds of the current one and at least 10
// ms shorter. During an open round, only a failure moves a player. Responses name the
// shard's leader, and later calls go directly to the leader if it is less than 10 ms
// farther than the nearest node, which would have to forward them anyway.
//
// A silent node is avoided until it responds to a probe. That shows that the node is
// running, but not that it can commit anything. The client therefore also avoids a
// node as soon as another node has had to complete one of its calls, whether it did not
// respond, rejected the call or was repeatedly late.
// After a backoff that starts at 2 s and doubles up to a minute, one trial call goes
// to the node. Other calls return only if that call succeeds. If a call fails on every
// node, the shard is at fault and no node is penalized.
//
// A node that is cut off from a wallet's area names that area's voters. The call goes
// straight to them, and no node is penalized. For 30 s, the same Player or Operator starts
// its calls about that wallet there. In a cluster of more than three regions, a hedge
// goes to the shard's last known leader first, with the same result if that succeeds.
// If Config.Nodes has other names than the cluster uses, the first such call tries the
// nodes in turn, and later ones are sent on to the node that served it.
//
// A minute after the last call, the client stops probing and its connections time out.
// The next call reconnects.
//
// # Concurrency
//
// Client and its handles, such as Operator, Reports and Player, are safe for concurrent use,
// including Renew. Their calls run in parallel, and each has its own effect. A Session is not,
// because it numbers its steps. Close stops all of the client's goroutines.
//
// # Errors
//
// Every failed call of a Player, Operator, Session or NodeCaller returns an *[Error].
package client
