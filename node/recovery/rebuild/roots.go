package rebuild

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/shards/datadir"
)

// mergeRoots gives this node the survivors' longest roots file of a shard, because the roots of
// pruned history cannot be computed again. It writes in place, which is safe even if the recovery
// fails: a node uses only the entries that lead to its own chain hash.
func (cfg *Config) mergeRoots(shard uint32) error {
	path := func(data string) string { return filepath.Join(data, datadir.RootsDir, fmt.Sprint(shard)) }
	best, bestBytes := cfg.Node.Data, int64(0)
	for _, data := range append([]string{cfg.Node.Data}, cfg.OtherDirs...) {
		info, err := os.Stat(path(data))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err == nil && info.Size() > bestBytes {
			best, bestBytes = data, info.Size()
		}
	}
	if best == cfg.Node.Data {
		return nil
	}
	roots, err := os.ReadFile(path(best))
	if err == nil {
		err = durable.MakeDirs(filepath.Dir(path(cfg.Node.Data)))
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(path(cfg.Node.Data), roots, 0o600)
}
