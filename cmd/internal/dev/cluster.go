package dev

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/bounded"
)

const (
	// stopTime is how long the nodes get for a graceful shutdown.
	stopTime = 10 * time.Second
	// restartDelay leaves time to observe an outage before the node restarts.
	restartDelay = 2 * time.Second
)

// cluster holds the three node processes and their last observed state. The goroutine
// of Run owns it; other goroutines communicate through the channels.
type cluster struct {
	o      Options
	l      layout
	nodes  [len(sites)]nodeState
	ended  chan exit
	orders chan func()
	file   clusterfile.File
	// operatorOnlyToken has the rights of a real brand. The token in file has every role.
	operatorOnlyToken string
	client            *client.Client
	admin             *http.Client
	games             []string
	// casino is nil unless the sandbox wallet runs.
	casino *sandboxWallet
	// lostOne is true once any node has been shown as lost.
	lostOne bool
}

// nodeState is the last displayed state of one node.
type nodeState struct {
	process *os.Process
	pid     int
	// running is true while the process exists. adopted is true if the user started it
	// manually.
	running, adopted bool
	// up is false from when the node is shown as "lost" until it is shown as "back".
	up        bool
	silent    int
	restartAt time.Time
	leads     view
}

func newCluster(o Options, l layout) *cluster {
	return &cluster{
		o: o, l: l, orders: make(chan func()),
		// Sends never block, because a node is restarted only after its previous exit
		// has been received.
		ended: make(chan exit, 2*len(sites)),
		admin: &http.Client{Timeout: pollTimeout},
	}
}

func (c *cluster) start(i int) error {
	process, err := start(c.o.Executable, c.l, i, c.ended)
	if err != nil {
		return err
	}
	n := &c.nodes[i]
	n.process, n.pid, n.running, n.adopted, n.restartAt = process, process.Pid, true, false, time.Time{}
	return nil
}

// getReady starts the nodes and returns when players can play.
func (c *cluster) getReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, c.o.ReadyTimeout, fmt.Errorf("timed out after %s", c.o.ReadyTimeout))
	defer cancel()
	for i := range sites {
		if err := c.start(i); err != nil {
			return err
		}
	}
	if err := c.awaitNodes(ctx); err != nil {
		return err
	}
	// Keep watching for exits while the wallets are funded.
	funded := make(chan error, 1)
	go func() { funded <- c.fund(ctx) }()
	select {
	case err := <-funded:
		if err != nil {
			return err
		}
	case e := <-c.ended:
		cancel()
		<-funded //nolint:errcheck // only wait; the node's exit is the real error
		return c.endedEarly(e)
	}
	if err := c.writeFile(); err != nil || c.o.Quiet {
		return err
	}
	// Make this cluster the default for other commands. This happens at startup and
	// not on node restarts, so that a newer dev cluster stays the default.
	//
	// Remember fails if there is no home directory. The user must then pass --cluster.
	_ = clusterfile.Remember(c.l.clusterFile())
	return nil
}

// awaitNodes waits until every node reports that it is ready.
func (c *cluster) awaitNodes(ctx context.Context) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		var waiting []string
		for i, s := range sites {
			if answer := c.askReady(ctx, i); !answer.ready {
				waiting = append(waiting, s.node+": "+answer.reason)
			}
		}
		if len(waiting) == 0 {
			return nil
		}
		select {
		case e := <-c.ended:
			return c.endedEarly(e)
		case <-ctx.Done():
			return fmt.Errorf("%w; waiting for %s", context.Cause(ctx), strings.Join(waiting, ", "))
		case <-tick.C:
		}
	}
}

func (c *cluster) endedEarly(e exit) error {
	c.nodes[e.site].running = false
	text := fmt.Sprintf("%s %s before it was ready", sites[e.site].node, e.reason)
	if tail := lastLines(c.l.logFile(e.site), 5); tail != "" {
		text += "; the end of its log:\n" + tail
	}
	return errors.New(text)
}

func (c *cluster) writeFile() error {
	c.file.CA = c.l.CA()
	c.file.Nodes = nil
	for i, s := range sites {
		c.file.Nodes = append(c.file.Nodes, clusterfile.Node{
			Node: s.node, Region: s.region, PID: c.nodes[i].pid, API: c.l.network.reach[i], Admin: c.l.admin(i),
		})
	}
	if c.brand() == seamlessOperatorID {
		c.file.Sandbox = clusterfile.Sandbox{URL: c.casino.url, Key: c.casino.key}
	}
	asOperator := clusterfile.File{CA: c.file.CA, Nodes: c.file.Nodes, Players: c.file.Players, OperatorToken: c.operatorOnlyToken, Sandbox: c.file.Sandbox}
	if err := clusterfile.Write(c.l.operatorFile(), &asOperator); err != nil {
		return err
	}
	return clusterfile.Write(c.l.clusterFile(), &c.file)
}

