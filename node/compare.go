package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/consensus"
)

// methodCompare is the mesh call by which replicas prove that they hold the same.
const methodCompare = "compare"

// compare holds this node's replica of a shard to what the others hold.
func (n *Node) compare(r *replica) *consensus.CompareConfig {
	shard := r.shard.ID
	n.tel.Metrics.Differs(shard, false)
	n.tel.Metrics.StandsStill(shard, 0)
	return &consensus.CompareConfig{
		Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
			return n.rpc.Call(ctx, node, methodCompare, append(binary.BigEndian.AppendUint32(nil, shard), question...))
		},
		OnDiffers: func(d consensus.Difference) { n.differs(r, d) },
		OnDoubt:   func(d *consensus.Difference) { _ = n.copies.noteDifference(r, d, n.now()) }, // it is logged
		Undecided: r.atStart.Differs,
		OnStill: func(behind uint64) {
			n.tel.Metrics.StandsStill(shard, behind)
			if behind == 0 {
				n.log.Info("a replica moves again", "shard", shard)
				n.roster.setTrouble(shard, "")
				return
			}
			n.log.Error("a replica stands still while its leader commits", "shard", shard, "behind", behind)
			n.roster.setTrouble(shard, fmt.Sprintf("stands still although its leader commits, %d operations behind: look at this node's disk and log; if it lasts, restart the node", behind))
		},
	}
}

func (n *Node) serveCompare(body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errors.New("the question is cut off")
	}
	r := n.replicas[binary.BigEndian.Uint32(body)]
	if r == nil || r.group == nil {
		return nil, fmt.Errorf("no replica of shard %d", binary.BigEndian.Uint32(body))
	}
	return r.group.Compare(body[4:])
}

// differs takes a replica out that holds something else than the others: nothing is
// asked of it any more, and everybody can see why.
func (n *Node) differs(r *replica, d consensus.Difference) {
	shard, st := r.shard.ID, r.atStart
	err := n.copies.noteDifference(r, &d, n.now())
	var trouble string
	if d.Decided() {
		next := "Restart this node"
		if err == nil && n.opts.RenewAfter > 0 && st.Copy < maxCopy {
			next = fmt.Sprintf("After %s this node starts again by itself, as soon as no other shard needs its vote", n.opts.RenewAfter)
			defer n.wg.Go(func() { n.renewWhenSpare(n.opts.RenewAfter) })
		}
		trouble = fmt.Sprintf("stopped: from sequence %d of epoch %d on, or a little earlier, it differs from what %s hold. %s: it takes a fresh copy from them and keeps the files of this one, %s and %s",
			d.Seq, d.Epoch, strings.Join(d.Agree, " and "), next, n.store.JournalDir(st.kept(shard)), n.store.SnapshotDir(st.kept(shard)))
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
	n.log.Error("a replica differs", "shard", shard, "epoch", d.Epoch, "shard_seq", d.Seq, "own_hash", d.Own.String(),
		"majority_hash", d.Majority.String(), "agree", d.Agree, "what_to_do", trouble)
	n.tel.Metrics.Differs(shard, true)
	n.roster.setTrouble(shard, trouble)
	n.roster.takeOut(shard)
	n.router.Attach(shard, nil, nil)
	n.router.LeaderChanged(shard)
	n.roster.leads(shard, false)
	n.roster.tellKept()
}

// awaitVerdict waits for a difference that is not decided, and then for the voters' word on it.
func (n *Node) awaitVerdict(r *replica) {
	var d consensus.Difference
	select {
	case d = <-r.undecided:
	case <-n.ctx.Done():
		return
	}
	d, right, err := r.group.AwaitVerdict(n.ctx, d)
	if err != nil {
		return // the node ends
	}
	if !right {
		n.differs(r, d)
		return
	}
	_ = n.copies.noteDifference(r, nil, n.now()) // the next run would find it right again
	next := "Restart this node"
	if n.opts.RenewAfter > 0 {
		next = "This node starts again by itself, as soon as no other shard needs its vote"
		defer n.renewWhenSpare(0)
	}
	trouble := fmt.Sprintf("stopped, but right: %s agree at sequence %d of epoch %d. %s: the replica goes on with what it holds", strings.Join(d.Agree, " and "), d.Seq, d.Epoch, next)
	n.log.Warn("a stopped replica holds what the majority holds", "shard", r.shard.ID, "agree", d.Agree, "what_to_do", trouble)
	n.roster.setTrouble(r.shard.ID, trouble)
}
