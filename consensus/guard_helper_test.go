package consensus

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// folderMark is where the test's nodes keep the name of their folder.
const folderMark = "folder"

// guard makes a node's guard as a node does: the folder's name is drawn once,
// the run's at each start.
func (c *cluster) guard(n *simNode) *GuardConfig {
	if !c.guarded {
		return nil
	}
	c.mu.Lock()
	drawn := fmt.Sprintf("%016x", c.rand.Uint64())
	c.mu.Unlock()
	folder, ok := n.store.Mark(folderMark)
	if !ok {
		folder = []byte(drawn)
		if err := n.store.SetMark(folderMark, folder); err != nil {
			c.t.Error(err)
		}
	}
	return &GuardConfig{
		Life:  Life{Folder: string(folder), Boot: n.store.Boot(), Run: drawn},
		Store: n.store, Key: "marks/7", Ask: n.ask, Logger: testLogger(c.t, n.name),
	}
}

func (n *simNode) ask(_ context.Context, node string, hello Hello) (Hello, error) {
	n.c.mu.Lock()
	other := n.c.nodes[node]
	cut := n.c.isolated[n.name] || n.c.isolated[node]
	var group *Group
	if other != nil && other.up && !cut {
		group = other.group
	}
	n.c.mu.Unlock()
	if group == nil {
		return Hello{}, errors.New("not reached")
	}
	answer := group.Hello(hello)
	if n.c.oldHellos {
		answer.LastTerm, answer.LastIndex = 0, 0
	}
	return answer, nil
}

// isolate cuts a node off, hellos included.
func (c *cluster) isolate(name string) {
	c.net.Isolate(name)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isolated[name] = true
}

func (c *cluster) rejoin(name string) {
	c.net.Rejoin(name)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isolated[name] = false
}

// copyFolder keeps a copy of a stopped node's folder.
func (c *cluster) copyFolder(name string) (kept string) {
	c.t.Helper()
	kept = c.nodes[name].dir + "-copy"
	if err := os.CopyFS(kept, os.DirFS(c.nodes[name].dir)); err != nil {
		c.t.Fatal(err)
	}
	return kept
}

// replaceFolder puts another folder in the place of a stopped node's, an empty
// one for "".
func (c *cluster) replaceFolder(name, by string) {
	c.t.Helper()
	dir := c.nodes[name].dir
	if err := os.RemoveAll(dir); err != nil {
		c.t.Fatal(err)
	}
	if by == "" {
		return
	}
	if err := os.Rename(by, dir); err != nil {
		c.t.Fatal(err)
	}
}

// mustRefuse waits until a node was refused for a reason.
func (c *cluster) mustRefuse(name string, reason error) {
	c.t.Helper()
	n := c.nodes[name]
	poll.Until(c.t, name+" is refused", 20*time.Second, func() bool { return len(n.fatals()) > 0 })
	err := n.fatals()[0]
	if !errors.Is(err, reason) || !strings.Contains(err.Error(), "cluster decommission "+name) {
		c.t.Errorf("%s is refused by %v, want %v and what to do", name, err, reason)
	}
	if n.group.TakesPart() {
		c.t.Errorf("%s takes part after it was refused", name)
	}
}

// guardedCluster runs fn on a founded cluster with guards in a bubble.
func guardedCluster(t *testing.T, seed uint64, guarded bool, fn func(c *cluster, leader *simNode)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, seed)
		c.guarded = guarded
		leader := c.start()
		leader.must(openWallet(wallet.ID{1}))
		fn(c, leader)
	})
}

// withAndWithoutGuard runs fn in a bubble for groups of either kind.
func withAndWithoutGuard(t *testing.T, fn func(t *testing.T, guarded bool)) {
	t.Helper()
	for _, guarded := range []bool{true, false} {
		t.Run(fmt.Sprintf("guarded %v", guarded), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { fn(t, guarded) })
		})
	}
}

// cutLog takes the last three entries off a stopped node's log.
func (c *cluster) cutLog(n *simNode) {
	c.t.Helper()
	store, err := storage.Open(storage.Config{Dir: n.dir, Cluster: testCluster, Node: n.name, OnFatal: n.onFatal, Now: time.Now})
	if err != nil {
		c.t.Fatal(err)
	}
	defer store.Close()
	logs := store.Group(testShard)
	last, err := logs.LastIndex()
	if err == nil {
		err = logs.DeleteRange(last-2, last)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

func raftID(n *simNode) raft.ServerID           { return raft.ServerID(n.name) }
func raftAddress(n *simNode) raft.ServerAddress { return raft.ServerAddress(n.name) }
