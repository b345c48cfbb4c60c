package rebuild

import (
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// newestPlacement returns the newest recorded placement that the survivors have cached, or
// nil. A corrupt cache is skipped, because the rebuild also checks the registry's placement.
func newestPlacement(cfg config.Config, opts RecoverOptions) (newest *placement.Placement, _ error) {
	for _, dir := range append([]string{cfg.Data}, opts.From...) {
		p, err := placement.ReadCache(dir)
		if err != nil && !errors.Is(err, placement.ErrCorrupt) {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		if p != nil && (newest == nil || p.Seq > newest.Seq) {
			newest = p
		}
	}
	return newest, nil
}

// shardsAfterRecovery returns the shards that the node will hold in the new cluster. If shards
// have been moved, that must be all of them, whichever ones it held last.
func shardsAfterRecovery(cfg config.Config, recorded *placement.Placement) (ids []uint32, _ error) {
	cfg.Cluster = "" // the new cluster ignores the recorded voters
	for _, s := range placement.Resolve(&cfg, recorded).Shards {
		if s.Holds(cfg.Node) {
			ids = append(ids, s.ID)
		} else if recorded != nil {
			return nil, fmt.Errorf("this node would not serve shard %d: set `join: true` for every shard in its configuration", s.ID)
		}
	}
	return ids, nil
}

func votersOf(recorded *placement.Placement, shard uint32) string {
	if s := recorded.Group(shard); s != nil {
		return strings.Join(s.Voters, ", ")
	}
	return "not recorded"
}
