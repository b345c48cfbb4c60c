package rebalance_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// awaitPack waits until a node has its oldest segments of shard 1 only in an intact pack.
func (c *cluster) awaitPack(name string) (file string) {
	c.Helper()
	patience.NoError(c.T, name+" packs its journal", func() error {
		dir := filepath.Join(c.configs[name].Data, "journal", "??000001") // the first byte numbers the node's replicas
		packs, _ := filepath.Glob(filepath.Join(dir, "*.pack"))
		segments, _ := filepath.Glob(filepath.Join(dir, "*.seg"))
		if len(packs) != 1 || len(segments) > 0 && filepath.Base(segments[0]) < fmt.Sprintf("%020d", 16*journal.PackSegments) {
			return fmt.Errorf("it has the packs %q and %d segments", packs, len(segments))
		}
		file = packs[0]
		return c.nodes[name].Journal(1).Verify(c.Context(), context.Context.Err)
	})
	return file
}

// Whole nodes pack their journals, repair a pack, copy it to a new voter and recover from it.
func TestPackedHistory(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		check := c.pay("eu")
		for range journal.PackSegments {
			var fillers sync.WaitGroup
			for range 16 {
				fillers.Go(func() {
					c.commit(1, func(*wallet.Shard) wallet.Op { return &wallet.Operator{Meta: byStaff, Operator: "filler"} })
				})
			}
			fillers.Wait()
		}
		c.awaitPack("eu1")
		c.awaitPack("ap1")
		file := c.awaitPack("us1")
		check() // retries the first deposit, whose record is packed

		c.stop("us1")
		intact, err := os.ReadFile(file)
		c.must(err)
		c.must(os.Remove(file))
		c.must(os.WriteFile(file, intact[:len(intact)/2], 0o400))
		c.start("us1")
		patience.NoError(c.T, "the scrub leads to a new pack", func() error {
			if b, err := os.ReadFile(file); !slices.Equal(b, intact) {
				return fmt.Errorf("it has %d of %d bytes: %w", len(b), len(intact), err)
			}
			return nil
		})

		c.join("", "eu2")
		c.rebalance(drain("eu1"))
		c.wantHeld(map[string]int{"eu2": 1, "us1": 1, "ap1": 1})
		c.awaitPack("eu2")

		c.recoverAlone(1)
		c.awaitPack("ap1")
	})
}
