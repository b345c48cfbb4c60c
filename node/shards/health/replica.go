// Package health defines a healthy replica, and the losses that a Raft group survives.
//
// Each voter reports the state of its replicas to the others. A group's leader turns those reports
// into a verdict, which the status, the metrics and the commands repeat. A voter about which
// nothing is known is unhealthy.
package health

import "fmt"

// maxBacklogEntries is how much of its log a healthy replica may have left to apply.
const maxBacklogEntries = 1000

// Replica is what a node reports about its replica of a Raft group.
type Replica struct {
	// Leader is empty unless the replica takes part in the group and hears from a leader.
	Leader string `json:"leader"`
	// Trouble is a fault that the node itself has found.
	Trouble      string `json:"trouble,omitempty"`
	LastIndex    uint64 `json:"last"`
	AppliedIndex uint64 `json:"applied"`
	// DueIndex is the replica's commit index of a few seconds ago.
	DueIndex uint64 `json:"due"`
}

// Stalled begins the Trouble of a replica that applies nothing. It is a symptom, whose cause can be
// the network, the node or a snapshot that is still arriving. Every release uses these words.
const Stalled = "stalled while its leader commits"

// Lags reports whether a replica is too far behind. dueIndex is the leader's DueIndex.
func (r Replica) Lags(dueIndex uint64) bool {
	return r.AppliedIndex < dueIndex || r.AppliedIndex+maxBacklogEntries < r.LastIndex
}

// Problem returns why a replica is unhealthy, or "". dueIndex is the leader's DueIndex.
func (r Replica) Problem(dueIndex uint64) string {
	switch {
	case r.Trouble != "":
		return r.Trouble
	case r.Leader == "":
		return "no leader is known"
	case r.Lags(dueIndex):
		return fmt.Sprintf("%d entries behind", max(dueIndex, r.LastIndex)-r.AppliedIndex)
	}
	return ""
}
