//go:build !mutants

package strictraft

// Deliberate bugs for mutation testing. They are variables only in builds with the tag
// mutants.
const (
	EarlyAcknowledgement = false
	MixedCall            = false
	BesideLoop           = false
	KeptLeader           = false
	GhostTail            = false
	UnknownVoter         = false
	EarlyDemotion        = false
	DeafPipeline         = false
)
