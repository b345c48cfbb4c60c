package history

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/storage/journal"
)

// voters responds for the nodes that have holdings. All others time out.
type voters map[string]holdings

func (v voters) Call(_ context.Context, node, _ string, _ []byte) ([]byte, error) {
	if h, ok := v[node]; ok {
		return json.Marshal(h)
	}
	return nil, errors.New("timeout")
}

func keyFilesOf(h holdings) func(uint32) (uint64, journal.Ranges) {
	return func(uint32) (uint64, journal.Ranges) { return h.KeyFiles, h.MissingKeyFiles }
}

// lacking describes a voter that has three key files, except those with the given numbers.
func lacking(numbers ...uint64) holdings {
	h := holdings{KeyFiles: 3}
	for _, n := range numbers {
		h.MissingKeyFiles = h.MissingKeyFiles.With(journal.Range{First: n, Last: n})
	}
	return h
}

// asking returns the service of a node without a replica.
func asking(mesh voters, down string) *Service {
	return &Service{
		Node: "other", Mesh: mesh, KeyFiles: keyFilesOf(holdings{}), Log: slog.New(slog.DiscardHandler),
		Voters: func(uint32) []string { return []string{"a", "b", "c"} }, Up: func(node string) bool { return node != down },
	}
}

func TestAllowRemoval_KeepsTheLastKeyFile(t *testing.T) {
	for name, c := range map[string]struct {
		voters     voters
		down, want string
	}{
		"all have all":                  {voters: voters{"a": lacking(), "b": lacking(), "c": lacking()}},
		"the others have all together":  {voters: voters{"a": lacking(), "b": lacking(1), "c": lacking(2)}},
		"nobody has one":                {voters: voters{"a": lacking(2), "b": lacking(2), "c": lacking(2)}},
		"the others have as many":       {voters: voters{"a": lacking(1), "b": lacking(2), "c": lacking(2)}, want: "last_copy"},
		"the others lag":                {voters: voters{"a": lacking(), "b": {KeyFiles: 2}, "c": {KeyFiles: 2}}, want: "last_copy"},
		"it is silent, and not needed":  {voters: voters{"b": lacking(1), "c": lacking(2)}},
		"it is silent, and may be":      {voters: voters{"b": lacking(2), "c": lacking(2)}, want: "last_copy"},
		"it is down":                    {voters: voters{"b": lacking(2), "c": lacking(2)}, down: "a"},
		"the other copy is unreachable": {voters: voters{"a": lacking(), "b": lacking(2)}, want: "last_copy"},
	} {
		err := asking(c.voters, c.down).AllowRemoval(t.Context(), 1, "a")
		if (err == nil) != (c.want == "") || api.DetailOf(err).GetCode() != c.want {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestCheckFetched_ComparesSetsOfKeyFiles(t *testing.T) {
	for missing, wantFetched := range map[uint64]bool{1: true, 2: false} {
		s := asking(voters{"new": lacking(missing), "a": lacking(1)}, "")
		if err := s.CheckFetched(t.Context(), 1, "new", []string{"a"}); (err == nil) != wantFetched {
			t.Errorf("a voter without file %d: %v", missing, err)
		}
	}
}
