package node_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A node that has lost its majority says so once, not with each election that fails.
func TestLog_LostQuorum(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		const lost, back = "shards have no leader", "every shard has a leader again"
		c := newCluster(t)
		for shard := range uint32(3) {
			poll.Value(t, "a leader", patience, func(ctx context.Context) (struct{}, error) {
				s, err := c.standsAt(ctx, 0, shard+1)
				if err == nil && s.GetLeader() == "" {
					err = errors.New("nobody leads")
				}
				return struct{}{}, err
			})
		}
		must(t, c.nodes[1].Close())
		must(t, c.nodes[2].Close())
		await := func(from int, words string, times int) (since string) {
			t.Helper()
			return poll.Value(t, words, patience, func(context.Context) (string, error) {
				if since = c.logs[0].String()[from:]; strings.Count(since, words) < times {
					return "", errors.New("not in the log yet")
				}
				return since, nil
			})
		}
		from := len(c.logs[0].String())
		await(from, lost, 1)
		// Between the next two lines nothing changes any more.
		from = len(c.logs[0].String())
		between := strings.Split(await(from, lost, 2), lost)[1]
		if strings.Contains(between, `"component":"raft"`) {
			t.Errorf("Raft goes on telling it:\n%s", between)
		}
		from = len(c.logs[0].String())
		c.start(1)
		await(from, back, 1)
	})
}
