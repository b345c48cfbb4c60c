package shardsim

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

// restoredName is the name of the restored cluster.
const restoredName = clusterName + "-restored"

// restore tests disaster recovery at the end of a run (PROTOCOL 22). One node is
// isolated while the others keep committing. The others then lose their disks, and a
// new cluster is restored from the isolated node.
//
// Operations acknowledged during the isolation are expected to be lost. However, the
// new cluster must not reuse their ledger positions. It also must not reuse a server
// seed whose outcomes a player has seen.
func (r *Result) restore(c *Cluster, w *workload) {
	if err := c.restore(w); err != nil {
		r.violation("restored: %v", err)
	}
	for shard := range c.shards() {
		for _, id := range w.activeWallets(shard) {
			r.checkSessionsEnded(c, shard, id)
		}
	}
	r.collectViolations(c)
	if len(r.Violations) > 0 {
		return
	}
	if err := c.rejoin(); err != nil {
		r.violation("restored: %v", err)
		return
	}
	w.pay()
	if err := c.Level(recoveryLimit); err != nil {
		r.violation("restored: the replicas did not converge: %v", err)
	}
	c.checkReplicas()
	records, ledger := r.Records, check.NewLedger(nil)
	for shard := range c.shards() {
		r.judgeShard(c, shard, ledger)
	}
	r.Records = records
	for _, p := range ledger.Problems() {
		r.violation("%s", p)
	}
	r.collectViolations(c)
}

// restore destroys the quorum and starts the survivor as a new single-node cluster.
func (c *Cluster) restore(w *workload) error {
	survivor := c.target(Fault{Shard: 1, Follower: true})
	c.isolate(survivor, true)
	w.pay()
	c.checkReplicas()
	if err := c.concede(c.incarnationOf(survivor)); err != nil {
		return fmt.Errorf("read the end of the log of %s: %w", survivor.name, err)
	}
	c.kill(c.members...)
	c.network.heal()
	c.network.renew()
	if err := c.takeOver(survivor); err != nil {
		return fmt.Errorf("recover the data of %s: %w", survivor.name, err)
	}
	c.restored = survivor.name
	if err := c.start(survivor); err != nil {
		return err
	}
	for shard := range c.shards() {
		err := errors.New("no leader")
		for began := time.Now(); err != nil && time.Since(began) < recoveryLimit; pause(pollInterval, nil) {
			err = c.pingLeader(shard)
		}
		if err != nil {
			return fmt.Errorf("%s alone: %w", survivor.name, err)
		}
	}
	// These deposits get the sequence numbers of the operations that the restore lost.
	// Their ledger positions are still unique, because the restore starts a new epoch.
	w.pay()
	c.checkReplicas()
	return nil
}

// concede prevents false reports of divergence after a restore. The survivor's log may
// end in unapplied entries that differ from the leader's. The restore commits these
// entries, because it cannot tell whether they were acknowledged. The chain hashes at
// their positions then legitimately differ from those seen on other replicas, so
// concede discards the hashes seen earlier.
func (c *Cluster) concede(survivor *incarnation) error {
	for shard := range c.shards() {
		st, log, leader := survivor.group(shard).Status(), survivor.raftLog(shard), c.leader(shard)
		places, differs := 0, false
		for index := st.AppliedIndex + 1; index <= st.LastIndex; index++ {
			var own, theirs raft.Log
			if err := log.GetLog(index, &own); err != nil {
				return fmt.Errorf("entry %d of shard %d: %w", index, shard, err)
			}
			differs = differs || leader == nil ||
				c.incarnationOf(leader).raftLog(shard).GetLog(index, &theirs) != nil || theirs.Term != own.Term
			if own.Type != raft.LogCommand {
				continue
			}
			entry, err := wallet.DecodeEntry(own.Data)
			if err != nil {
				return fmt.Errorf("entry %d of shard %d: %w", index, shard, err)
			}
			places += len(entry.Ops) // an upper bound, because rejected operations get no position
		}
		if differs {
			c.forget(shard, position{st.Head.Epoch, st.Head.Seq}, places)
		}
	}
	return nil
}

