package node_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// This test runs in real time, because a goroutine that waits for a mutex stops the virtual clock.
func TestLiveness_FailsWhileTheApplyLoopIsStalled(t *testing.T) {
	tier.CI(t)
	c := newCluster(t)
	c.newPlayer(t, "ann", regions()[0], 100)
	const shard, follower = 1, 2
	probe := func(ctx context.Context, status int, text string) (struct{}, error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.configs[follower].Addresses.Admin+"/livez", nil)
		must(t, err)
		res, err := c.tcp.Do(req)
		must(t, err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if res.StatusCode != status || !strings.Contains(string(body), text) {
			err = fmt.Errorf("status %d: %s", res.StatusCode, body)
		}
		return struct{}{}, err
	}
	var reads sync.WaitGroup
	defer reads.Wait()
	// A reader that keeps the shard's lock blocks the next entry.
	c.nodes[follower].Group(shard).View(func(*wallet.Shard) {
		poll.Value(t, "the probe fails", patience, func(ctx context.Context) (struct{}, error) {
			for _, n := range c.nodes { // only the leader accepts it
				reads.Go(func() { _, _ = n.Group(shard).Submit(t.Context(), consensus.Propose(wallet.ID{1}, &wallet.Read{})) })
			}
			c.clockAhead.Add(int64(10 * time.Second))
			return probe(ctx, http.StatusServiceUnavailable, `"shard 1","reason":"the apply loop has been stalled`)
		})
	})
	poll.Value(t, "the probe passes again", patience, func(ctx context.Context) (struct{}, error) { return probe(ctx, http.StatusOK, `"ok"`) })
}
