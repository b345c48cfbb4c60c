package repair

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/shards/health"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
)

// MethodCompare is the mesh call with which replicas compare their ledger hashes.
const MethodCompare = "compare"

// Comparer handles the results of comparing one replica with those of the other voters
// (PROTOCOL 31).
type Comparer struct {
	Replica *replica.Replica
	Manager *replica.Manager
	Mesh    meshcall.Mesh
	// SetTrouble sets the shard's problem description in the cluster status.
	SetTrouble func(shard uint32, text string)
	// StopServing stops the routing of calls to this node's replica of the shard.
	StopServing func(shard uint32)
	// Restart schedules a restart of the node and does not block. RestartAfter is the
	// minimum delay before the restart that replaces a diverged replica. If
	// RestartAfter is 0, Restart is never called.
	Restart      func(after time.Duration)
	RestartAfter time.Duration
	Metrics      *telemetry.Metrics
	Log          *slog.Logger

	// undecided passes a divergence to AwaitVerdict if no majority of the voters
	// agrees on the correct state yet. A replica reports at most one such divergence
	// before it is reopened.
	undecided chan consensus.Difference
}

// Init prepares the comparer and returns the configuration for the replica's Raft
// group. It must be called once, before the other methods.
func (c *Comparer) Init() *consensus.CompareConfig {
	c.undecided = make(chan consensus.Difference, 1)
	r, shard := c.Replica, c.Replica.Shard
	c.Metrics.Differs(shard, false)
	c.Metrics.StandsStill(shard, 0)
	return &consensus.CompareConfig{
		Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
			return c.Mesh.Call(ctx, node, MethodCompare, append(binary.BigEndian.AppendUint32(nil, shard), question...))
		},
		OnDiffers: c.Diverged,
		OnDoubt:   func(d *consensus.Difference) { _ = c.Manager.RecordDifference(r, d) }, // RecordDifference logs its error
		Undecided: r.AtStart.Differs,
		OnStill: func(behind uint64) {
			c.Metrics.StandsStill(shard, behind)
			if behind == 0 {
				c.Log.Info("a stalled replica is making progress again", "shard", shard)
				c.SetTrouble(shard, "")
				return
			}
			c.Log.Error("a replica is stalled while its leader commits", "shard", shard, "behind", behind)
			c.SetTrouble(shard, fmt.Sprintf("%s, %d operations behind: `edgereel doctor` shows whether it is catching up", health.Stalled, behind))
		},
	}
}

// ServeCompare handles MethodCompare.
func ServeCompare(replicas *replica.Set, body []byte) ([]byte, error) {
	r, question, err := replicas.Route(body)
	if err != nil {
		return nil, err
	}
	return r.Group.Compare(question)
}

// Diverged records a divergence, takes the replica out of service, and reports the
// cause in the log, the metrics and the cluster status. If a majority disagrees with
// the replica, Diverged also schedules the restart that replaces it.
func (c *Comparer) Diverged(d consensus.Difference) {
	r := c.Replica
	shard, st := r.Shard, r.AtStart
	err := c.Manager.RecordDifference(r, &d)
	var trouble string
	if d.Decided() {
		next := "Restart this node"
		if err == nil && c.RestartAfter > 0 && st.Copy < replica.MaxCopy {
			next = fmt.Sprintf("After %s this node restarts automatically, as soon as no other shard needs its vote", c.RestartAfter)
			defer c.Restart(c.RestartAfter)
		}
		trouble = fmt.Sprintf("stopped: at or shortly before sequence %d of epoch %d, it diverged from %s. %s. It then replaces the replica with their data and keeps the old files in %s and %s",
			d.Seq, d.Epoch, strings.Join(d.Agree, " and "), next, c.Manager.Store.JournalDir(st.StoreID(shard)), c.Manager.Store.SnapshotDir(st.StoreID(shard)))
	} else {
		role := "This replica was a follower at the time"
		if d.Led {
			role = "This replica was the leader at the time, so players received its results unless it had just been elected"
		}
		trouble = fmt.Sprintf("stopped: the replicas diverged at sequence %d of epoch %d and no majority of the voters agrees, so none may continue. %s. Start all voters of the shard, so that they compare again. "+
			"If the shard stays stopped, stop the one node whose replica is correct, run `edgereel cluster keep-copy --config FILE --shard %d` there, and start it. "+
			"That node must form a quorum with voters whose replicas have not stopped; otherwise run `edgereel cluster recover` there", d.Seq, d.Epoch, role, shard)
		defer func() { c.undecided <- d }()
	}
	c.Log.Error("a replica has diverged", "shard", shard, "epoch", d.Epoch, "shard_seq", d.Seq, "own_hash", d.Own.String(),
		"majority_hash", d.Majority.String(), "agree", d.Agree, "what_to_do", trouble)
	c.Metrics.Differs(shard, true)
	c.SetTrouble(shard, trouble)
	c.StopServing(shard)
}

// AwaitVerdict handles a divergence in which it is not yet known which replica is
// correct. It blocks until such a divergence occurs, and then until a majority of the
// voters agrees on one state. If this replica has that state, it resumes when the node
// restarts; otherwise it is replaced. AwaitVerdict returns early if ctx is done.
func (c *Comparer) AwaitVerdict(ctx context.Context) {
	r := c.Replica
	var d consensus.Difference
	select {
	case d = <-c.undecided:
	case <-ctx.Done():
		return
	}
	d, right, err := r.Group.AwaitVerdict(ctx, d)
	if err != nil {
		return // the node is shutting down
	}
	if !right {
		c.Diverged(d)
		return
	}
	_ = c.Manager.RecordDifference(r, nil) // if this fails, the next start reaches the same verdict
	next := "Restart this node"
	if c.RestartAfter > 0 {
		next = "This node restarts automatically, as soon as no other shard needs its vote"
		defer c.Restart(0)
	}
	trouble := fmt.Sprintf("stopped, but correct: %s agree at sequence %d of epoch %d. %s. The replica then continues with its data", strings.Join(d.Agree, " and "), d.Seq, d.Epoch, next)
	c.Log.Warn("a stopped replica agrees with the majority", "shard", r.Shard, "agree", d.Agree, "what_to_do", trouble)
	c.SetTrouble(r.Shard, trouble)
}
