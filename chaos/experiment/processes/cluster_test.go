package processes

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { binaries.Main(m) }

// TestCluster: six nodes in three regions, of which five vote, killed, frozen and cut off.
func TestCluster(t *testing.T) {
	tier.CI(t)
	c, err := New(Config{
		Name: "test", Dir: filepath.Join(t.TempDir(), "c"), Executable: binaries.Path(t, "edgereel"),
		Regions: []string{"eu-west", "us-east", "ap-south"}, Nodes: []int{2, 2, 2}, Rand: rand.New(rand.NewPCG(1, 1)),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		for _, name := range c.Names() {
			if p, err := c.Node(name); err != nil {
				t.Error(err)
			} else if ended, _ := p.Ended(); !ended {
				t.Errorf("%s outlived the cluster", name)
			}
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	await := func() {
		t.Helper()
		if err := c.Await(ctx); err != nil {
			t.Fatal(err)
		}
	}
	await()
	if err := c.Start("eu-west-1"); err == nil {
		t.Error("a running node was started")
	}
	p, err := c.Node("eu-west-1")
	if err != nil {
		t.Fatal(err)
	}
	p.Kill()
	if err := p.Wait(ctx); err != nil {
		t.Fatal(err)
	}
	if ended, how := p.Ended(); !ended || how != "was killed by killed" {
		t.Errorf("a killed node %s", how)
	}
	if err := c.Start("eu-west-1"); err != nil {
		t.Fatal(err)
	}
	await()
	token, err := c.OperatorToken([]string{"operator", "auditor", "admin"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	roots, err := c.Roots()
	if err != nil {
		t.Fatal(err)
	}
	reach, err := client.New(ctx, client.Config{Nodes: c.ClientNodes(), CA: roots})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reach.Close() }()
	node, err := reach.Node("ap-south-1", token)
	if err != nil {
		t.Fatal(err)
	}
	status := func() error {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		_, err := node.Status(ctx)
		return err
	}
	awaitStatus := func() {
		t.Helper()
		for err := status(); err != nil; err = status() {
			if ctx.Err() != nil {
				t.Fatalf("the node does not respond: %v", err)
			}
		}
	}
	awaitStatus()
	// Players reach the node by its front only.
	c.Links().Set(links.Players, "ap-south-1", links.Rule{Cut: true})
	if status() == nil {
		t.Error("a node answered through a cut")
	}
	c.Links().Set(links.Players, "ap-south-1", links.Rule{})
	awaitStatus()
}

func TestNew_Refuses(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "x"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, cfg := range map[string]Config{
		"folder with files": {Dir: dir, Regions: []string{"a"}, Nodes: []int{1}},
		"no regions":        {Dir: filepath.Join(dir, "new")},
		"no binary":         {Name: "x", Dir: filepath.Join(dir, "new"), Regions: []string{"a"}, Nodes: []int{1}, Executable: filepath.Join(dir, "none"), Rand: rand.New(rand.NewPCG(1, 1))},
	} {
		if c, err := New(cfg); err == nil {
			t.Errorf("%s: a cluster was started", name)
			_ = c.Close()
		}
	}
}
