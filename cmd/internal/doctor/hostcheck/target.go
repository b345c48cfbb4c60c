package hostcheck

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

const targetTimeout = 10 * time.Second

// reachable checks that this host can list the target that node.yaml has under key. A
// node can run without its targets, so a failure is only a warning.
func reachable(key string, cfg config.Target) []finding.Finding {
	if cfg.URL == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), targetTimeout)
	defer cancel()
	store, err := target.Open(cfg)
	if err == nil {
		_, err = store.Dirs(ctx, "")
		err = errors.Join(err, store.Close())
	}
	if err != nil {
		return []finding.Finding{finding.Warn(key, err.Error(), "make the target available, or correct `"+key+"` in node.yaml")}
	}
	return []finding.Finding{finding.Good(key, cfg.URL+" is readable")}
}
