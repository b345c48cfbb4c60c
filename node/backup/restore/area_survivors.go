package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// Survivor is the data directory of a stopped voter of the area. The caller closes its store.
type Survivor struct {
	Dir   string
	Store *storage.Store
}

// OpenSurvivor opens the data directory of any voter of a cluster.
func OpenSurvivor(cluster, dir string) (Survivor, error) {
	if _, err := os.Stat(filepath.Join(dir, "node.db")); err != nil {
		return Survivor{}, fmt.Errorf("not a data directory: %w", err)
	}
	cfg := storage.Config{Dir: dir, Cluster: cluster, Node: "survivor"}
	store, err := storage.Open(cfg)
	var foreign interface{ Owner() string }
	if errors.As(err, &foreign) {
		cfg.Node = foreign.Owner()
		store, err = storage.Open(cfg)
	}
	return Survivor{dir, store}, err
}

// survivingLog is a survivor's log of one shard.
type survivingLog struct {
	dir  string
	log  raft.LogStore
	last raft.Log
}

// addSurvivors applies the entries that a survivor has after the end of the backup. As in the
// recovery of a whole cluster, all of the best log counts as committed (PROTOCOL 22).
func (r *run) addSurvivors(ctx context.Context) error {
	return r.eachShard(ctx, func(ctx context.Context, s *shard) error {
		best, err := r.bestLog(s.Shard)
		end := r.newest.chains[s.Shard].End
		if err == nil && best.last.Index > end.Index && best.last.Term >= end.Term {
			if err = r.checkContinues(ctx, s.Shard, best, end); err == nil {
				err = r.applySurvivor(ctx, s, best, end.Index+1)
			}
		}
		head := s.state.Shard.Head()
		s.SurvivorOps = head.Seq - s.ShardSeq
		s.ShardSeq, s.Hash, s.TimeMS, s.endedEpoch = head.Seq, head.Hash.String(), head.TimeMS, head.Epoch
		return err
	})
}

// bestLog compares the survivors' logs as a Raft election does. The result is zero if none has the shard.
func (r *run) bestLog(shard uint32) (best survivingLog, _ error) {
	for _, survivor := range r.area.survivors {
		state, err := replica.ReadState(survivor.Store, shard)
		if err != nil {
			return best, err
		}
		if state.Differs != nil {
			return best, fmt.Errorf("the replica in %s may have diverged: leave that survivor out", survivor.Dir)
		}
		l := survivingLog{dir: survivor.Dir, log: survivor.Store.Group(state.StoreID(shard))}
		last, err := l.log.LastIndex()
		if err == nil && last > 0 {
			err = l.log.GetLog(last, &l.last)
		}
		if err != nil {
			return best, fmt.Errorf("read the log in %s: %w", survivor.Dir, err)
		}
		if cmp.Or(cmp.Compare(l.last.Term, best.last.Term), cmp.Compare(l.last.Index, best.last.Index)) > 0 {
			best = l
		}
	}
	return best, nil
}

// checkContinues requires a survivor's log to have the backup's last entry.
func (r *run) checkContinues(ctx context.Context, shard uint32, from survivingLog, end backup.Position) error {
	var entry raft.Log
	if err := from.log.GetLog(end.Index, &entry); err != nil {
		return fmt.Errorf("the log in %s does not reach back to the end of the backup at %s (%w): to keep its later operations, recover the whole cluster", from.dir, TimeText(end.RestorePointMS), err)
	}
	head, err := r.newest.Head(ctx, shard)
	if err != nil {
		return err
	}
	digest, found := backup.EntryDigest(from.log.GetLog, head.Index)
	if entry.Term != end.Term || found && head.EntryDigest != "" && digest != head.EntryDigest {
		return fmt.Errorf("the log in %s has another history than the backup: leave that survivor out", from.dir)
	}
	return nil
}

func (r *run) applySurvivor(ctx context.Context, s *shard, from survivingLog, first uint64) error {
	for index := first; index <= from.last.Index; index++ {
		var entry raft.Log
		err := cmp.Or(ctx.Err(), from.log.GetLog(index, &entry))
		if err == nil && entry.Type == raft.LogCommand {
			err = r.applyWithKeyFiles(s, entry.Data)
		}
		if err != nil {
			return fmt.Errorf("apply entry %d of %s: %w", index, from.dir, err)
		}
	}
	return nil
}

// applyWithKeyFiles applies an entry, and stores the key files that it adds. It makes them from the
// keys in memory, because a survivor need not be in the quorum that has stored them (PROTOCOL 53).
func (r *run) applyWithKeyFiles(s *shard, data []byte) error {
	entry, err := wallet.DecodeEntry(data)
	if err != nil {
		return err
	}
	state, contents := s.state.Shard, map[uint32][]byte{}
	for _, op := range entry.Ops {
		if offload, ok := op.(*wallet.OffloadKeys); ok {
			contents[offload.File.Keys] = state.NextKeyFile(offload.File.Keys)
		}
	}
	known := len(state.KeyFiles())
	if _, err := s.state.Apply(data); err != nil {
		return err
	}
	for _, file := range state.KeyFiles()[known:] {
		if err := keyfiles.DirOf(r.workDir, s.Shard).Write(file, contents[file.Keys]); err != nil {
			return fmt.Errorf("store the idempotency keys: %w", err)
		}
	}
	return nil
}
