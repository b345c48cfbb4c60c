package dev

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func writeFiles(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(`{"cluster":"prod"}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func wantFiles(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		if text, err := os.ReadFile(filepath.Join(dir, name)); string(text) != `{"cluster":"prod"}` {
			t.Errorf("%s was changed: %q, %v", name, text, err)
		}
	}
}

func newSandbox(t *testing.T, dir string) layout {
	t.Helper()
	l, err := prepare(dir, 0, 0, time.Now(), network{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestRun_RefusesAnotherClustersDirectory(t *testing.T) {
	for _, files := range [][]string{
		{"nodes/eu-west-1/data/ledger", "ca/ca.pem", "keys/seeds.json", "cluster.json"},
		{"ca/ca.pem", "keys/seeds.json"}, // the nodes have moved to their hosts
		{"cluster.json"},
		{"wrap-key.txt"},
		{"dev.json", "nodes/eu-west-1/data/ledger"}, // the user's own dev.json
		{"dev-backup/notes"},
	} {
		for _, fresh := range []bool{false, true} {
			dir := t.TempDir()
			writeFiles(t, dir, files...)
			err := Run(t.Context(), Options{Data: dir, Fresh: fresh, Out: io.Discard, Executable: filepath.Join(dir, "none")})
			if err == nil || !strings.Contains(err.Error(), "use an empty directory") {
				t.Errorf("%v, fresh %t: %v", files, fresh, err)
			}
			wantFiles(t, dir, files...)
		}
	}
}

func TestFresh_KeepsTheUsersFiles(t *testing.T) {
	dir := t.TempDir()
	first := newSandbox(t, dir)
	users := []string{"notes.txt", "keys/acme.key", "ca/wallet.pem", "nodes/edge-1/node.yaml"}
	writeFiles(t, dir, users...)
	f, err := openFolder(Options{Data: dir, Fresh: true}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	defer f.lock.Close()
	if !missing(first.Keys().Seeds) || !missing(first.CA()) || !missing(first.nodeDir(0)) || newSandbox(t, dir).state.Cluster == first.state.Cluster {
		t.Error("the old cluster is left")
	}
	wantFiles(t, dir, users...)
}

func TestFresh_FollowsNoLink(t *testing.T) {
	dir, other := t.TempDir(), t.TempDir()
	newSandbox(t, dir)
	writeFiles(t, other, "seeds.json")
	keys := filepath.Join(dir, "keys")
	if err := os.Rename(keys, keys+".old"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(other, keys); err != nil {
		t.Skip("this system has no links:", err)
	}
	if _, err := openFolder(Options{Data: dir, Fresh: true}, time.Now()); err == nil || !strings.Contains(err.Error(), "is a link") {
		t.Errorf("--fresh ends with %v", err)
	}
	wantFiles(t, other, "seeds.json")
}