// forget discards the chain hashes that were recorded for the sequence numbers
// at.seq+1 through at.seq+places.
func (c *Cluster) forget(shard uint32, at position, places int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for range places {
		at.seq++
		delete(c.observed[shard], at)
	}
}

// takeOver moves a stopped node's data into the data directory of a new cluster.
func (c *Cluster) takeOver(m *member) error {
	open := func(dir, cluster string, files *memfs.FS) (*storage.Store, error) {
		return storage.Open(storage.Config{
			Dir: dir, Cluster: cluster, Node: m.name, OnFatal: func(error) {}, Now: time.Now, Log: c.cfg.Log, LogFS: files.In(logFolder), SegmentBytes: segmentBytes,
		})
	}
	taken := m.files.Clone() // keep journals and snapshots; the log and node.db are recreated
	taken.Drop(nodeFileName)
	segments, err := taken.In(logFolder).List()
	for _, name := range segments {
		taken.Drop(logFolder + "/" + name)
	}
	if err = errors.Join(err, m.nodeFile().restore()); err != nil {
		return err
	}
	old, err := open(m.dir, clusterName, m.files)
	if err != nil {
		return err
	}
	dir := m.dir + "-restored"
	next, err := open(dir, restoredName, taken)
	if err != nil {
		return errors.Join(err, old.Close())
	}
	for shard := range c.shards() {
		err = errors.Join(err, recoverShard(m.name, shard, old, next, taken))
	}
	if err = errors.Join(err, old.Close(), next.Close()); err != nil {
		return err
	}
	m.dir, m.files, m.joins = dir, taken, false
	return m.nodeFile().save(func() {})
}

// recoverShard copies a shard's Raft log from the old store to the new one, and makes
// the given node the sole voter. The journal and snapshots need not move, because
// their directories are named after the replica's store ID, which does not change.
func recoverShard(node string, shard uint32, old, next *storage.Store, files *memfs.FS) error {
	st, err := replica.ReadState(old, shard)
	if err != nil {
		return err
	}
	id := st.StoreID(shard)
	snaps, err := storage.OpenSnapshots(storage.SnapshotConfig{Dir: old.SnapshotDir(id), Keep: replica.KeptSnapshots, FS: of(id, files, snapshotFolder)})
	if err != nil {
		return err
	}
	if _, err := consensus.Alone(node, old.Group(id), next.Group(id), snaps); err != nil {
		return err
	}
	return st.Save(next, shard)
}

// rejoin adds the other nodes to the restored cluster with empty disks.
func (c *Cluster) rejoin() error {
	for _, m := range c.members {
		if m.name != c.restored {
			if err := c.admit(m); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
		}
	}
	return c.Recovered(recoveryLimit)
}

// checkSessionsEnded checks that a wallet has no playable session from before the
// restore, because the player may already know its next outcomes.
func (r *Result) checkSessionsEnded(c *Cluster, shard uint32, id wallet.ID) {
	for _, l := range c.incarnations() {
		var v wallet.View
		l.group(shard).View(func(s *wallet.Shard) { v, _ = s.View(id) })
		for _, ses := range v.Sessions {
			if ses.Round == nil || !ses.Round.Frozen {
				r.violation("restored: session %d of %s continues in the new cluster with a seed of the old one", ses.Session, id)
			}
		}
	}
}

// activeWallets returns the wallets of a shard that players used.
func (w *workload) activeWallets(shard uint32) []wallet.ID {
	var ids []wallet.ID
	for _, s := range w.seats {
		if s.shard == shard {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// pay makes a few deposits into every active wallet.
func (w *workload) pay() {
	payer := w.client(9, 0)
	for range 3 {
		for _, s := range w.seats {
			w.extra++
			payer.decide(s, payer.cash(s, history.KindDeposit, fmt.Sprintf("late-%d", w.extra), 1), patience)
		}
	}
}
