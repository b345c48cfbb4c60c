package rebuild

import (
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/internal/backup/lineage"
)

var errUsedID = errors.New("the cluster ID has been used before")

// checkLineage rejects an ID that a survivor knows from a restore. The new cluster would inherit
// that role, and so count as a test copy or refuse writes (PROTOCOL 46).
func (cfg *Config) checkLineage() error {
	for _, dir := range append([]string{cfg.Node.Data}, cfg.OtherDirs...) {
		tree, _ := lineage.Load(dir) // a damaged file must not prevent a recovery
		known := tree.Of(cfg.Cluster)
		startsOver := known.Revision == 0 && known.Parent == cfg.Node.Cluster // only a recovery writes revision 0
		if !startsOver && slices.Contains(tree.Clusters(), cfg.Cluster) {
			return fmt.Errorf("%w: `edgereel backup list` shows %q, so pass a new ID to --to", errUsedID, cfg.Cluster)
		}
	}
	return nil
}
