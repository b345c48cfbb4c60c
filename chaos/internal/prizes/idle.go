package prizes

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// idleLimit is the greatest age that GLI-19 allows a displayed pot.
const idleLimit = 30 * time.Second

// AwaitIdle waits until every claim is paid and every contribution is in its pot. If that takes
// too long, it leaves the finding to [Count].
func AwaitIdle(ctx context.Context, c *client.Client, nodes []string, token string) {
	busy := func(name string) bool {
		node, err := c.Node(name, token)
		if err != nil {
			return true
		}
		state, err := node.GetShards(ctx)
		return err != nil || !isIdle(state)
	}
	for began := time.Now(); slices.ContainsFunc(nodes, busy); {
		if time.Since(began) > idleLimit || !wait.For(ctx, time.Second) {
			return
		}
	}
}

func isIdle(state *edgereelv1.GetShardsResponse) bool {
	for _, head := range state.GetShards() {
		for _, counter := range head.GetJackpots() {
			read := slices.ContainsFunc(state.GetJackpots(), func(a *edgereelv1.JackpotAccount) bool {
				return proto.Equal(a.GetPot(), counter.GetPot()) && proto.Equal(a.GetReadings()[head.GetShard()], counter.GetContributed())
			})
			if !read || counter.GetWaitingClaims() > 0 {
				return false
			}
		}
	}
	return true
}
