package rebuild

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/internal/cluster/keyfiles"
	"github.com/edgereel/edgereel/wallet"
)

// mergeKeyFiles copies the files of idempotency keys that this node lacks from the other
// survivors, and describes those that nobody has. The files are named after their content, so
// they can go straight into the data directory.
func (cfg *Config) mergeKeyFiles(shards map[uint32]*wallet.Shard) (missing []string, err error) {
	for _, id := range slices.Sorted(maps.Keys(shards)) {
		own, lacking := keyfiles.DirOf(cfg.Node.Data, id), 0
		for _, f := range shards[id].KeyFiles() {
			_, absent := own.Read(f)
			for _, data := range cfg.OtherDirs {
				if absent == nil {
					break
				}
				var content []byte
				if content, absent = keyfiles.DirOf(data, id).Read(f); absent == nil {
					if err := own.Write(f, content); err != nil {
						return nil, err
					}
				}
			}
			if absent != nil && !own.WrittenOff(f) {
				lacking++
			}
		}
		if lacking > 0 {
			missing = append(missing, fmt.Sprintf("%d files of idempotency keys of shard %d", lacking, id))
		}
	}
	return missing, nil
}