// watch prints cluster events until ctx is done.
func (c *cluster) watch(ctx context.Context) {
	for i := range c.nodes {
		c.nodes[i].up = true // the guide has listed them
	}
	looking, stopLooking := context.WithCancel(ctx)
	looks := make(chan pollResult)
	looked := make(chan struct{})
	go func() {
		defer close(looked)
		c.pollLoop(looking, looks)
	}()
	defer func() {
		stopLooking()
		<-looked
	}()
	for {
		select {
		case e := <-c.ended:
			c.nodeEnded(e)
		case do := <-c.orders:
			do()
		case seen := <-looks:
			c.compare(seen, time.Now())
		case <-ctx.Done():
			c.show("", "stopping")
			return
		}
	}
}

func (c *cluster) nodeEnded(e exit) {
	n := &c.nodes[e.site]
	if n.pid != e.pid {
		return // the node already has a new process
	}
	n.running = false
	c.showLost(e.site, e.reason)
	if c.o.Restart {
		n.restartAt = time.Now().Add(max(restartDelay, c.o.RestartDelay))
		return
	}
	c.showMore("start it again: %s", c.nodeCommand(e.site))
}

// compare prints the changes since the previous poll and restarts nodes that are due.
func (c *cluster) compare(seen pollResult, now time.Time) {
	for i := range sites {
		n, s := &c.nodes[i], seen.nodes[i]
		c.adopt(i, s)
		if !n.restartAt.IsZero() && now.After(n.restartAt) {
			c.restart(i, now)
		}
		switch {
		case s.answers:
			n.silent = 0
		case n.running:
			n.silent++
		}
		switch {
		case s.ready && !n.up && (n.running || n.adopted):
			n.up = true
			c.show(sites[i].node, "back (pid %d)", n.pid)
		case n.up && n.silent >= 3:
			c.showLost(i, "does not respond")
			c.showMore("if it is frozen: kill -CONT %d", n.pid)
		}
	}
	c.compareLeads(seen)
}

func (c *cluster) restart(i int, now time.Time) {
	err := c.start(i)
	if err == nil {
		err = c.writeFile()
	} else {
		c.nodes[i].restartAt = now.Add(restartDelay)
	}
	if err != nil {
		c.show(sites[i].node, "restart: %v", err)
	}
}

// adopt starts tracking a process that the user started manually to replace a lost
// node, so that it is listed and stopped with the others.
func (c *cluster) adopt(i int, s nodePoll) {
	n := &c.nodes[i]
	if n.adopted && !alive(n.pid) {
		n.running, n.adopted = false, false
		c.showLost(i, "has exited")
		c.showMore("start it again: %s", c.nodeCommand(i))
		return
	}
	if n.running || !s.answers || s.pid == 0 || s.pid == n.pid || !alive(s.pid) {
		return
	}
	process, err := os.FindProcess(s.pid)
	if err != nil {
		return
	}
	n.process, n.pid, n.running, n.adopted, n.silent, n.restartAt = process, s.pid, true, true, 0, time.Time{}
	if err := c.writeFile(); err != nil {
		c.show("", "%v", err)
	}
}

// close stops all processes and waits for them to exit.
func (c *cluster) close() {
	if c.client != nil {
		_ = c.client.Close()
	}
	c.admin.CloseIdleConnections()
	_ = os.Remove(c.l.clusterFile())
	_ = os.Remove(c.l.operatorFile())
	for i := range c.nodes {
		if n := &c.nodes[i]; n.running {
			_ = n.process.Signal(syscall.SIGTERM)
			thaw(n.process)
		}
	}
	if !c.awaitEnd(stopTime) {
		for i := range c.nodes {
			if n := &c.nodes[i]; n.running {
				c.show(sites[i].node, "did not stop within %s and is killed", stopTime)
				_ = n.process.Kill()
			}
		}
		c.awaitEnd(stopTime)
	}
}

// awaitEnd waits for all node processes to exit. It returns false if the time limit
// expires first.
func (c *cluster) awaitEnd(limit time.Duration) bool {
	deadline := time.NewTimer(limit)
	defer deadline.Stop()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		left := false
		for i := range c.nodes {
			n := &c.nodes[i]
			if n.adopted && !alive(n.pid) {
				n.running, n.adopted = false, false
			}
			left = left || n.running
		}
		if !left {
			return true
		}
		select {
		case e := <-c.ended:
			if n := &c.nodes[e.site]; n.pid == e.pid {
				n.running = false
			}
		case <-tick.C:
		case <-deadline.C:
			return false
		}
	}
}

// readPID returns the process ID in a PID file, or 0 if it cannot be read.
func readPID(path string) int {
	text, err := bounded.ReadFile(path, bounded.TextBytes)
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0
	}
	return pid
}

// self returns the command that runs this binary, for use in printed hints.
func (c *cluster) self() string {
	if strings.Contains(c.o.Executable, "go-build") {
		return "go run ./cmd/edgereel"
	}
	return c.o.Executable
}

func (c *cluster) nodeCommand(i int) string {
	return c.self() + " node --config " + c.l.configFile(i)
}
