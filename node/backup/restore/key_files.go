package restore

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// loadKeyFiles downloads the files of idempotency keys that the restored shards name, and rebuilds
// the missing and damaged ones from the journal. A drill and a verification report those instead.
func (r *run) loadKeyFiles(ctx context.Context) error {
	for _, s := range r.shards {
		files := s.state.Shard.KeyFiles()
		r.total.Add(uint64(len(files)))
		defects := make([]error, len(files))
		err := parallel(ctx, len(files), func(ctx context.Context, i int) error {
			defer r.step()
			err := r.loadKeyFile(ctx, s.Shard, i, files[i])
			if defect := backup.DefectOf(err); defect != "" && defect != backup.ErrNewerFormat && !r.cfg.Rehearsal {
				defects[i], err = err, nil
			}
			return r.tolerate(err)
		})
		for i := 0; i < len(files) && err == nil; i++ {
			if defects[i] != nil {
				err = r.rebuildKeyFile(ctx, s, files[i], defects[i])
			}
		}
		if err != nil {
			return fmt.Errorf("read the idempotency keys of shard %d: %w", s.Shard, err)
		}
	}
	return nil
}

// loadKeyFile only checks that the file exists in a verification, which reads it with all other objects.
func (r *run) loadKeyFile(ctx context.Context, shard uint32, number int, f wallet.KeyFile) error {
	m, err := r.newest.Manifest(ctx, r.newest.NameOf(backup.KeyFileManifest(shard, number, f.Digest)))
	if err == nil && m.Digest != hex.EncodeToString(f.Digest[:]) {
		err = fmt.Errorf("%w: %s describes another key file", backup.ErrChainMismatch, m.Name)
	}
	if err != nil || r.workDir == "" {
		return err
	}
	content, err := r.newest.ReadAll(ctx, m)
	if err != nil {
		return err
	}
	return keyfiles.DirOf(r.workDir, shard).Import(f, content)
}

// rebuildKeyFile downloads the omitted segments that it needs.
func (r *run) rebuildKeyFile(ctx context.Context, s *shard, f wallet.KeyFile, defect error) error {
	var outage error
	err := keyfiles.DirOf(r.workDir, s.Shard).Rebuild(ctx, s.state.Shard, f, func(from, _ uint64, visit func(journal.Record) error) (err error) {
		for records := r.newest.segmentRecords(); from <= s.ShardSeq && err == nil; {
			last := from - (from-1)%records + records - 1
			if outage = r.fetchOmitted(ctx, s, from); outage != nil {
				return outage
			}
			from, err = last+1, s.journal.Scan(from, last, visit)
		}
		return err
	})
	if err == nil || outage != nil {
		return r.tolerate(err)
	}
	return r.tolerate(fmt.Errorf("%w; it cannot be rebuilt: %w", defect, err))
}
