//go:build mutants

package strictraft

var (
	// EarlyAcknowledgement acknowledges entries before they are durable.
	EarlyAcknowledgement bool
	// MixedCall lets a blocked request be extended with entries from the next leader.
	MixedCall bool
	// BesideLoop enables the library's heartbeat fast path, which races with the main
	// loop.
	BesideLoop bool
	// KeptLeader lets a candidate keep rejecting votes because of its former leader.
	KeptLeader bool
	// GhostTail lets raft look for entries that an installation removed.
	GhostTail bool
	// DeafPipeline keeps a pipeline open after the library has stopped reading its
	// responses.
	DeafPipeline bool
)
