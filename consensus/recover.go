package consensus

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/wallet"
)

// GroupStore stores a Raft group's log, and its current term and vote.
type GroupStore interface {
	raft.LogStore
	raft.StableStore
	Tickets
}

// Remains describes the state that survives on one stopped replica.
type Remains struct {
	// LastIndex and LastTerm identify the last entry, and Written is when the leader
	// appended it. Term is the highest term that the replica has seen.
	LastIndex, LastTerm, Term uint64
	Written                   time.Time
	// Voters lists the voters in the replica's last configuration.
	Voters []string
}

// keyCurrentTerm is the key under which Raft stores its term.
const keyCurrentTerm = "CurrentTerm"

// copyEntries is how many entries are copied at once.
const copyEntries = 64

// LookAt inspects the stores of a stopped replica.
func LookAt(store GroupStore, snaps raft.SnapshotStore) (Remains, error) {
	var r Remains
	term, err := store.GetUint64([]byte(keyCurrentTerm))
	if err != nil {
		return r, fmt.Errorf("read the term: %w", err)
	}
	r.Term = term
	state, err := wholeSnapshot(snaps)
	if err != nil {
		return r, err
	}
	r.LastIndex, r.LastTerm, r.Voters = state.Index, state.Term, namesOf(state.Configuration)
	first, err := store.FirstIndex()
	if err != nil {
		return r, fmt.Errorf("read the first log index: %w", err)
	}
	if first > state.Index+1 {
		return r, fmt.Errorf("the log begins at entry %d and the newest intact snapshot ends at %d: the entries in between are missing, so recover another node", first, state.Index)
	}
	end, last, err := strictraft.LogEnd(store, snaps)
	if err != nil {
		return r, fmt.Errorf("reconcile the log with the snapshot: %w", err)
	}
	if end < last && state.Index <= end {
		return r, fmt.Errorf("the newest snapshot is corrupt, and the log conflicts with it from entry %d on: recover another node", end+1)
	}
	err = eachEntry(store, end, func(logs []*raft.Log) error {
		for _, l := range logs {
			if l.Index <= state.ConfigurationIndex {
				continue
			}
			if l.Type == raft.LogConfiguration {
				r.Voters = namesOf(raft.DecodeConfiguration(l.Data))
			}
			if l.Index > r.LastIndex {
				r.LastIndex, r.LastTerm = l.Index, l.Term
			}
			r.Written = l.AppendedAt
		}
		return nil
	})
	return r, err
}

// wholeSnapshot returns the newest snapshot that can be read completely. It returns
// the zero value if there are no snapshots, and an error if all are unreadable.
func wholeSnapshot(snaps raft.SnapshotStore) (raft.SnapshotMeta, error) {
	list, err := snaps.List()
	if err != nil {
		return raft.SnapshotMeta{}, fmt.Errorf("list snapshots: %w", err)
	}
	var damage error
	for _, meta := range list {
		_, content, err := snaps.Open(meta.ID)
		if err == nil {
			_, err = io.Copy(io.Discard, content)
			err = errors.Join(err, content.Close())
		}
		if err == nil {
			return *meta, nil
		}
		damage = errors.Join(damage, fmt.Errorf("read snapshot %s: %w", meta.ID, err))
	}
	return raft.SnapshotMeta{}, damage
}

func namesOf(c raft.Configuration) (voters []string) {
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		}
	}
	return voters
}

// eachEntry passes the log's entries to visit in order and in batches, up to the index
// last.
func eachEntry(store raft.LogStore, last uint64, visit func([]*raft.Log) error) error {
	first, err := store.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the first log index: %w", err)
	}
	for at := first; first > 0 && at <= last; {
		var logs []*raft.Log
		for ; at <= last && len(logs) < copyEntries; at++ {
			l := &raft.Log{}
			if err := store.GetLog(at, l); err != nil {
				return fmt.Errorf("read entry %d: %w", at, err)
			}
			logs = append(logs, l)
		}
		if err := visit(logs); err != nil {
			return err
		}
	}
	return nil
}

// Alone copies a stopped replica's log and term into the store of a new data
// directory, and appends a configuration with node as the only voter (PROTOCOL 22).
// The whole log then counts as committed, which preserves every acknowledged entry
// that this replica has. snaps is the replica's snapshot store.
//
// This is safe only if the new directory belongs to a new cluster, because the other
// voters of the old one could still form a quorum.
func Alone(node string, from, to GroupStore, snaps raft.SnapshotStore) (Remains, error) {
	r, err := LookAt(from, snaps)
	if err != nil {
		return r, err
	}
	if r.LastIndex == 0 {
		return r, errors.New("there is no log: this replica never took part")
	}
	if err := to.SetUint64([]byte(keyCurrentTerm), max(r.Term, r.LastTerm)); err != nil {
		return r, fmt.Errorf("copy the term: %w", err)
	}
	end, _, err := strictraft.LogEnd(from, snaps)
	if err == nil {
		err = eachEntry(from, end, to.StoreLogs)
	}
	if err != nil {
		return r, fmt.Errorf("copy the log: %w", err)
	}
	alone := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(node), Address: raft.ServerAddress(node)}}}
	last := &raft.Log{
		Index: r.LastIndex + 1, Term: max(r.Term, r.LastTerm), Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(alone),
	}
	if err := to.StoreLog(last); err != nil {
		return r, fmt.Errorf("write the configuration: %w", err)
	}
	if err := to.Await(to.Ticket()); err != nil {
		return r, fmt.Errorf("write the configuration: %w", err)
	}
	return r, nil
}

// recovered reports whether a state still belongs to the cluster in
// Config.RecoveredFrom. If so, the next leader must start a new epoch.
func (m *machine) recovered(h wallet.Head) bool {
	return h.Epoch != 0 && m.cfg.RecoveredFrom != "" && h.Cluster == m.cfg.RecoveredFrom && h.Shard == m.cfg.Shard
}

// sealEpoch takes a snapshot in the background if this cluster was recovered from
// another one. A new leader calls it once it is ready. Joining nodes need the new
// snapshot, because they reject one that carries the old cluster's name.
func (p *proposer) sealEpoch() {
	if p.cfg.RecoveredFrom == "" {
		return
	}
	p.group.wg.Go(func() {
		if err := p.group.Snapshot(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			p.cfg.Logger.Warn("no snapshot of the new epoch yet: nodes that join wait for it", "shard", p.cfg.Shard, "error", err)
		}
	})
}
