// Package raftnet carries the RPCs of hashicorp/raft over streams.
//
// It replaces the library's NetworkTransport for two reasons. First, decoded entries
// alias the frame in which they arrived, so an entry is copied once on each side
// instead of four times. Second, the server reads ahead: while one AppendEntries waits
// for the follower's disk, the following ones are already delivered, so pipelined
// requests can share an fsync.
//
// The requests on a stream reach the consumer in order, and the responses return in
// the same order. Any failure closes the stream, so a response is never duplicated or
// matched to the wrong request. The package inspects requests only to recognize
// heartbeats.
//
// # Wire format, version 1
//
// A stream begins with the byte 0xE7 and the version. Each frame consists of the
// length of the rest (uint32, big-endian), the kind (1 byte) and the body. Requests
// flow in one direction and responses in the other. Integers in bodies are uvarints,
// and byte strings are length-prefixed. An InstallSnapshot request is followed by the
// raw snapshot, whose size is in the request.
//
// The streams of [Heartbeats] use the same framing. Each request frame holds a batch of
// heartbeats, and its response frame holds their responses in the same order.
//
// # Concurrency
//
// A Transport is safe for concurrent use. Close closes every stream and waits for all
// goroutines.
package raftnet
