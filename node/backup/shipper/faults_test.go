package shipper

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Whatever happens to the voters, the backup restores at least to the time that each reports.
func TestReportedRestorePointIsRestorable(t *testing.T) {
	for seed := range tier.Size(2, 20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random, names := rand.New(rand.NewPCG(uint64(seed), 0)), []string{"a", "b", "c"}
				c := newCluster(t, 90*time.Second)
				for range tier.Small(15, 50) {
					c.disturb(random, names[random.IntN(len(names))])
					c.play(1 + random.IntN(8))
					synctest.Wait()
					must(t, c.restore(backup.Latest))
					chain, err := c.open().Chain(t.Context(), 0, backup.Latest)
					must(t, err)
					var lost raft.Log
					for _, name := range names {
						head := c.voters[name].service.Shipper.group(0).status.Load().head
						if c.log.GetLog(chain.End.Index+1, &lost) == nil && lost.AppendedAt.UnixMilli() < head.RestorableMS() {
							t.Fatalf("%s reports %+v, but the backup ends at %+v", name, head, chain.End)
						}
					}
				}
				for _, name := range names {
					c.start(name, c.dir)
				}
				c.play(10)
				c.playProtected(3)
			})
		})
	}
}

func (c *cluster) disturb(random *rand.Rand, name string) {
	switch v := c.voters[name]; random.IntN(9) {
	case 0:
		v.stop()
	case 1:
		v.readOnly.Store(true)
	case 2:
		v.setLatency(time.Duration(random.IntN(5000)) * time.Millisecond)
	case 3:
		must(c.t, c.log.DeleteRange(1, c.last()-1-random.Uint64N(7)))
	case 4:
		_, _ = v.service.BackUpNow(c.t.Context(), nil) // fails on a voter that cannot write
	case 5:
		c.run(40*time.Second, false)
	default:
		c.start(name, c.dir)
	}
}
