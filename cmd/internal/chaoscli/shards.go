package chaoscli

import (
	"fmt"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// checkShards validates the --shards flag, which is nil if it was not given.
func checkShards(shards *int) error {
	if shards != nil && (*shards < 1 || *shards > provision.MaxShards) {
		return fmt.Errorf("--shards is %d; use 1 to %d, or omit it to keep the scenario's count", *shards, provision.MaxShards)
	}
	return nil
}

// withShards returns a scenario with the given number of shards and at least as many
// players. It changes the text too, because the verdict is computed from the saved text.
func withShards(name string, s *scenario.Scenario, text []byte, shards int) (*scenario.Scenario, []byte, error) {
	// Check before rewriting, so that errors have the line numbers of the user's file.
	target := s.Target
	target.Shards = shards
	if _, err := s.At(target); err != nil {
		return nil, nil, fmt.Errorf("%s cannot run with --shards %d; choose another count or change the scenario:\n%w", name, shards, err)
	}
	text, err := yamledit.Rewrite(text, func(root *yaml.Node) {
		yamledit.Set(yamledit.Value(root, "target"), "shards", strconv.Itoa(shards))
		if s.Load.Players < shards {
			yamledit.Set(yamledit.Value(root, "load"), "players", strconv.Itoa(shards))
		}
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	s, err = scenario.Parse(name, text)
	return s, text, err
}
