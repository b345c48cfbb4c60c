package rebuild

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/datadir"
)

// This node never had shard 1, and is ahead of the other survivors in shard 2.
func TestMergeRoots_KeepsTheLongest(t *testing.T) {
	cfg := Config{Node: config.Config{Data: t.TempDir()}, OtherDirs: []string{t.TempDir(), t.TempDir()}}
	for data, files := range map[string]map[string]string{
		cfg.Node.Data: {"2": "own roots"}, cfg.OtherDirs[0]: {"1": "longest", "2": "short"}, cfg.OtherDirs[1]: {"1": "short"},
	} {
		for name, content := range files {
			dir := filepath.Join(data, datadir.RootsDir)
			if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := errors.Join(cfg.mergeRoots(1), cfg.mergeRoots(2), cfg.mergeRoots(3)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"1": "longest", "2": "own roots", "3": ""} {
		if got, _ := os.ReadFile(filepath.Join(cfg.Node.Data, datadir.RootsDir, name)); string(got) != want {
			t.Errorf("shard %s has %q, want %q", name, got, want)
		}
	}
}
