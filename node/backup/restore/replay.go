package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const registryName = "registry"

// errReachedTime ends a replay before the first entry that is too late.
var errReachedTime = errors.New("reached the requested time")

// loadShard replays a shard of a source. If journal is not nil, it receives the records
// from fromSeq on, or only the unsealed ones if fromSeq is 0.
func (r *run) loadShard(ctx context.Context, from *source, id uint32, journal *journal.Journal, fromSeq uint64) (state *consensus.Offline, err error) {
	if _, found := from.chains[id]; !found {
		return r.emptyShard(from, id, journal)
	}
	chain, err := r.readSnapshot(ctx, from, id, func(content io.Reader) (err error) {
		state, err = consensus.OpenOffline(content, journal)
		return err
	})
	if err == nil && journal != nil && fromSeq != 0 {
		err = r.installSegments(ctx, id, journal, fromSeq, chain.Snapshot.SealedSeq)
	}
	if err != nil {
		return nil, err
	}
	apply := func(data []byte) error {
		if from.atMS != backup.Latest {
			entry, err := wallet.DecodeEntry(data)
			if err != nil {
				return err
			}
			if isAfter(state.Shard, entry, from.atMS) {
				return errReachedTime
			}
		}
		_, err := state.Apply(data)
		return err
	}
	return state, r.replay(ctx, from, chain, apply, func(p backup.Position) error {
		head := state.Shard.Head()
		return p.Check(head.Seq, head.Hash[:])
	})
}

// isAfter compares an entry with a ledger time, which is the time that statements show.
// A Clock operation moves that time itself, so its entry is judged by the leader's clock.
func isAfter(s *wallet.Shard, entry *wallet.Entry, atMS int64) bool {
	if s.TimeOf(entry) > atMS {
		return true
	}
	newLeader := entry.SinceAnchorMS == 0 && len(entry.Ops) > 0 && entry.Ops[0].Kind() == wallet.KindClock
	return newLeader && entry.StampMS > atMS
}

func (r *run) loadRegistry(ctx context.Context) error {
	r.registry = registry.NewMachine()
	chain, err := r.readSnapshot(ctx, r.newest, backup.Registry, func(content io.Reader) error {
		state, err := io.ReadAll(content)
		if err == nil {
			state, err = plain.DecodeSnapshot(registryName, state)
		}
		if err != nil {
			return err
		}
		return r.registry.Restore(state)
	})
	if err != nil {
		return err
	}
	apply := func(data []byte) error {
		_, err := r.registry.Apply(data)
		return err
	}
	return r.replay(ctx, r.newest, chain, apply, func(p backup.Position) error { return p.Check(r.registry.State().Seq(), nil) })
}

// readSnapshot passes a group's snapshot to load and returns the chain that it starts.
// The snapshot goes through a file, so that it is authenticated before it is parsed.
func (r *run) readSnapshot(ctx context.Context, from *source, group uint32, load func(io.Reader) error) (chain backup.Chain, err error) {
	if chain = from.chains[group]; r.workDir == "" {
		content, err := from.ReadAll(ctx, chain.Snapshot)
		if err != nil {
			return chain, err
		}
		r.total.Add(uint64(len(chain.Entries)))
		return chain, load(bytes.NewReader(content))
	}
	file, err := os.CreateTemp(r.workDir, "snapshot")
	if err != nil {
		return chain, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	for {
		if err = from.Copy(ctx, io.NewOffsetWriter(file, 0), chain.Snapshot); err == nil {
			r.total.Add(uint64(1 + len(chain.Entries)))
			defer r.step()
			return chain, load(io.LimitReader(file, chain.Snapshot.Object.PlainBytes))
		}
		if group == backup.Registry {
			err = r.guardRevocations(err)
		}
		if r.tolerate(err) == nil {
			chain, err = r.earlierChain(ctx, from.Reader, group, from.atMS, chain.Snapshot.Name, err)
		}
		if err != nil {
			return chain, err
		}
	}
}

// replay applies a chain's commands, and checks the state against every manifest.
func (r *run) replay(ctx context.Context, from *source, chain backup.Chain, apply func([]byte) error, check func(backup.Position) error) error {
	reached := func(m backup.Manifest) error {
		if err := check(m.Position); err != nil {
			return fmt.Errorf("%w (%s)", err, m.Name)
		}
		r.checkedManifests.Add(1)
		return r.tolerate(from.Keys.Covers(m))
	}
	if err := reached(chain.Snapshot); err != nil {
		return err
	}
	applied, pending := chain.Snapshot.Position, chain.Entries
	fetch := func(ctx context.Context, i int) ([]*raft.Log, error) { return from.Entries(ctx, chain.Entries[i]) }
	for logs, err := range backup.Prefetch(ctx, len(chain.Entries), readAhead, fetch) {
		if err != nil {
			if r.lowerRestorePoint(from, applied); chain.Snapshot.Group == backup.Registry {
				err = r.guardRevocations(err)
			}
			return r.tolerate(fmt.Errorf("%w, so nothing after entry %d can be replayed", err, applied.Index))
		}
		for _, l := range logs {
			if l.Index <= applied.Index || l.Type != raft.LogCommand {
				continue
			}
			if err := apply(l.Data); errors.Is(err, errReachedTime) {
				return nil
			} else if err != nil {
				return fmt.Errorf("apply entry %d: %w", l.Index, err)
			}
		}
		if err := reached(pending[0]); err != nil {
			return err
		}
		applied, pending = pending[0].Position, pending[1:]
		r.step()
	}
	if chain.End.Index < from.chains[chain.Snapshot.Group].End.Index { // an earlier snapshot's chain may be shorter
		r.lowerRestorePoint(from, applied)
	}
	return nil
}
