package config_test

import (
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

func TestJoin(t *testing.T) {
	path := folder(t, good)
	before, err := config.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	if err := os.WriteFile(path, append([]byte("# kept by hand\n"), text...), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 { // repeating it changes nothing
		c, err := config.Join(path, nil, true)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range c.Shards {
			if !s.Join {
				t.Errorf("shard %d is not joined", s.ID)
			}
		}
		if !c.Registry.Join || len(c.Votes()) != len(before.Shards) {
			t.Errorf("registry %v, votes in %d shards", c.Registry.Join, len(c.Votes()))
		}
	}
	after, _ := os.ReadFile(path)
	if !strings.HasPrefix(string(after), "# kept by hand\n") || strings.Count(string(after), "join: true") != len(before.Shards)+1 {
		t.Errorf("the file is now\n%s", after)
	}
	if _, err := config.Join(path, []uint32{77}, false); err == nil || !strings.Contains(err.Error(), "has no shard 77") {
		t.Errorf("an unknown shard: %v", err)
	}
	if left, _ := os.ReadFile(path); string(left) != string(after) {
		t.Error("a refused change is in the file")
	}
}

// Who takes the registry's voters out of the file may leave its key behind.
func TestJoin_EmptyRegistrySection(t *testing.T) {
	path := folder(t, good+"registry:\n")
	if _, err := config.Load(path); err != nil {
		t.Fatal(err)
	}
	if c, err := config.Join(path, nil, true); err != nil || !c.Registry.Join {
		t.Errorf("the registry is joined: %v, %v", c.Registry.Join, err)
	}
}
