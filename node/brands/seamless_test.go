package brands

import (
	"context"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// After a restart of all voters, the shards can serve before the registry has a leader.
func TestIsSeamless_WhileTheRegistryIsOutOfDate(t *testing.T) {
	s := &Store{Registry: &localRegistry{registry.NewState()}, InShards: func(context.Context) []wallet.Operator {
		return []wallet.Operator{{Operator: "transfer"}, {Operator: "seamless", Settings: &wallet.OperatorSettings{SeamlessCluster: "prod"}}}
	}}
	for _, operator := range []string{"seamless", "transfer", "unknown"} {
		if got := s.IsSeamless(t.Context(), operator, true); got != (operator == "seamless") {
			t.Errorf("%s: got %t", operator, got)
		}
	}
}
