package feed

import (
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// lineage lists the epochs of a history, oldest first.
type lineage []*edgereelv1.EpochStart

func (l lineage) newest() *edgereelv1.EpochStart {
	if len(l) == 0 {
		return nil
	}
	return l[len(l)-1]
}

// lineage returns the epochs of the journal, which has at least last records. If the cursor
// is in this history, no record before it is read, so that a consumer does not depend on the
// archive or on segments that this replica lacks.
func (r *Replica) lineage(after *edgereelv1.Cursor, last uint64) (lineage, error) {
	var head wallet.Head
	r.Group.View(func(s *wallet.Shard) { head = s.Head() })
	if head.Epoch == 1 {
		return lineage{{Epoch: 1, FirstSeq: 1, Cluster: head.Cluster}}, nil
	}
	if known := r.epochs.Load(); known != nil && known.newest().GetEpoch() == head.Epoch {
		return *known, nil
	}
	if r.contains(after) {
		return r.extend(slices.Clone(after.GetEpochs()), after.GetSeq(), last, head) // a caller's epochs are never cached
	}
	epochs, err := r.extend(nil, 1, last, head)
	if err == nil {
		r.epochs.Store(&epochs)
	}
	return epochs, err
}

// contains reports whether the journal has the cursor's record, in the cursor's newest epoch.
func (r *Replica) contains(c *edgereelv1.Cursor) bool {
	if last, _ := r.Journal.Last(); c.GetSeq() == 0 || c.GetSeq() > last {
		return false
	}
	rec, err := r.Journal.Get(c.GetSeq())
	return err == nil && wallet.Hash(rec.Hash()).String() == c.GetHash() && rec.Epoch == lineage(c.GetEpochs()).newest().GetEpoch()
}

// extend appends the epochs that begin in [seq, last].
func (r *Replica) extend(epochs lineage, seq, last uint64, head wallet.Head) (lineage, error) {
	for seq <= last {
		rec, err := r.recordFrom(seq)
		if err != nil {
			return nil, err
		}
		start := &edgereelv1.EpochStart{Epoch: rec.Epoch, FirstSeq: seq, Cluster: clusterOf(rec.Input)}
		if start.GetCluster() != "" {
			start.FirstSeq = rec.Seq
		}
		if rec.Epoch != epochs.newest().GetEpoch() {
			epochs = append(epochs, start)
		}
		if rec.Epoch == head.Epoch {
			start.Cluster = head.Cluster
			return epochs, nil
		}
		if seq, err = r.endOfEpoch(rec.Epoch, rec.Seq, last+1); err != nil {
			return nil, err
		}
	}
	return nil, errCatchingUp()
}

func errCatchingUp() error {
	return api.Refuse("unavailable", "this node's replica is still catching up")
}

// endOfEpoch returns the first sequence in [low, high) that is in a later epoch, or high. It
// searches backwards in growing steps, because old records may be archived or missing.
func (r *Replica) endOfEpoch(epoch uint32, low, high uint64) (uint64, error) {
	for step := uint64(1); low < high; step *= 2 {
		step = min(step, (high-low+1)/2)
		middle := high - step
		rec, err := r.recordFrom(middle)
		if err != nil {
			return 0, err
		}
		if rec.Epoch > epoch {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low, nil
}

// clusterOf returns the cluster id if the operation begins an epoch, and otherwise "".
func clusterOf(input []byte) string {
	switch op, _ := wallet.DecodeOp(input); o := op.(type) {
	case *wallet.Genesis:
		return o.Cluster
	case *wallet.NewEpoch:
		return o.Cluster
	}
	return ""
}

// sharedSeq returns the last sequence up to the cursor that this history has in common with
// the cursor's. Epoch numbers alone cannot decide that, because two restores from one backup
// can get the same number.
func (l lineage) sharedSeq(c *edgereelv1.Cursor) (uint64, error) {
	shared := c.GetSeq()
	if len(c.GetEpochs()) == 0 {
		return shared, nil // a cursor that was written by hand is checked only by its hash
	}
	for _, theirs := range slices.Backward(c.GetEpochs()) {
		i := slices.IndexFunc(l, func(ours *edgereelv1.EpochStart) bool { return api.SameEpoch(ours, theirs) })
		switch {
		case i < 0:
			shared = min(shared, theirs.GetFirstSeq()-1)
		case i+1 < len(l):
			return min(shared, l[i+1].GetFirstSeq()-1), nil
		case shared < c.GetSeq():
			return 0, api.Refuse("cursor_mismatch", "the cursor is from a cluster that has replaced cluster %s", l.newest().GetCluster())
		default:
			return shared, nil
		}
	}
	return 0, api.Refuse("cursor_mismatch", "the cursor is from a cluster that shares no history with cluster %s", l.newest().GetCluster())
}
