package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
)

// openSource selects the newest state of a backup. The caller closes the result's Store.
func (f targetFlags) openSource(ctx context.Context, identityFile string) (cfg restore.Config, err error) {
	if cfg, err = f.connect(); err != nil {
		return cfg, err
	}
	cfg.AtMS, cfg.Signer, cfg.Now, cfg.Rand = backup.Latest, f.Signer, time.Now, rand.Reader
	if identityFile != "" {
		cfg.Identities, err = backup.ReadIdentities(identityFile)
	}
	if err == nil && cfg.Cluster == "" {
		cfg.Cluster, err = defaultCluster(ctx, cfg.Store)
	}
	if err != nil {
		return cfg, errors.Join(err, cfg.Store.Close())
	}
	return cfg, nil
}
