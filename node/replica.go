package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/wallet"
)

// replica is this node's copy of one shard.
type replica struct {
	shard config.Shard
	// atStart is the state that this copy was opened with.
	atStart copyState
	journal *storage.Journal
	group   *consensus.Group
	mend    *mender
	// undecided has room for the one difference without a majority that a run can find.
	undecided chan consensus.Difference
}

// keptSnapshots is how many snapshots of a shard stay on disk.
const keptSnapshots = 2

// openSnapshots opens the snapshots of a group.
func (n *Node) openSnapshots(group uint32) (*storage.Snapshots, error) {
	return storage.OpenSnapshots(storage.SnapshotConfig{
		Dir: n.store.SnapshotDir(group), Keep: keptSnapshots, Now: n.now, Logger: n.log.With("group", group), OnFatal: n.fatal, Room: n.room.forSnapshot,
	})
}

func (n *Node) groupLog(group uint32) storage.GroupLog {
	logs := n.store.Group(group)
	if n.opts.Logs != nil {
		logs = n.opts.Logs(logs)
	}
	return logs
}

// openReplica opens one shard. Where no whole snapshot is left that its log could follow,
// it takes a fresh copy from the others.
func (n *Node) openReplica(shard config.Shard) (*replica, error) {
	st, err := n.copies.renew(&shard)
	if err != nil {
		return nil, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	r, err := n.openCopy(shard, st)
	if !errors.Is(err, errNoState) || !replaceable(shard.Join, shard.Voters) {
		return r, err
	}
	if st, err = n.copies.replace(shard.ID, st, errors.Join(err, r.close())); err != nil {
		return nil, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	shard.Join = true
	return n.openCopy(shard, st)
}

// openCopy opens a copy of a shard: journal, Raft group, and the service that
// answers for it when this node leads.
func (n *Node) openCopy(shard config.Shard, st copyState) (*replica, error) {
	r, kept := &replica{shard: shard, atStart: st, undecided: make(chan consensus.Difference, 1), mend: newMender(n.peers, n.log, n.tel.Metrics.SegmentDamaged)}, st.kept(shard.ID)
	var err error
	r.journal, err = storage.OpenJournal(storage.JournalConfig{
		Archive: archiveOf(n.cfg.Storage.Archive.Folder, shard.ID), Dir: n.store.JournalDir(kept), Shard: shard.ID, SegmentRecords: n.opts.SegmentRecords, VerifySegments: verifiedSegments,
		SetAside: len(shard.Voters) > 1 || shard.Join, Room: n.room.forSegment, OnDamage: r.mend.damaged, Logger: n.log, OnFatal: n.fatal,
	})
	if err != nil {
		return nil, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	raftLog := telemetry.HCLog(n.log.With("shard", shard.ID), "raft")
	snapshots, err := n.openSnapshots(kept)
	if err != nil {
		return r, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	logs := n.groupLog(kept)
	if err := n.copies.closeGap(n.cfg.Data, r, logs, snapshots); err != nil {
		return r, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	if err := hasState(logs, snapshots); err != nil {
		return r, fmt.Errorf("open shard %d: %w", shard.ID, err)
	}
	stream := raftnet.New(raftnet.Config{Stream: n.mesh.RaftLayer(shard.ID), Timeout: raftTimeout, MaxInFlight: 4})
	r.group, err = consensus.Open(consensus.Config{
		Cluster: n.cfg.Cluster, RecoveredFrom: n.recovered, Shard: shard.ID, Node: n.cfg.Node, Voters: shard.Voters, Join: shard.Join, HomeOf: n.roster.homeOf(shard.Home),
		Timers: n.timers(), Logs: logs, Stable: logs, Snapshots: snapshots,
		Transport: stream, Journal: r.journal, Peers: n.peers, Up: n.peers.up, Witness: witness{n.mesh, n.rpc}, Guard: n.peers.guard(n.life, n.store, shard.ID, kept, n.log), Compare: n.comparer.config(r), Bootstrap: n.bootstrap, LedgerVersion: n.peers.ledgerVersion,
		Now: n.now, Rand: n.opts.Rand, Logger: n.log, RaftLogger: raftLog, Observer: observer{n.cfg.Node, n.tel.Metrics, n.router, n.roster}, OnFatal: n.copies.ends(shard.ID, st),
		QueueSize: n.cfg.Limits.Queue,
	})
	if err != nil {
		return r, errors.Join(noState(err, snapshots), stream.Close())
	}
	n.wg.Go(func() { r.mend.run(n.ctx, r) })
	if a := n.cfg.Storage.Archive; a.Folder != "" {
		n.wg.Go(func() { archiver{r.journal, a.After(), n.now, n.log.With("shard", shard.ID)}.run(n.ctx) })
	}
	var service *leader.Service
	service = leader.New(leader.Config{
		Node: n.cfg.Node, Shard: shard.ID, Group: r.group, Journal: r.journal, Modules: n.releases,
		Seeds: n.keys, Directory: n.keys, Metrics: n.tel.Metrics, Now: n.now, Rand: n.opts.Rand, Logger: n.log,
		MaxStakeMinor: n.cfg.Limits.MaxStakeMinor, Freeze: r.group.Freeze, ConfirmClocks: r.group.ConfirmClocks,
		Fetch: n.releases.Want, GiveAway: func() { n.wg.Go(func() { n.peers.giveWay(n.ctx, r, service, n.log) }) }, Times: n.times,
		Owns: func(slot int) bool { return n.router.Slots().Of(slot).ID == shard.ID },
	})
	n.router.Attach(shard.ID, roomy{service, n.room, r.group.Leads}, r.group)
	if st.Differs != nil {
		n.comparer.differs(r, *st.Differs)
	}
	return r, nil
}

// raftTimeout bounds one exchange between voters.
const raftTimeout = 2 * time.Second

// close ends the replica, its group before its journal.
func (r *replica) close() error {
	var err error
	if r.group != nil {
		err = r.group.Close()
	}
	if r.journal != nil {
		err = errors.Join(err, r.journal.Close())
	}
	return err
}

// timers are the configured ones, and where there are none those that the round trips
// of the last runs ask for; the heartbeat follows the present ones later.
func (n *Node) timers() consensus.Timers {
	r := n.cfg.Raft
	t := consensus.Timers{
		Heartbeat: r.Heartbeat(), Election: r.Election(), Lease: r.Lease(), Commit: r.Commit(),
		SnapshotEntries: r.SnapshotEntries, SnapshotEvery: r.SnapshotCheck(), TrailingEntries: r.TrailingEntries,
	}
	if t.Commit == 0 {
		t.Commit = idleCommit
	}
	trips := n.measured().orEmulated(n.cfg.Emulation.Delays)
	return t.Fit(trips.last, trips.lease(), n.acrossRegions())
}

// idleCommit is how soon followers hear of the last commit where no further
// entry tells them. Nothing waits for it: leaders answer from their own
// state, and a new one commits an entry first.
const idleCommit = 500 * time.Millisecond

// acrossRegions tells whether voters of this node's shards are in several regions.
func (n *Node) acrossRegions() bool {
	for _, s := range n.cfg.Votes() {
		for _, v := range s.Voters {
			if p, ok := n.cfg.Peer(v); ok && p.Region != n.cfg.Region {
				return true
			}
		}
	}
	return false
}

// bootstrap lists the operators and games a shard lacks. What is there already
// is never changed by a restart: later changes are operators' entries.
func (n *Node) bootstrap(s *wallet.Shard) []wallet.Op {
	meta := wallet.Meta{Actor: n.cfg.Node, Reason: "bootstrap"}
	var ops []wallet.Op
	for _, o := range n.cfg.Operators {
		if _, ok := s.OperatorProfile(o.ID); !ok {
			ops = append(ops, &wallet.Operator{
				Meta: meta, Operator: o.ID, Jurisdiction: o.Jurisdiction, MinCycleMS: o.MinCycleMS, SecondApprover: o.SecondApprover,
			})
		}
	}
	present := map[string]bool{}
	for _, g := range s.Games() {
		present[g.Game] = true
	}
	for _, m := range n.modules {
		if !present[m.Manifest().ID] {
			entry := rounds.Catalogue(m, n.cfg.Limits.MaxStakeMinor)
			entry.Meta = meta
			ops = append(ops, entry)
		}
	}
	return ops
}

// observer turns a group's events into metrics, routing and gossip.
type observer struct {
	node    string
	metrics *telemetry.Metrics
	router  *router.Router
	roster  *roster
}

func (o observer) Committed(shard uint32, ops int, took time.Duration) {
	o.metrics.Committed(shard, ops, took)
}

func (o observer) LeaderChanged(shard uint32, leader string) {
	o.metrics.LeaderChanged(shard, leader == o.node)
	o.router.LeaderChanged(shard)
	o.roster.leads(shard, leader == o.node)
}
