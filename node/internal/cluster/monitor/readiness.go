package monitor

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/cluster/replica"
)

// Ready returns nil if a replica can serve: it has not diverged, knows a leader and has
// applied most of its log.
func Ready(r *replica.Replica, roster Roster) error {
	if roster.IsStopped(r.Shard) {
		return errors.New(roster.Trouble(r.Shard))
	}
	return checkReplica(r.Group.Status())
}

// checkReplica returns the reason why a replica is not ready, or nil. A replica with
// many log entries left to apply is not ready, and does not vote while it replays
// them. The backlog is measured against the last log index, because the commit index
// is unknown after a restart.
func checkReplica(st consensus.Status) error {
	switch {
	case st.Leader == "":
		return errors.New("no leader is known")
	case st.Head.Epoch == 0:
		return errors.New("the shard is not initialized yet")
	case st.LastIndex > st.AppliedIndex+maxReadyLag:
		return fmt.Errorf("%d entries behind", st.LastIndex-st.AppliedIndex)
	}
	return nil
}

// maxReadyLag is how many entries a ready replica may be behind.
const maxReadyLag = 1000
