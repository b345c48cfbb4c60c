package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/provision"
)

const nodeReadyTimeout = 2 * time.Minute

var planRegions = []string{"eu-west", "us-east", "ap-south"}

// planCluster is a cluster on loopback that is set up with an administrator's commands.
// Unlike a dev cluster, it has the production defaults and nothing polls its nodes.
type planCluster struct {
	binary, dir string
	nodes       []planNode
	// stop kills the nodes. It is also called when one of them exits.
	stop    context.CancelCauseFunc
	running sync.WaitGroup
}

type planNode struct {
	name, region string
	port, pid    int
	dir          string
}

// withPlanCluster starts one voter per region, calls use, and removes the cluster.
// If shards is 0, the binary's default applies.
func withPlanCluster(ctx context.Context, binary, parent string, shards int, use func(context.Context, *planCluster) error) (err error) {
	c := &planCluster{binary: binary}
	if c.dir, err = os.MkdirTemp(parent, "edgereel-bench-*"); err != nil {
		return fmt.Errorf("create a directory for the nodes: %w", err)
	}
	ctx, c.stop = context.WithCancelCause(ctx)
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		c.stop(nil)
		c.running.Wait()
		err = errors.Join(err, os.RemoveAll(c.dir))
	}()
	nodes, err := c.nextNodes()
	if err != nil {
		return err
	}
	plan := "cluster: bench\noperators: [{id: acme, jurisdiction: demo}]\nnodes:\n"
	for _, n := range nodes {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", n.name, n.region, n.address())
	}
	if shards != 0 {
		plan += fmt.Sprintf("shards: %d\n", shards)
	}
	if err := os.WriteFile(filepath.Join(c.dir, "plan.yaml"), []byte(plan), 0o600); err != nil {
		return err
	}
	if _, err := c.run(ctx, "", "cluster", "init", "--offline", "--plan", "plan.yaml", "--out", "bench"); err != nil {
		return err
	}
	if err := c.start(ctx, nodes); err != nil {
		return err
	}
	return use(ctx, c)
}

// nextNodes chooses the names and ports of one more node per region.
func (c *planCluster) nextNodes() (nodes []planNode, err error) {
	port, err := provision.FreePorts(2 * len(planRegions))
	for i, region := range planRegions {
		name := fmt.Sprintf("%s-%d", region, len(c.nodes)/len(planRegions)+1)
		nodes = append(nodes, planNode{name: name, region: region, port: port + 2*i, dir: filepath.Join(c.dir, "bench", "nodes", name)})
	}
	return nodes, err
}

// grow adds one voter per region and moves shards to them.
func (c *planCluster) grow(ctx context.Context) error {
	nodes, err := c.nextNodes()
	if err != nil {
		return err
	}
	for _, n := range nodes {
		token, err := c.run(ctx, "", "cluster", "invite", n.name, "--role", "voter", "--region", n.region, "--address", n.address(), "--empty")
		if err != nil {
			return err
		}
		if _, err := c.run(ctx, token, "node", "join", "-", "--out", n.dir); err != nil {
			return err
		}
	}
	if err := c.start(ctx, nodes); err != nil {
		return err
	}
	_, err = c.run(ctx, "", "cluster", "rebalance", "--yes", "--pause", "0s")
	return err
}

// start starts nodes and waits until they are ready.
func (c *planCluster) start(ctx context.Context, nodes []planNode) error {
	for _, n := range nodes {
		cmd := c.command(ctx, "node", "--config", filepath.Join(n.dir, "node.yaml"))
		var log strings.Builder
		cmd.Stderr = &log
		awaitExit, err := child.Start(cmd, syscall.SIGKILL)
		if err != nil {
			return err
		}
		n.pid = cmd.Process.Pid
		c.nodes = append(c.nodes, n)
		c.running.Go(func() {
			err := awaitExit()
			c.stop(errors.Join(fmt.Errorf("node %s exited: %s", n.name, log.String()[max(0, log.Len()-2000):]), err))
		})
	}
	for _, n := range nodes {
		if err := n.awaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *planCluster) clusterFile() string { return filepath.Join(c.dir, "bench", "cluster.json") }

// command drops the user's EDGEREEL_ variables, which may name a real cluster.
func (c *planCluster) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.binary, args...)
	cmd.Dir, cmd.WaitDelay = c.dir, time.Second
	cmd.Env = child.WithoutSettings(cmd.Environ())
	return cmd
}

// run runs a command against this cluster and returns its standard output.
func (c *planCluster) run(ctx context.Context, input string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := c.command(ctx, args...)
	cmd.Env = append(cmd.Env, "EDGEREEL_CLUSTER="+c.clusterFile())
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return string(output), nil
}

func (n planNode) address() string { return fmt.Sprintf("%s:%d", provision.Loopback, n.port) }

func (n planNode) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, nodeReadyTimeout)
	defer cancel()
	for {
		_, err := n.get(ctx, "/readyz")
		if err == nil {
			return nil
		}
		if !wait.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("node %s did not become ready: %w", n.name, err)
		}
	}
}

// get reads a page from the node's admin address.
func (n planNode) get(ctx context.Context, path string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:%d%s", provision.Loopback, n.port+1, path), nil)
	if err != nil {
		return "", err
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("get %s: %s: %s", path, res.Status, text)
	}
	return string(text), errors.Join(err, res.Body.Close())
}
