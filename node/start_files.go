package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/trust/identity"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// watchFiles checks the files outside the data directory until the node is closed.
func (n *Node) watchFiles() {
	n.runUntilClose("checks of files", func(ctx context.Context) {
		n.files.Run(ctx, func() []identity.File {
			n.certificates.UpdateExpiryMetrics() // a staff token can expire without any file changing
			return slices.Concat(n.secretFiles(), n.otherFiles())
		})
	})
}

// secretFiles lists the certificates and keys. Only the certificates change without a restart.
func (n *Node) secretFiles() []identity.File {
	keys := n.cfg.Keys
	return withPaths(append(n.certificates.Files(),
		neededFile("keys.seeds", keys.Seeds, func(path string) (*seeds.Ring, error) { return seeds.LoadRing(path, nil) }),
		neededFile("keys.tokens", keys.Tokens, seeds.LoadTokens),
		neededFile("keys.directory", keys.Directory, n.loadSameDirectory),
		neededFile("keys.authority", keys.Authority, secretfile.ReadText),
	))
}

func (n *Node) loadSameDirectory(path string) (*seeds.Directory, error) {
	loaded, err := seeds.LoadDirectory(path, nil)
	if err == nil && loaded.Lookup("", "", "") != n.keys.View().SharedKeys().Directory.Lookup("", "", "") {
		return nil, errors.New("it is not the key that the data directory was created with: put the original file back")
	}
	return loaded, err
}

func (n *Node) otherFiles() []identity.File {
	files := []identity.File{neededFile("node.yaml", n.opts.ConfigFile, config.Load)}
	if !n.cfg.HasRole(config.RoleVoter) {
		return withPaths(files)
	}
	targets := map[string]config.Target{"backup.target": n.cfg.Backup.Target, "storage.archive.target": n.cfg.Storage.Archive.Target}
	for _, p := range n.cfg.RestoredFrom {
		targets[fmt.Sprintf("restored_from[%s].target", p.Cluster)] = p.Target
	}
	for setting, to := range targets {
		files = append(files,
			neededFile(setting+".ca_file", to.CAFile, func(string) (any, error) { return target.Open(to) }),
			identity.File{Setting: setting + ".credentials_file", Paths: []string{to.CredentialsFile}, Load: func() error { return target.CheckCredentialsFile(to) }})
	}
	for _, w := range n.configInForce().SeamlessWallets {
		files = append(files, identity.File{
			Setting: fmt.Sprintf("seamless_wallets[%s]", w.Operator), Paths: []string{w.KeyFile, w.CAFile}, Load: func() error { return n.casinos.Check(w) },
		})
	}
	secret := neededFile("analytics.secret_file", n.cfg.Analytics.SecretFile, reportscope.ReadSecret)
	secret.StopsStart = false
	return withPaths(append(files, secret))
}

// neededFile describes a file that a start refuses if load does.
func neededFile[T any](setting, path string, load func(string) (T, error)) identity.File {
	return identity.File{Setting: setting, Paths: []string{path}, StopsStart: true, Load: func() error {
		_, err := load(path)
		return err
	}}
}

// withPaths omits the paths that are not set, and the files that have none.
func withPaths(files []identity.File) (set []identity.File) {
	for _, f := range files {
		if f.Paths = slices.DeleteFunc(f.Paths, func(path string) bool { return path == "" }); len(f.Paths) > 0 {
			set = append(set, f)
		}
	}
	return set
}
