package nodecmd

import "runtime"

// This file provides a memory ballast that makes garbage collection less frequent,
// requests huge pages for the heap, and limits it to the available memory.

// RoomBytes is the size of the ballast. Go collects whenever the heap has doubled. A
// node with few wallets has a live heap of only about 10 MB, so under load it would
// collect many times a second and spend a fifth of its CPU time doing so.
const RoomBytes = 96 << 20

// Room allocates the ballast and keeps it live until the returned function is called.
// The ballast is never written, so it uses no physical memory itself. It lets up to
// 2*RoomBytes of garbage accumulate between collections. That overhead is fixed,
// whereas a higher GOGC would cost gigabytes on a node with ten million wallets.
func Room() (release func()) {
	room := make([]byte, RoomBytes)
	useHugePages()
	return func() { runtime.KeepAlive(room) }
}
