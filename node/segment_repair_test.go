package node_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// One bit turns in each of three old journal segments of a node: in a record, in a
// trailer, and in the same record on the peer that is asked first. The node starts and
// gets good copies, and so does that peer.
func TestNode_MendsJournal(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		p := c.newPlayer(t, "ann", "us-east", 5000)
		ops := edgereelv1connect.NewOperatorServiceClient(c.client(2, c.operator))
		for i := range 200 {
			poll.Value(t, "deposit", patience, func(ctx context.Context) (struct{}, error) {
				_, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: fmt.Sprint("more-", i), AmountMinor: 1, Currency: "EUR"})
				return struct{}{}, err
			})
		}
		c.verify(t)
		for _, i := range []int{0, 1} {
			must(t, c.nodes[i].Close())
		}
		segment := func(node int, first int) string {
			return filepath.Join(c.configs[node].Data, "journal", "00000002", fmt.Sprintf("%020d.seg", first))
		}
		good := map[int][]byte{}
		for _, first := range []int{1, 33, 65} {
			b, err := os.ReadFile(segment(2, first))
			must(t, err)
			good[first] = b
		}
		turn := func(node, first, at int) {
			t.Helper()
			b := bytes.Clone(good[first])
			b[(at+len(b))%len(b)] ^= 1
			must(t, os.Chmod(segment(node, first), 0o600))
			must(t, os.WriteFile(segment(node, first), b, 0o600))
		}
		turn(0, 1, 200)
		turn(0, 33, -5)
		turn(0, 65, 300)
		turn(1, 1, 200)
		c.start(1)
		c.start(0)
		poll.Value(t, "all copies are whole", patience, func(context.Context) (struct{}, error) {
			for _, node := range []int{0, 1} {
				for first, want := range good {
					if b, err := os.ReadFile(segment(node, first)); err != nil || !bytes.Equal(b, want) {
						return struct{}{}, errors.Join(fmt.Errorf("segment %d of node %d is not whole", first, node), err)
					}
				}
			}
			return struct{}{}, nil
		})
		c.verify(t)
		for i, n := range c.nodes {
			if err := n.Err(); err != nil {
				t.Errorf("node %d ended: %v", i, err)
			}
		}
	})
}
