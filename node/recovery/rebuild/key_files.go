package rebuild

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// mergeKeyFiles copies the files of idempotency keys that this node lacks from the other
// survivors, or rebuilds them from the journal, and notes those that remain lost. The files are
// named after their content, so they can go straight into the data directory.
func (cfg *Config) mergeKeyFiles(ctx context.Context, id uint32, sh *wallet.Shard, journal *journal.Journal) error {
	own, lacking := keyfiles.DirOf(cfg.Node.Data, id), 0
	for _, f := range sh.KeyFiles() {
		_, absent := own.Read(f)
		for _, data := range cfg.OtherDirs {
			if absent == nil {
				break
			}
			var content []byte
			if content, absent = keyfiles.DirOf(data, id).Read(f); absent == nil {
				if err := own.Write(f, content); err != nil {
					return fmt.Errorf("merge the idempotency keys: %w", err)
				}
			}
		}
		if absent != nil && !own.WrittenOff(f) && own.Rebuild(ctx, sh, f, journal.Scan) != nil {
			lacking++
		}
	}
	if lacking > 0 {
		cfg.lostKeyFiles = append(cfg.lostKeyFiles, fmt.Sprintf("%d files of idempotency keys of shard %d", lacking, id))
	}
	return ctx.Err()
}
