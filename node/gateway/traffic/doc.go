// Package traffic decides which connections and calls a node admits. A [Limiter] applies the
// rate limits and timed blocks, [Connections] caps connections, and a [Gate] sheds the calls
// to one shard under overload.
//
// All state is local to the node and bounded, whichever addresses and names callers use.
// The exported types are safe for concurrent use and start no goroutines.
package traffic
