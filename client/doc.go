// Package client is the Go SDK of players and operators: it finds the nearest
// healthy node, keeps a standby warm, moves on when a node dies, and repeats a
// money call under the same key until the key has answered.
//
// What it promises: a mutating call that returns nil was applied exactly once,
// however many attempts and nodes it took. A call that returns an *[Error] says
// what is known of the money, and never more than is known. It does not promise
// an answer: when the budget of a call ends first, the effect is unknown and
// the caller keeps the key.
//
// # The three effects
//
// Every attempt ends in one of four ways. An answer: the call is applied, now
// or by an earlier attempt. A refusal with effect not_applied or
// not_applied_retryable: it speaks for this attempt. Anything else - a broken
// connection, a timeout, an error without a detail - is unknown: the attempt
// may still be on its way and commit later. The call then follows these rules:
//
//   - silent for Config.AttemptTimeout: the next node is asked with the same key
//     while the first one may still answer; whoever does first decides, and a late
//     refusal still speaks for its own attempt. The wait ends at once where a
//     packet finds that the node's process has ended;
//   - unknown: repeat with the same key, at once on the next node when the
//     connection broke, after a pause when the node answered "unknown" itself;
//   - not_applied_retryable: repeat with the same key after a pause;
//   - not_applied, and every earlier attempt was refused too: final, for each
//     attempt has spoken for itself;
//   - not_applied, but an earlier attempt is unknown: not final, because that
//     attempt can still commit. The call goes on asking until the key answers.
//     It ends as not_applied where the refusal holds for the late copy as well
//     (api.Final): a committed tombstone, a session that takes no more steps;
//     A Session makes every refusal of a step final by closing itself;
//   - already_decided: the step left the retained window; it is looked up. Where the
//     journal lacks it, its session closed without it: not_applied, and final.
//
// When the budget ends, the effect is unknown if any attempt was, otherwise
// not_applied_retryable. Reads change nothing, so theirs is never unknown.
//
// # Play streams
//
// Where a node offers one, the calls of players and the cash calls of operators
// go over a long-lived framed QUIC stream that all callers of a client share
// (package transport/play); Config.Stream says so. Nothing of the rules above
// depends on the way: an attempt on a stream that breaks is unknown, unless none
// of it was handed to the network, and the same key is repeated at the next
// node. Where none can be had, and while nothing at all is heard on it, HTTP
// carries the calls. A node that drains tells its streams; the client then asks
// another one without asking it first, also during a round, as after a failure.
//
// A handshake costs a node as much as twenty steps of a game. So the first stream to a
// node takes the connection of the probe that measured it, and a player who plays has a
// second stream, to the standby: thousands who lose their node at the same moment
// need no handshake at the next one. Who stops playing lets it go after 20 to 30 s.
//
// # Nearest node
//
// Nodes are ranked by the round trip of a QUIC handshake, the best of three, or of one
// over TCP where UDP does not get through. A player stays where it is until another node
// is below two thirds of the present round trip and at least 10 ms better, twice in a
// row, and never moves during an open round; only failure moves it at once. Answers say which node
// decided: the player's next calls go straight to that one where it is less than
// 10 ms farther than the nearest, since every other node would have to ask it.
//
// A handshake says that a process is there, not that it can decide anything. So a node
// is left as soon as another one had to answer a call for it, whether it was silent,
// refused or kept answering late; after 2 s, then twice as long each time up to a
// minute, one call tries it again, and only its answer brings the others back. Where
// every node fails a call, the trouble is the shard's and no node is left.
//
// A minute after the last call the client leaves the nodes alone, and its connections
// end by themselves; the next call dials anew.
//
// # Concurrency
//
// Client is safe for concurrent use. Player, Operator, Session belong to one
// goroutine each, because a player does one thing at a time: two copies of one
// step in flight would be decided once anyway. Close ends every goroutine.
//
// # Errors
//
// Every failed call of a Player, Operator, Session or Node returns an *[Error].
package client
