// Package faults defines the fault injection API. A node serves it over HTTP on its
// admin address and requires a token with [Role].
//
//	PUT    /faults/NAME   injects a fault, or renews an identical one
//	DELETE /faults/NAME   removes the fault
//	GET    /faults/       lists the active faults
//
// A fault expires if it is not renewed within [Lease]. Only binaries built with the
// faults tag serve this API. See package chaos/inject.
package faults

import "time"

// Path is the URL prefix of the API.
const Path = "/faults/"

// Role is the token role that the API requires. No token has it by default.
const Role = "chaos"

// Lease is how long a fault lasts without being renewed.
const Lease = 10 * time.Second

// Fault names. The comments list their parameters.
const (
	ClockJump    = "clock_jump"    // by: a duration, which may be negative
	ClockDrift   = "clock_drift"   // ppm: microseconds per second
	DiskSlow     = "disk_slow"     // by: the delay added to each fsync
	DiskHang     = "disk_hang"     // every fsync blocks
	DiskFull     = "disk_full"     // every write fails
	DiskShort    = "disk_short"    // left_mb: the free disk space that the node sees
	FsyncError   = "fsync_error"   // the bytes are written, but the fsync fails
	LoseUnsynced = "lose_unsynced" // the process exits and unsynced data is lost
	TornWrite    = "torn_write"    // the process exits partway through its next write
	Snapshot     = "snapshot"      // every shard takes a snapshot now
	MoveLeader   = "move_leader"   // the node transfers leadership of its shards
)

// Fault is the body of a PUT request and an element of the GET response.
type Fault struct {
	Name string            `json:"name,omitempty"`
	With map[string]string `json:"with,omitempty"`
	// LeftMS is the time until the fault expires. It is set only in GET responses.
	LeftMS int64 `json:"left_ms,omitempty"`
}
