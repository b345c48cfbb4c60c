package rebuild

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/backup/clone"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/blobs"
)

// mergeBlobsAndKeys copies the blobs and rotated keys from all surviving data
// directories into dir. It returns a description of each required game module or key
// that it could not find. A missing item is an error unless AllowMissing is set.
func (cfg *Config) mergeBlobsAndKeys(ctx context.Context, dir string, releases *registry.State) (missing []string, err error) {
	modules, err := cfg.mergeBlobs(ctx, dir, releases)
	if err != nil {
		return nil, fmt.Errorf("merge the blobs: %w", err)
	}
	keys, err := cfg.mergeKeys(ctx, dir, releases.Trust())
	if err != nil {
		return nil, fmt.Errorf("merge the rotated keys: %w", err)
	}
	missing = slices.Concat(modules, keys, cfg.lostKeyFiles)
	if len(missing) > 0 && !cfg.AllowMissing {
		return nil, fmt.Errorf("the new cluster would lack %s: add a survivor that has them with --from, including its key provider, or pass --allow-missing", strings.Join(missing, " and "))
	}
	return missing, nil
}

// mergeBlobs searches the surviving data directories and clones the first intact copy
// of each blob into dir. It returns a description of each live or canary module that
// it could not find.
func (cfg *Config) mergeBlobs(ctx context.Context, dir string, releases *registry.State) (missing []string, err error) {
	have := map[blobs.Digest]bool{}
	for _, data := range cfg.dataDirs() {
		err := clone.Tree(ctx, filepath.Join(data, datadir.BlobsDir), filepath.Join(dir, datadir.BlobsDir), func(from, to string) error {
			if digest, err := blobs.ParseDigest(filepath.Base(from)); err == nil && !have[digest] && hasDigest(from, digest) {
				have[digest] = true
				return clone.LinkOrCopy(from, to)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, r := range releases.Releases("") {
		if releases.TakesRounds(r) && !have[blobs.Digest(r.Module)] {
			missing = append(missing, fmt.Sprintf("the module of %s %s", r.Game, r.Version))
		}
	}
	return missing, nil
}

// mergeKeys writes the newest trust record, and the secret keys that the record lists,
// into dir.
//
// The secrets are first saved in this node's old trust directory and then copied to
// dir. They cannot be saved in dir directly: an encrypted key file refers to its key
// provider by a relative path, which would be wrong once Finish has moved the file.
func (cfg *Config) mergeKeys(ctx context.Context, dir string, trust *registry.Trust) (missing []string, err error) {
	copyKeys := func() error {
		return clone.Tree(ctx, filepath.Join(cfg.Node.Data, keystore.Folder), filepath.Join(dir, keystore.Folder), clone.Copy)
	}
	if trust == nil && len(cfg.OtherDirs) == 0 {
		return nil, copyKeys()
	}
	keys, err := cfg.openKeys(cfg.Node.Data, trust)
	if err != nil {
		return nil, err
	}
	keys.LoadMissingSecrets()
	for _, key := range keys.View().Record().Keys {
		// Skip the keys that this node already has. Also skip CA keys, because the new
		// cluster gets its own CA.
		if key.Kind == keystore.KindAuthority || !slices.Contains(keys.View().MissingSecrets(), key.ID) {
			continue
		}
		secret, reason := cfg.findSecret(key.ID)
		if secret != nil {
			if err := keys.SaveSecret(secret); err != nil {
				return nil, err
			}
		} else if key.State != keystore.Staged { // a staged key was never used, so losing it is harmless
			missing = append(missing, fmt.Sprintf("the %s key %s (%s)", key.Kind, key.ID, reason))
		}
	}
	if err := copyKeys(); err != nil {
		return nil, err
	}
	if keys, err = cfg.openKeys(dir, trust); err != nil {
		return nil, err
	}
	return missing, keys.SaveRecord()
}

// openKeys opens the key store of a data directory and updates it, in memory, to the
// newest trust record. It considers the registry's record and the records cached in
// OtherDirs, because a cached record can be newer than the surviving registry's.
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
	for _, data := range cfg.dataDirs() {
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
