package rebalance_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// The first segment is lost before any voter has computed its root, and turns up again later.
func TestProofsAfterAWriteOff(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		voters, dir := []string{"eu1", "us1", "ap1"}, c.TempDir()
		id, _ := wallet.ParseID(c.openWallet("ann", "eu"))
		c.playRound(1, id)
		segmentOf := func(name string) string {
			return filepath.Join(c.configs[name].Data, "journal", "00000001", fmt.Sprintf("%020d.seg", 1))
		}
		wantFailing := func(want float64) {
			c.Helper()
			patience.NoError(c.T, "the metric", func() error {
				if got := c.treeFailing("ap1"); got != want {
					return fmt.Errorf("it is %v, want %v", got, want)
				}
				return nil
			})
		}
		wantSigned := func() {
			c.Helper()
			patience.NoError(c.T, "three checkpoints", func() error {
				report, err := watch.Run(c.Context(), watch.Config{
					Dir: dir, CodeOf: client.CodeOf, Shards: []uint32{1}, Voters: func(uint32) []string { return voters },
					Ask: func(ctx context.Context, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
						caller, err := c.client.Node(node, c.token)
						c.must(err)
						return caller.GetCheckpoint(ctx, req)
					},
				})
				if c.must(err); report.Rewritten() {
					c.Fatalf("the voters disagree: %+v", report)
				}
				if !report.OK || len(report.Shards[0].Signers) != len(voters) {
					return fmt.Errorf("got %+v", report)
				}
				return nil
			})
		}
		<-time.After(5 * time.Second) // snapshots replace the logs, which could restore the segment
		c.stop(voters...)
		intact, err := os.ReadFile(segmentOf("eu1"))
		c.must(err)
		for _, name := range voters {
			c.must(os.Remove(segmentOf(name)))
		}
		c.start(voters...)
		wantFailing(1)

		call(c, (*client.NodeCaller).WriteOff, &edgereelv1.WriteOffRequest{
			Shard: 1, Sequences: &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: 16}, Person: "sre", Reason: "bad sector",
		})
		c.stop("us1")
		if _, err := c.admin().GetCheckpoint(c.Context(), &edgereelv1.GetCheckpointRequest{Shard: 1}); err == nil {
			c.Fatal("a placeholder was used although the stopped voter could know the root")
		}
		c.start("us1")
		wantSigned()
		wantFailing(0)

		c.stop(voters...)
		for _, name := range voters {
			c.must(errors.Join(os.WriteFile(segmentOf(name), intact, 0o600), os.RemoveAll(filepath.Join(c.configs[name].Data, "roots"))))
		}
		c.start(voters...)
		patience.NoError(c.T, "the segment is back", func() error {
			_, err := c.nodes["ap1"].Journal(1).Get(1)
			return err
		})
		wantSigned()
	})
}

func (c *cluster) treeFailing(name string) (value float64) {
	families, err := c.telemetry[name].Registry.Gather()
	c.must(err)
	for _, family := range families {
		if family.GetName() == "edgereel_merkle_tree_failing" {
			return family.GetMetric()[0].GetGauge().GetValue()
		}
	}
	return -1
}
