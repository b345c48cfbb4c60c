package node

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/transport"
)

// methodCompare is the mesh call by which replicas prove that they hold the same.
const methodCompare = "compare"

// comparer acts on what the comparison of this node's replicas with the others finds.
type comparer struct {
	rpc     *transport.RPC
	copies  copies
	roster  *roster
	router  *router.Router
	metrics *telemetry.Metrics
	now     func() time.Time
	log     *slog.Logger
	wg      *sync.WaitGroup
	// renew waits and then has the node start again. It is not used where renewAfter is 0.
	renew      func(after time.Duration)
	renewAfter time.Duration
}

// config has a replica's group compare itself with the others.
func (c *comparer) config(r *replica) *consensus.CompareConfig {
	shard := r.shard.ID
	c.metrics.Differs(shard, false)
	c.metrics.StandsStill(shard, 0)
	return &consensus.CompareConfig{
		Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
			return c.rpc.Call(ctx, node, methodCompare, append(binary.BigEndian.AppendUint32(nil, shard), question...))
		},
		OnDiffers: func(d consensus.Difference) { c.differs(r, d) },
		OnDoubt:   func(d *consensus.Difference) { _ = c.copies.noteDifference(r, d, c.now()) }, // it is logged
		Undecided: r.atStart.Differs,
		OnStill: func(behind uint64) {
			c.metrics.StandsStill(shard, behind)
			if behind == 0 {
				c.log.Info("a replica moves again", "shard", shard)
				c.roster.setTrouble(shard, "")
				return
			}
			c.log.Error("a replica stands still while its leader commits", "shard", shard, "behind", behind)
			c.roster.setTrouble(shard, fmt.Sprintf("stands still although its leader commits, %d operations behind: look at this node's disk and log; if it lasts, restart the node", behind))
		},
	}
}

func serveCompare(replicas map[uint32]*replica, body []byte) ([]byte, error) {
	r, question, err := askedReplica(replicas, body)
	if err != nil {
		return nil, err
	}
	return r.group.Compare(question)
}

// differs takes a replica out that holds something else than the others: nothing is
// asked of it any more, and everybody can see why.
func (c *comparer) differs(r *replica, d consensus.Difference) {
	shard, st := r.shard.ID, r.atStart
	err := c.copies.noteDifference(r, &d, c.now())
	var trouble string
	if d.Decided() {
		next := "Restart this node"
		if err == nil && c.renewAfter > 0 && st.Copy < maxCopy {
			next = fmt.Sprintf("After %s this node starts again by itself, as soon as no other shard needs its vote", c.renewAfter)
			defer c.wg.Go(func() { c.renew(c.renewAfter) })
		}
		trouble = fmt.Sprintf("stopped: from sequence %d of epoch %d on, or a little earlier, it differs from what %s hold. %s: it takes a fresh copy from them and keeps the files of this one, %s and %s",
			d.Seq, d.Epoch, strings.Join(d.Agree, " and "), next, c.copies.store.JournalDir(st.kept(shard)), c.copies.store.SnapshotDir(st.kept(shard)))
	} else {
		role := "This replica followed when that was found"
		if d.Led {
			role = "This replica led when that was found: unless it had only just been elected, players were told what it holds"
		}
		trouble = fmt.Sprintf("stopped: the replicas differ at sequence %d of epoch %d and no majority of the voters agrees, so that none may go on. %s. Start all voters of the shard: they compare again. "+
			"If it stays stopped, stop the one node whose copy is right, run `edgereel cluster keep-copy --config FILE --shard %d` there, and start it. "+
			"That needs voters that have not stopped to make a majority with it; without them run `edgereel cluster recover` there", d.Seq, d.Epoch, role, shard)
		defer func() { r.undecided <- d }()
	}
	c.log.Error("a replica differs", "shard", shard, "epoch", d.Epoch, "shard_seq", d.Seq, "own_hash", d.Own.String(),
		"majority_hash", d.Majority.String(), "agree", d.Agree, "what_to_do", trouble)
	c.metrics.Differs(shard, true)
	c.roster.setTrouble(shard, trouble)
	c.roster.takeOut(shard)
	c.router.Attach(shard, nil, nil)
	c.router.LeaderChanged(shard)
	c.roster.leads(shard, false)
	c.roster.tellKept()
}

// awaitVerdict waits for a difference that is not decided, and then for the voters' word on it.
func (c *comparer) awaitVerdict(ctx context.Context, r *replica) {
	var d consensus.Difference
	select {
	case d = <-r.undecided:
	case <-ctx.Done():
		return
	}
	d, right, err := r.group.AwaitVerdict(ctx, d)
	if err != nil {
		return // the node ends
	}
	if !right {
		c.differs(r, d)
		return
	}
	_ = c.copies.noteDifference(r, nil, c.now()) // the next run would find it right again
	next := "Restart this node"
	if c.renewAfter > 0 {
		next = "This node starts again by itself, as soon as no other shard needs its vote"
		defer c.renew(0)
	}
	trouble := fmt.Sprintf("stopped, but right: %s agree at sequence %d of epoch %d. %s: the replica goes on with what it holds", strings.Join(d.Agree, " and "), d.Seq, d.Epoch, next)
	c.log.Warn("a stopped replica holds what the majority holds", "shard", r.shard.ID, "agree", d.Agree, "what_to_do", trouble)
	c.roster.setTrouble(r.shard.ID, trouble)
}
