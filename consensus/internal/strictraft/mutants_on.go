//go:build mutants

package strictraft

var (
	// EarlyAcknowledgement acknowledges entries before they are durable.
	EarlyAcknowledgement bool
	// MixedCall lets a deposed leader send a request that mixes its own entries with
	// those of the next leader.
	MixedCall bool
	// BesideLoop enables the library's heartbeat fast path, which races with the main
	// loop.
	BesideLoop bool
	// KeptLeader lets a candidate keep rejecting votes because of its former leader.
	KeptLeader bool
	// GhostTail lets Raft look for entries that were deleted when a snapshot was
	// installed.
	GhostTail bool
	// DeafPipeline keeps a pipeline open after the library has stopped reading its
	// responses.
	DeafPipeline bool
	// UnknownVoter lets a voter reject a candidate whose promotion it has missed.
	UnknownVoter bool
	// EarlyDemotion sends a voter its demotion before that is committed.
	EarlyDemotion bool
)
