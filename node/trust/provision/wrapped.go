package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/transport"
)

// Identity returns the path of the age identity that unwraps the administrators' keys.
// It exists only with Plan.Apart.
func (f Folder) Identity() string { return filepath.Join(string(f), secretfile.IdentityFile) }

// nodeKey returns the path of a node's private key. The node's other secrets are
// wrapped in the same way.
func (f Folder) nodeKey(name string) string { return filepath.Join(f.Node(name), transport.KeyFile) }

// makeKeys makes the shared keys that are not there yet.
func (c *Cluster) makeKeys(now time.Time) error {
	keys := c.Keys()
	if !c.plan.Apart {
		return seeds.MakeMissing(keys, now)
	}
	ring, ringErr := seeds.NewRing(nil, now)
	tokens, tokensErr := seeds.NewTokens(nil, now)
	directory, directoryErr := seeds.NewDirectory(nil)
	if err := errors.Join(ringErr, tokensErr, directoryErr); err != nil {
		return fmt.Errorf("make the keys: %w", err)
	}
	return errors.Join(c.saveWrapped(keys.Seeds, ring.Save), c.saveWrapped(keys.Tokens, tokens.Save), c.saveWrapped(keys.Directory, directory.Save))
}

// saveWrapped stores an encrypted secret at path, unless path exists. It first creates
// an empty encrypted file and then calls save to overwrite it. save keeps the
// encryption of the file that it replaces, so the plaintext never reaches the disk.
// The file has a temporary name until then, so a crash cannot leave an empty key at
// path.
func (c *Cluster) saveWrapped(path string, save func(path string) error) error {
	if !missing(path) {
		return nil
	}
	fresh := path + ".new"
	err := secretfile.WriteWrapped(fresh, nil, c.Identity())
	if err == nil {
		err = save(fresh)
	}
	if err == nil {
		err = os.Rename(fresh, path)
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

// wrapFirstKey wraps a new node's private key with its own age identity, if Plan.Apart
// is set.
func (c *Cluster) wrapFirstKey(name string, key []byte) error {
	if !c.plan.Apart || !missing(c.nodeKey(name)) {
		return nil
	}
	if err := os.MkdirAll(c.Node(name), 0o700); err != nil {
		return fmt.Errorf("create the node's directory: %w", err)
	}
	return secretfile.WriteWrapped(c.nodeKey(name), key, filepath.Join(c.Node(name), secretfile.IdentityFile))
}

func missing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}
