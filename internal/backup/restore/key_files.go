package restore

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/cluster/keyfiles"
)

// loadKeyFiles downloads the files of idempotency keys that the restored shards name. A
// verification only checks that they exist, because it reads them with all other objects.
func (r *run) loadKeyFiles(ctx context.Context) error {
	for _, s := range r.shards {
		files := s.state.Shard.KeyFiles()
		r.total.Add(uint64(len(files)))
		err := parallel(ctx, len(files), func(ctx context.Context, i int) error {
			defer r.step()
			m, err := r.newest.Manifest(ctx, r.newest.NameOf(backup.KeyFileManifest(s.Shard, i, files[i].Digest)))
			if err == nil && m.Digest != hex.EncodeToString(files[i].Digest[:]) {
				err = fmt.Errorf("%w: %s describes another key file", backup.ErrChainMismatch, m.Name)
			}
			if err != nil || r.workDir == "" {
				return r.tolerate(err)
			}
			content, err := r.newest.ReadAll(ctx, m)
			if err != nil {
				return r.tolerate(err)
			}
			return keyfiles.DirOf(r.workDir, s.Shard).Import(files[i], content)
		})
		if err != nil {
			return fmt.Errorf("read the idempotency keys of shard %d: %w", s.Shard, err)
		}
	}
	return nil
}
