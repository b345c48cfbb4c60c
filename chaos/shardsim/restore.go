package shardsim

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

// restoredName is the new cluster's.
const restoredName = clusterName + "-restored"

// restore is the end of a run: one node is cut off while the others go on, then
// the others lose their disks for good, and an operator makes a new cluster of
// what the one still has (PROTOCOL 22). What was acknowledged meanwhile is lost,
// and said to be. But nothing may be taken for it: no place behind the survivor's log
// has two operations, and no seed is drawn from whose outcomes somebody has seen.
func (r *Result) restore(c *Cluster, w *crowd) {
	if err := c.restore(w); err != nil {
		r.violation("restored: %v", err)
	}
	for shard := range c.shards() {
		for _, id := range w.seated(shard) {
			r.unseeded(c, shard, id)
		}
	}
	r.looks(c)
	if len(r.Violations) > 0 {
		return
	}
	if err := c.rejoin(); err != nil {
		r.violation("restored: %v", err)
		return
	}
	w.pay()
	if err := c.Level(recoveryLimit); err != nil {
		r.violation("restored: the replicas did not come to one sequence: %v", err)
	}
	c.lookAll()
	records, ledger := r.Records, check.NewLedger(nil)
	for shard := range c.shards() {
		r.judgeShard(c, shard, ledger)
	}
	r.Records = records
	for _, p := range ledger.Problems() {
		r.violation("%s", p)
	}
	r.looks(c)
}

// restore loses a majority and starts one node alone in a new cluster.
func (c *Cluster) restore(w *crowd) error {
	survivor := c.target(Fault{Shard: 1, Follower: true})
	c.isolate(survivor, true)
	w.pay()
	c.lookAll()
	if err := c.concede(c.lifeOf(survivor)); err != nil {
		return fmt.Errorf("read the end of the log of %s: %w", survivor.name, err)
	}
	c.kill(c.members...)
	c.wires.heal()
	c.wires.renew()
	if err := c.takeOver(survivor); err != nil {
		return fmt.Errorf("take over what %s has: %w", survivor.name, err)
	}
	c.restored = survivor.name
	if err := c.start(survivor); err != nil {
		return err
	}
	for shard := range c.shards() {
		err := errors.New("no leader")
		for began := time.Now(); err != nil && time.Since(began) < recoveryLimit; pause(lookEvery, nil) {
			err = c.answers(shard)
		}
		if err != nil {
			return fmt.Errorf("%s alone: %w", survivor.name, err)
		}
	}
	// The places that were lost are taken again, in another epoch.
	w.pay()
	c.lookAll()
	return nil
}

// concede forgets what others held in the places that the end of a survivor's log
// fills, where that end is another than theirs. What it has there and never heard to
// be committed counts from now on, since it may have been acknowledged.
func (c *Cluster) concede(survivor *life) error {
	for shard := range c.shards() {
		st, log, leader := survivor.group(shard).Status(), survivor.store.Group(shard), c.leader(shard)
		places, differs := 0, false
		for index := st.AppliedIndex + 1; index <= st.LastIndex; index++ {
			var own, theirs raft.Log
			if err := log.GetLog(index, &own); err != nil {
				return fmt.Errorf("entry %d of shard %d: %w", index, shard, err)
			}
			differs = differs || leader == nil ||
				c.lifeOf(leader).store.Group(shard).GetLog(index, &theirs) != nil || theirs.Term != own.Term
			if own.Type != raft.LogCommand {
				continue
			}
			entry, err := wallet.DecodeEntry(own.Data)
			if err != nil {
				return fmt.Errorf("entry %d of shard %d: %w", index, shard, err)
			}
			places += len(entry.Ops) // at most: what is refused takes none
		}
		if differs {
			c.forget(shard, place{st.Head.Epoch, st.Head.Seq}, places)
		}
	}
	return nil
}

// forget drops the marks of some places behind one.
func (c *Cluster) forget(shard uint32, at place, places int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for range places {
		at.seq++
		delete(c.marks[shard], at)
	}
}

// takeOver moves what a stopped node has into the folder of a new cluster.
func (c *Cluster) takeOver(m *member) error {
	open := func(dir, cluster string, files *memfs.FS) (*storage.Store, error) {
		return storage.Open(storage.Config{
			Dir: dir, Cluster: cluster, Node: m.name, OnFatal: func(error) {}, Now: time.Now, Log: c.cfg.Log, LogFS: files.In(logFolder), SegmentBytes: segmentBytes,
		})
	}
	taken := m.files.Clone() // journals and snapshots; log and node file are new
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
		snaps, serr := storage.OpenSnapshots(storage.SnapshotConfig{Dir: old.SnapshotDir(shard), Keep: keptSnapshots, FS: of(shard, taken, snapshotFolder)})
		if serr == nil {
			_, serr = consensus.Alone(m.name, old.Group(shard), next.Group(shard), snaps)
		}
		err = errors.Join(err, serr)
	}
	if err = errors.Join(err, old.Close(), next.Close()); err != nil {
		return err
	}
	m.dir, m.files, m.joins = dir, taken, false
	return m.nodeFile().save(func() {})
}

// rejoin adds the others with new disks.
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

// unseeded sees to it that a wallet has no session left whose seed could be drawn
// from: the players may know what comes next.
func (r *Result) unseeded(c *Cluster, shard uint32, id wallet.ID) {
	for _, l := range c.lives() {
		var v wallet.View
		l.group(shard).View(func(s *wallet.Shard) { v, _ = s.View(id) })
		for _, ses := range v.Sessions {
			if ses.Round == nil || !ses.Round.Frozen {
				r.violation("restored: session %d of %s goes on in the new cluster on a seed of the old one", ses.Session, id)
			}
		}
	}
}

// seated are the wallets of a shard that were played on.
func (w *crowd) seated(shard uint32) []wallet.ID {
	var ids []wallet.ID
	for _, s := range w.seats {
		if s.shard == shard {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// pay makes some payments on every wallet, whoever leads.
func (w *crowd) pay() {
	payer := w.client(9, 0)
	for range 3 {
		for _, s := range w.seats {
			w.extra++
			payer.decide(s, payer.cash(s, history.KindDeposit, fmt.Sprintf("late-%d", w.extra), 1), patience)
		}
	}
}
