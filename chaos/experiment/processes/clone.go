package processes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// RunCopy runs a second process of a node, on other ports and with the given data directory,
// until it exits or ctx ends. It returns the process's output.
func (c *Cluster) RunCopy(ctx context.Context, name, dataDir string) (output string, _ error) {
	m, err := c.member(name)
	if err != nil {
		return "", err
	}
	port, err := provision.FreePorts(2)
	if err != nil {
		return "", err
	}
	if dataDir, err = filepath.Abs(dataDir); err != nil {
		return "", err
	}
	logFile := filepath.Join(m.dir, "copy.log")
	if err := os.RemoveAll(logFile); err != nil {
		return "", err
	}
	c.mu.Lock()
	p, err := c.launch(m, logFile, func() {}, "EDGEREEL_DATA="+dataDir,
		fmt.Sprintf("EDGEREEL_ADDRESSES_PUBLIC=%s:%d", provision.Loopback, port), fmt.Sprintf("EDGEREEL_ADDRESSES_ADMIN=%s:%d", provision.Loopback, port+1))
	c.mu.Unlock()
	if err != nil {
		return "", fmt.Errorf("start a copy of %s: %w", name, err)
	}
	defer context.AfterFunc(ctx, p.Kill)()
	<-p.ended
	text, err := os.ReadFile(logFile)
	return string(text), err
}
