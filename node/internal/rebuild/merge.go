package rebuild

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/internal/datadir"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

// mergeBlobsAndKeys gives dir the blobs and rotated keys of all data directories, and
// describes the needed ones that none of them has.
func (cfg *Config) mergeBlobsAndKeys(ctx context.Context, dir string, releases *registry.State) (missing []string, err error) {
	modules, err := cfg.mergeBlobs(ctx, dir, releases)
	if err != nil {
		return nil, fmt.Errorf("merge the blobs: %w", err)
	}
	keys, err := cfg.mergeKeys(ctx, dir, releases.Trust())
	if err != nil {
		return nil, fmt.Errorf("merge the rotated keys: %w", err)
	}
	missing = slices.Concat(modules, keys)
	if len(missing) > 0 && !cfg.AllowMissing {
		return nil, fmt.Errorf("the new cluster would lack %s: add a survivor that has them with --from, including its key provider, or pass --allow-missing", strings.Join(missing, " and "))
	}
	return missing, nil
}

// mergeBlobs takes the first intact copy of each blob.
func (cfg *Config) mergeBlobs(ctx context.Context, dir string, releases *registry.State) (missing []string, err error) {
	have := map[blobs.Digest]bool{}
	for _, data := range append([]string{cfg.Node.Data}, cfg.OtherDirs...) {
		err := cloneTree(ctx, filepath.Join(data, datadir.BlobsDir), filepath.Join(dir, datadir.BlobsDir), func(from, to string) error {
			if digest, err := blobs.ParseDigest(filepath.Base(from)); err == nil && !have[digest] && hasDigest(from, digest) {
				have[digest] = true
				return linkOrCopy(from, to)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, r := range releases.Releases("") {
		if (r.Phase == registry.Live || r.Phase == registry.Canary) && !have[blobs.Digest(r.Module)] {
			missing = append(missing, fmt.Sprintf("the module of %s %s", r.Game, r.Version))
		}
	}
	return missing, nil
}

// mergeKeys stores the newest trust record and the secrets that it lists.
//
// A wrapped file names its key provider by a relative path, so it must be written where it
// will be read. Secrets are therefore added to the old trust directory, as the node would
// have done after fetching them, and cloned from there.
func (cfg *Config) mergeKeys(ctx context.Context, dir string, trust *registry.Trust) (missing []string, err error) {
	clone := func() error {
		return cloneTree(ctx, filepath.Join(cfg.Node.Data, keystore.Folder), filepath.Join(dir, keystore.Folder), copyFile)
	}
	if trust == nil && len(cfg.OtherDirs) == 0 {
		return nil, clone()
	}
	keys, err := cfg.openKeys(cfg.Node.Data, trust)
	if err != nil {
		return nil, err
	}
	keys.LoadMissingSecrets()
	for _, key := range keys.View().Record().Keys {
		// The new cluster gets its own CA.
		if key.Kind == keystore.KindAuthority || !slices.Contains(keys.View().MissingSecrets(), key.ID) {
			continue
		}
		secret, reason := cfg.findSecret(key.ID)
		if secret != nil {
			if err := keys.SaveSecret(secret); err != nil {
				return nil, err
			}
		} else if key.State != keystore.Staged { // nothing has used a staged key
			missing = append(missing, fmt.Sprintf("the %s key %s (%s)", key.Kind, key.ID, reason))
		}
	}
	if err := clone(); err != nil {
		return nil, err
	}
	if keys, err = cfg.openKeys(dir, trust); err != nil {
		return nil, err
	}
	return missing, keys.SaveRecord()
}

// openKeys opens the keys in a data directory and adopts, in memory, the newest record of
// the registry and the other directories. A cached record can be ahead of the registry.
func (cfg *Config) openKeys(data string, trust *registry.Trust) (*keystore.Store, error) {
	open := func(data string) (*keystore.Store, error) {
		node := cfg.Node
		node.Data = data
		return keystore.OpenForService(&node, cfg.Now, cfg.Rand)
	}
	keys, err := open(data)
	if err != nil {
		return nil, err
	}
	for _, dir := range cfg.OtherDirs {
		other, err := open(dir)
		if err != nil {
			return nil, err
		}
		record := other.View().Record()
		if record.Origin == keystore.FromUncheckedFile {
			continue
		}
		text, err := json.Marshal(record)
		if err == nil {
			err = keys.UpdateRecord(text, record.Origin)
		}
		if err != nil {
			return nil, err
		}
	}
	if trust == nil {
		return keys, nil
	}
	return keys, keys.UpdateRecord(trust.Record, keystore.FromRegistry)
}

// findSecret returns a key's secret, or the reason why no data directory supplies it.
func (cfg *Config) findSecret(id string) (secret []byte, reason string) {
	reason = "no intact copy"
	for _, data := range append([]string{cfg.Node.Data}, cfg.OtherDirs...) {
		secret, err := secretfile.Read(filepath.Join(data, keystore.Folder, id+".key"))
		if err == nil && keystore.KeyID(secret) == id {
			return secret, ""
		}
		if err != nil && !os.IsNotExist(err) {
			reason = err.Error()
		}
	}
	return nil, reason
}
