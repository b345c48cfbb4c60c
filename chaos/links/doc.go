// Package links is a UDP proxy between the nodes of a local cluster. It can delay,
// drop, duplicate, reorder, corrupt and rate-limit packets in each direction. It needs
// no root privileges and works with the ordinary node binary.
//
// Each node has a front: a proxy address that is advertised instead of the node's real
// address. The proxy identifies the sender of a packet by its source address and
// treats unknown sources as players. It forwards the packet from a socket dedicated to
// that sender and node, so that responses return through the proxy.
//
// While a node is down, Shut closes its front, so that the kernel rejects packets as
// it would for the node's own closed port.
//
// A rule applies to every packet that arrives after Set returns. Packets that are not
// delayed stay in order, and packets are modified only if a rule says so. Close
// releases all sockets and goroutines.
//
// # Concurrency
//
// A Links is safe for concurrent use. Each socket has a reader goroutine, and one more
// goroutine sends the delayed packets.
package links
