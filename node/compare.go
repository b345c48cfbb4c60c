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
func (n *Node) compare(shard uint32, st copyState) *consensus.CompareConfig {
	n.tel.Metrics.Differs(shard, false)
	n.tel.Metrics.StandsStill(shard, 0)
	return &consensus.CompareConfig{
		Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
			return n.rpc.Call(ctx, node, methodCompare, append(binary.BigEndian.AppendUint32(nil, shard), question...))
		},
		OnDiffers: func(d consensus.Difference) { n.differs(shard, st, d) },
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
func (n *Node) differs(shard uint32, st copyState, d consensus.Difference) {
	var trouble string
	if d.Decided() {
		st.Differs, st.AtMS = &d, n.now().UnixMilli()
		next := "Restart this node"
		if err := st.store(n.store, shard); err != nil {
			n.log.Error("the replica will be compared again after a restart", "shard", shard, "error", err)
		} else if n.opts.RenewAfter > 0 && st.Copy < maxCopy {
			next = fmt.Sprintf("After %s this node starts again by itself, as soon as no other shard needs its vote", n.opts.RenewAfter)
			defer n.wg.Go(n.renewWhenSpare)
		}
		trouble = fmt.Sprintf("stopped: from sequence %d of epoch %d on, or a little earlier, it differs from what %s hold. %s: it takes a fresh copy from them and keeps the files of this one, %s and %s",
			d.Seq, d.Epoch, strings.Join(d.Agree, " and "), next, n.store.JournalDir(st.kept(shard)), n.store.SnapshotDir(st.kept(shard)))
	} else {
		trouble = fmt.Sprintf("stopped: the replicas differ at sequence %d of epoch %d and no majority of the voters agrees, so that none may go on. Start all voters of the shard, then restart this node: they compare again. "+
			"If it stops again, stop the nodes, keep their data folders, and make a new cluster of the one that is right: `edgereel cluster recover --config FILE --to CLUSTER`", d.Seq, d.Epoch)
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
