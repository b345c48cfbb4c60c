package keystore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
)

const (
	// ConfigFile is the name of a node's configuration file.
	ConfigFile = "node.yaml"
	// joinKeyFile holds the private key until the join is complete, so that a retry
	// uses the same key.
	joinKeyFile = "join-key.pem"
)

// Host performs the local part of a join, on the machine where the node will run.
type Host struct {
	// Folder is the directory for the node's files. An existing node.yaml and its data
	// are kept.
	Folder        string
	Cluster, Node string
	// Listen and Admin override the default addresses in a new node.yaml.
	Listen, Admin string
	// LastIndex returns the highest last index of the Raft logs in the data directory.
	LastIndex func(config.Config) (uint64, error)
}

// Config returns the path of the node's configuration.
func (h Host) Config() string { return filepath.Join(h.Folder, ConfigFile) }

// Join generates a private key, calls redeem to exchange the join token, and writes
// the files from the response.
func (h Host) Join(redeem func(*edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error)) (config.Config, error) {
	before, err := h.before()
	if err != nil {
		return before, err
	}
	req := &edgereelv1.JoinRequest{}
	if req.HasData, err = h.hasData(before); err != nil {
		return before, err
	}
	key, err := h.key(before.Identity.Key)
	if err == nil {
		req.CertificateRequest, err = transport.CertificateRequest(key)
	}
	if err != nil {
		return before, fmt.Errorf("make the node's private key: %w", err)
	}
	res, err := redeem(req)
	if err != nil {
		return before, err
	}
	cfg, err := h.install(before, key, res)
	if err != nil {
		return cfg, fmt.Errorf("write the node's files (correct that and repeat the command): %w", err)
	}
	return cfg, os.Remove(filepath.Join(h.Folder, joinKeyFile))
}

// before returns the directory's existing configuration. If there is none, only Data
// is set.
func (h Host) before() (config.Config, error) {
	if _, err := os.Stat(h.Config()); errors.Is(err, fs.ErrNotExist) {
		return config.Config{Data: filepath.Join(h.Folder, "data")}, os.MkdirAll(h.Folder, 0o700)
	}
	cfg, err := config.Read(h.Config())
	if err == nil && (cfg.Cluster != h.Cluster || cfg.Node != h.Node) {
		err = fmt.Errorf("%s is for node %s of cluster %s, the token for %s of %s: choose another directory", h.Config(), cfg.Node, cfg.Cluster, h.Node, h.Cluster)
	}
	return cfg, err
}

// hasData reports whether the node has replicated data. It checks the Raft logs,
// because a single start on an empty disk also creates files.
func (h Host) hasData(cfg config.Config) (bool, error) {
	entries, err := os.ReadDir(cfg.Data)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read the data directory: %w", err)
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != Folder && e.Name() != "lost+found" }) {
		return false, nil
	}
	if storage.BegunAnew(cfg.Data) { // the node was about to come back as a new member
		return false, nil
	}
	cfg.Cluster, cfg.Node = h.Cluster, h.Node
	last, err := h.LastIndex(cfg)
	switch {
	case storage.IsDamage(err): // the node repairs corruption at startup
		return true, nil
	case err != nil:
		return false, fmt.Errorf("%w; stop the node if it runs; otherwise keep this directory, and join into a new one", err)
	case last == 1: // only the bootstrap entry, which would make the node consider itself a voter
		return false, fmt.Errorf("%s holds no ledger, since the node was started on an empty disk: mount the right volume if it still exists, or else empty that directory, and repeat the command", cfg.Data)
	}
	return last > 0, nil
}

// key returns the private key for the join, generating and storing it if necessary. If
// the node has a previous key file at the path earlier, the new file is protected in
// the same way. Otherwise it is encrypted with the node's own age identity file.
func (h Host) key(earlier string) ([]byte, error) {
	path := filepath.Join(h.Folder, joinKeyFile)
	if _, err := os.Stat(path); err == nil {
		return secretfile.Read(path)
	}
	key, err := transport.NewKeyPEM()
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(earlier); err == nil {
		return key, secretfile.Write(path, key, earlier)
	}
	return key, secretfile.WriteWrapped(path, key, filepath.Join(h.Folder, secretfile.IdentityFile))
}

