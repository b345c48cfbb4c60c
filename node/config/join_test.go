package config_test

import (
	"os"
	"reflect"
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
	if err := os.WriteFile(path+".new", []byte("a draft"), 0o600); err != nil {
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
	if draft, err := os.ReadFile(path + ".new"); string(draft) != "a draft" {
		t.Errorf("the user's node.yaml.new is now %q: %v", draft, err)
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

// Join changes its marks and nothing else, however people wrote the file. Where YAML's
// anchors and merges keep it from that, it refuses and leaves the file alone.
func TestJoin_FilesAsPeopleWriteThem(t *testing.T) {
	const voters = "[eu-west-1, us-east-1, ap-south-1]"
	swap := func(old, with string) string { return strings.Replace(good, old, with, 1) }
	for name, file := range map[string]struct {
		text    string
		refused bool
	}{
		"empty registry":          {text: good + "registry:\n"},
		"null":                    {text: good + "registry: ~\n"},
		"braces":                  {text: good + "registry: {}\n"},
		"comment behind the key":  {text: good + "registry: # none\n"},
		"comment behind null":     {text: good + "registry: null # none\n"},
		"comment below the key":   {text: swap("operators:", "registry:\n  # voters: [a]\noperators:")},
		"empty join":              {text: good + "registry:\n  join:\n"},
		"ID":                      {text: swap("{id: 1", "{ID: 1")},
		"Shards":                  {text: swap("shards:", "Shards:")},
		"Registry":                {text: good + "Registry:\n"},
		"Join":                    {text: swap("{id: 1", "{Join: false, id: 1")},
		"merged id":               {text: swap("{id: 1", "{<<: {id: 1}")},
		"registry by an alias":    {text: good + "raft: &none {}\nregistry: *none\n", refused: true},
		"merged registry":         {text: good + "<<: {registry: {voters: " + voters + "}}\n", refused: true},
		"join that a key follows": {text: strings.Replace(swap(voters+"}", voters+", join: &no false}"), "second_approver: false", "second_approver: *no", 1), refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			path := folder(t, file.text)
			want, err := config.Load(path)
			if err != nil {
				t.Fatal(err)
			}
			before, _ := os.ReadFile(path)
			got, err := config.Join(path, nil, true)
			after, _ := os.ReadFile(path)
			if file.refused {
				if err == nil || !strings.Contains(err.Error(), "without anchors") || string(after) != string(before) {
					t.Errorf("%v, and the file is now\n%s", err, after)
				}
				return
			}
			want.Registry.Join, want.Shards[0].Join = true, true
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%v\ngot  %+v\nwant %+v", err, got, want)
			}
			if strings.Count(string(after), "#") != strings.Count(string(before), "#") {
				t.Errorf("a comment is lost:\n%s", after)
			}
		})
	}
}
