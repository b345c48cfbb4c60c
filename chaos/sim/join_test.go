package sim

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A join asks the leader of every shard, and has too little time to ask them in turn.
func TestJoin_ManyDistantLeaders(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		c, err := NewCluster(ctx, ClusterConfig{Dir: t.TempDir(), Seed: 1, Shards: 36, Continents: true, Heartbeat: 2 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Recovered(ctx, c.limit()); err != nil {
			t.Fatal(err)
		}
		err = c.asOperator(ctx, func(reach *client.Client) error {
			return c.addVoter(ctx, scale.Admin{Client: reach, Token: c.operatorToken, Nodes: []string{"ap-south-1"}}, "eu-west")
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}
