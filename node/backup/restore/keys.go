package restore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// NodeConfig loads a restored node's configuration. It ignores the environment, whose
// overrides could point at a running node's data directory, archive or backup.
func NodeConfig(folder provision.Folder, node string) (config.Config, error) {
	return config.LoadWith(folder.Config(node), nil)
}

// provision creates the CA and the nodes' files around the keys from the backup.
func (r *run) provision(context.Context) error {
	files, keys := r.folder.Keys(), r.newest.Keys
	if err := durable.MakeDirs(filepath.Dir(files.Seeds)); err != nil {
		return err
	}
	for path, text := range map[string][]byte{files.Seeds: keys.Seeds, files.Tokens: keys.Tokens, files.Directory: keys.Directory} {
		if err := secretfile.WriteWrapped(path, text, r.folder.Identity()); err != nil {
			return err
		}
	}
	if _, err := provision.Prepare(r.folder, r.plan, r.cfg.Now()); err != nil {
		return err
	}
	if err := r.keepCredentials(); err != nil {
		return fmt.Errorf("keep the credentials: %w", err)
	}
	for _, n := range r.plan.Nodes {
		if err := r.writeTrust(n.Node); err != nil {
			return fmt.Errorf("write the keys of %s: %w", n.Node, err)
		}
	}
	return nil
}

// writeTrust gives a node the newest trust record, and a voter the rotated keys. An edge
// needs the record too, or it would accept a revoked token key until it reaches a voter.
func (r *run) writeTrust(node string) error {
	cfg, err := r.folder.Load(node)
	if err != nil {
		return err
	}
	store, err := keystore.Open(&cfg, r.cfg.Now, r.cfg.Rand)
	if err != nil {
		return err
	}
	err = store.UpdateRecord(r.newest.Keys.TrustRecord, keystore.FromCache)
	if record := r.registryTrustRecord(); record != nil {
		err = errors.Join(err, store.UpdateRecord(record, keystore.FromRegistry))
	}
	if err != nil {
		return err
	}
	if cfg.HasRole(config.RoleVoter) {
		if err := r.saveRotatedKeys(store); err != nil {
			return err
		}
		r.directory = store.View().Directory
	}
	return store.SaveRecord()
}

func (r *run) saveRotatedKeys(store *keystore.Store) (err error) {
	for _, id := range store.View().MissingSecrets() {
		if secret := r.newest.Keys.Rotated[id]; secret != nil { // checkKeys has reported the others
			err = errors.Join(err, store.SaveSecret(secret))
		}
	}
	return err
}
