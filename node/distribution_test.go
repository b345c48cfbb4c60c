package node_test

import (
	"bytes"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestMoveRelease_ModuleNotSpread: a release whose module the cluster does not have goes to
// no player, and goes live once the nodes have fetched it.
func TestMoveRelease_ModuleNotSpread(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts three nodes")
	}
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		first := c.nodes[0].Registry().State().Releases(releaseGame)[0]
		wasm, digest := rebuilt(t, releaseGame, "nowhere")
		c.push(t, first, digest, wasm)
		c.move(t, 1, "approved")
		for _, machine := range []string{"canary-watcher", "Node  eu-west-1"} {
			_, err := c.studio(t, 1).MoveRelease(t.Context(), &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: nextVersion, To: "retired", Person: machine})
			if d := api.DetailOf(err); d.GetCode() != "invalid" || d.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED {
				t.Errorf("a person acts as %s: %v", machine, err)
			}
		}
		for _, to := range []string{"canary", "live"} {
			_, err := c.studio(t, 1).MoveRelease(t.Context(), &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: nextVersion, To: to, ShareX10000: 100, Person: "ben"})
			if d := api.DetailOf(err); d.GetCode() != "module_not_spread" || d.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
				t.Errorf("%s: %v", to, err)
			}
		}
		must(t, c.nodes[0].Blobs().Put(digest, int64(len(wasm)), bytes.NewReader(wasm)))
		c.moveUntil(t, 1, "live")
		c.follows(t, nextVersion)
	})
}
