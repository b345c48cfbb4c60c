package processes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// Administer runs a command of the node's binary with a cluster file that has the token, and
// returns its standard output.
func (c *Cluster) Administer(ctx context.Context, token string, args ...string) ([]byte, error) {
	var nodes []map[string]string
	for _, n := range c.ClientNodes() {
		nodes = append(nodes, map[string]string{"node": n.Name, "region": n.Region, "api": n.Address})
	}
	file := filepath.Join(c.cfg.Dir, "cluster.json")
	text, err := json.Marshal(map[string]any{"schema": 1, "ca": provision.Folder(c.cfg.Dir).CA(), "nodes": nodes, "operator_token": token})
	if err = errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		return nil, err
	}
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, c.cfg.Executable, args...)
	cmd.Stderr, cmd.Env = &messages, append(child.WithoutSettings(os.Environ()), "EDGEREEL_CLUSTER="+file)
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("run %s: %w: %s", cmd, err, &messages)
	}
	return out, nil
}

// ReplaceFiles gives a stopped node the files in a directory, or none if that is "". It keeps
// the node's log.
func (c *Cluster) ReplaceFiles(name, from string) error {
	m, err := c.member(name)
	if err != nil {
		return err
	}
	log, err := os.ReadFile(m.logFile())
	if err = errors.Join(err, os.RemoveAll(m.dir)); from == "" {
		err = errors.Join(err, os.Mkdir(m.dir, 0o700))
	} else {
		err = errors.Join(err, os.Rename(from, m.dir))
	}
	// New files would make the node listen on the proxy's port.
	m.env = []string{"EDGEREEL_ADDRESSES_PUBLIC=" + m.real.String(), "EDGEREEL_ADDRESSES_ADMIN=" + m.admin.String()}
	return errors.Join(err, os.WriteFile(m.logFile(), log, 0o600)) //nolint:gosec // the cluster's own directory
}