func (h Host) install(cfg config.Config, key []byte, res *edgereelv1.JoinResponse) (_ config.Config, err error) {
	var sent config.Config
	if err := yamledit.Unmarshal(res.GetFiles()[ConfigFile], &sent); err != nil {
		return cfg, fmt.Errorf("read the configuration that the cluster sent: %w", err)
	}
	if cfg.Node == "" {
		if cfg, err = h.writeConfig(sent); err != nil {
			return cfg, err
		}
	}
	votes := sent.HasRole(config.RoleVoter)
	if cfg.Region != sent.Region || cfg.HasRole(config.RoleVoter) != votes || cfg.Self().Public != sent.Self().Public {
		return cfg, fmt.Errorf("the token is for %v in %s at %s, and %s says otherwise: correct or remove that file", sent.Roles, sent.Region, sent.Self().Public, h.Config())
	}
	files := res.GetFiles()
	if err := h.checkKept(cfg, sent, files); err != nil {
		return cfg, err
	}
	err = errors.Join(durable.WriteFile(cfg.Identity.CA, files[sent.Identity.CA], 0o644), durable.WriteFile(cfg.Identity.Cert, files[sent.Identity.Cert], 0o644))
	for path, text := range map[string][]byte{
		cfg.Identity.Key: key, cfg.Keys.Seeds: files[sent.Keys.Seeds], cfg.Keys.Tokens: files[sent.Keys.Tokens],
		cfg.Keys.Directory: files[sent.Keys.Directory], cfg.Keys.Authority: files[sent.Keys.Authority],
	} {
		// Keep existing shared keys, because other nodes may use the same files.
		if _, missing := os.Stat(path); path != "" && text != nil && (missing != nil || path == cfg.Identity.Key) {
			err = errors.Join(err, secretfile.Write(path, text, filepath.Join(h.Folder, joinKeyFile)))
		}
	}
	if err == nil && votes {
		cfg, err = config.Join(h.Config(), nil, true)
	}
	if err != nil {
		return cfg, err
	}
	return cfg, installTrust(&cfg, res)
}

// checkKept returns an error if the configuration or key files already on this host do
// not match those that the cluster sent. With mismatched files, the node would fail to
// find wallets, or would encrypt seeds that no other node can decrypt (PROTOCOL 1).
func (h Host) checkKept(cfg, sent config.Config, files map[string][]byte) error {
	var errs []error
	if kept, ours := shardIDs(cfg), shardIDs(sent); !slices.Equal(kept, ours) {
		errs = append(errs, fmt.Errorf("%s has the shards %d, and the cluster has %d: correct or remove that file", h.Config(), kept, ours))
	}
	for _, key := range []struct{ path, name string }{
		{cfg.Keys.Seeds, sent.Keys.Seeds}, {cfg.Keys.Tokens, sent.Keys.Tokens}, {cfg.Keys.Directory, sent.Keys.Directory},
	} {
		if _, missing := os.Stat(key.path); missing != nil || files[key.name] == nil {
			continue
		}
		kept, err := secretfile.ReadText(key.path)
		if err == nil && !seeds.Related(kept, files[key.name]) {
			err = fmt.Errorf("%s has no key of this cluster: move it away", key.path)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func shardIDs(cfg config.Config) []uint32 {
	var ids []uint32
	for _, s := range cfg.Shards {
		ids = append(ids, s.ID)
	}
	slices.Sort(ids)
	return ids
}

func (h Host) writeConfig(cfg config.Config) (config.Config, error) {
	cfg.Addresses.Public, cfg.Addresses.Admin = cmp.Or(h.Listen, cfg.Addresses.Public), cmp.Or(h.Admin, cfg.Addresses.Admin)
	complete := cfg
	if err := complete.Complete(); err != nil {
		return cfg, err
	}
	if err := cfg.Write(h.Config()); err != nil {
		return cfg, err
	}
	return config.Read(h.Config())
}

// installTrust stores the trust record and the secrets, and then loads the identity as
// the node will at startup.
func installTrust(cfg *config.Config, res *edgereelv1.JoinResponse) error {
	record, err := decodeRecord(res.GetRecord(), cfg.Cluster, FromCache)
	if err == nil {
		err = (&Store{cfg: cfg}).writeRecord(record)
	}
	if err != nil {
		return err
	}
	s, err := Open(cfg, time.Now, nil)
	if err != nil {
		return err
	}
	if _, unfit := s.View().from.tokens.Issuer(cfg.Cluster, nil); unfit != nil && cfg.HasRole(config.RoleVoter) {
		return fmt.Errorf("%s and %s are the keys of an edge: remove them", cfg.Keys.Tokens, cfg.Keys.Directory)
	}
	for _, secret := range res.GetSecrets() {
		err = errors.Join(err, s.SaveSecret(secret))
	}
	return errors.Join(err, s.ReadIdentity())
}
