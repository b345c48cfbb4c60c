package repair

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/replica"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/node/telemetry"
)

// MethodCompare is the mesh call by which replicas prove that they hold the same.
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
	// Restart schedules a restart of the node and does not block. A diverged replica stays
	// stopped for at least RestartAfter. If that is 0, Restart is never called.
	Restart      func(after time.Duration)
	RestartAfter time.Duration
	Metrics      *telemetry.Metrics
	Log          *slog.Logger

	// undecided passes a divergence without a majority to AwaitVerdict. A replica reports
	// at most one before it is reopened.
	undecided chan consensus.Difference
}

// Init has a replica's group compare itself with the others.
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
		OnDoubt:   func(d *consensus.Difference) { _ = c.Manager.RecordDifference(r, d) }, // it is logged
		Undecided: r.AtStart.Differs,
		OnStill: func(behind uint64) {
			c.Metrics.StandsStill(shard, behind)
			if behind == 0 {
				c.Log.Info("a replica moves again", "shard", shard)
				c.SetTrouble(shard, "")
				return
			}
			c.Log.Error("a replica stands still while its leader commits", "shard", shard, "behind", behind)
			c.SetTrouble(shard, fmt.Sprintf("stands still although its leader commits, %d operations behind: look at this node's disk and log; if it lasts, restart the node", behind))
		},
	}
}

// ServeCompare handles MethodCompare.
func ServeCompare(replicas replica.Set, body []byte) ([]byte, error) {
	r, question, err := replicas.Route(body)
	if err != nil {
		return nil, err
	}
	return r.Group.Compare(question)
}

// Diverged takes a replica out that holds something else than the others: nothing is
// asked of it any more, and everybody can see why.
func (c *Comparer) Diverged(d consensus.Difference) {
	r := c.Replica
	shard, st := r.Shard, r.AtStart
	err := c.Manager.RecordDifference(r, &d)
	var trouble string
	if d.Decided() {
		next := "Restart this node"
		if err == nil && c.RestartAfter > 0 && st.Copy < replica.MaxCopy {
			next = fmt.Sprintf("After %s this node starts again by itself, as soon as no other shard needs its vote", c.RestartAfter)
			defer c.Restart(c.RestartAfter)
		}
		trouble = fmt.Sprintf("stopped: from sequence %d of epoch %d on, or a little earlier, it differs from what %s hold. %s: it takes a fresh copy from them and keeps the files of this one, %s and %s",
			d.Seq, d.Epoch, strings.Join(d.Agree, " and "), next, c.Manager.Store.JournalDir(st.StoreID(shard)), c.Manager.Store.SnapshotDir(st.StoreID(shard)))
	} else {
		role := "This replica followed when that was found"
		if d.Led {
			role = "This replica led when that was found: unless it had only just been elected, players were told what it holds"
		}
		trouble = fmt.Sprintf("stopped: the replicas differ at sequence %d of epoch %d and no majority of the voters agrees, so that none may go on. %s. Start all voters of the shard: they compare again. "+
			"If it stays stopped, stop the one node whose copy is right, run `edgereel cluster keep-copy --config FILE --shard %d` there, and start it. "+
			"That needs voters that have not stopped to make a majority with it; without them run `edgereel cluster recover` there", d.Seq, d.Epoch, role, shard)
		defer func() { c.undecided <- d }()
	}
	c.Log.Error("a replica differs", "shard", shard, "epoch", d.Epoch, "shard_seq", d.Seq, "own_hash", d.Own.String(),
		"majority_hash", d.Majority.String(), "agree", d.Agree, "what_to_do", trouble)
	c.Metrics.Differs(shard, true)
	c.SetTrouble(shard, trouble)
	c.StopServing(shard)
}

// AwaitVerdict waits for a difference that is not decided, and then for the voters' word on it.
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
		return // the node ends
	}
	if !right {
		c.Diverged(d)
		return
	}
	_ = c.Manager.RecordDifference(r, nil) // the next run would find it right again
	next := "Restart this node"
	if c.RestartAfter > 0 {
		next = "This node starts again by itself, as soon as no other shard needs its vote"
		defer c.Restart(0)
	}
	trouble := fmt.Sprintf("stopped, but right: %s agree at sequence %d of epoch %d. %s: the replica goes on with what it holds", strings.Join(d.Agree, " and "), d.Seq, d.Epoch, next)
	c.Log.Warn("a stopped replica holds what the majority holds", "shard", r.Shard, "agree", d.Agree, "what_to_do", trouble)
	c.SetTrouble(r.Shard, trouble)
}
