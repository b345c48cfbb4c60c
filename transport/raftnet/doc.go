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
// matched to the wrong request.
//
// # Wire format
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
// Version 2 adds two things, which are used only if the stream layer has lanes.
// If a stream's version byte is 2, its requests are one DEFLATE stream, flushed after
// each request, and the entries' secrets are masked (mask.go). And a snapshot can be sent as an
// offer, numbered pieces on any streams, and an end with its digest (snapshot_wire.go).
//
// # Concurrency
//
// A Transport is safe for concurrent use. Close closes every stream and waits for all
// goroutines.
package raftnet
