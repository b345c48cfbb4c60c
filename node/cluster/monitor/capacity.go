package monitor

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

const capacityEvery = time.Minute

// Capacity publishes a voter's use of the limits that fill up over time.
type Capacity struct {
	Node     string
	Store    *storage.Store
	Replicas *replica.Set
	// DiskBytes measures the data directory's disk.
	DiskBytes func() (free, size uint64, err error)
	// Others measure the ceilings outside this node's replicas.
	Others  []func(capacity.Usage)
	Metrics *telemetry.Metrics
}

// Run measures now and then periodically, until ctx is done.
func (c *Capacity) Run(ctx context.Context) {
	for running := true; running; running = wait.For(ctx, capacityEvery) {
		usage := capacity.Usage{}
		c.measureReplicas(usage)
		for _, measure := range c.Others {
			measure(usage)
		}
		c.Metrics.Capacity(usage)
	}
}

func (c *Capacity) measureReplicas(usage capacity.Usage) {
	copies, house := usage.Of(capacity.ReplicaCopies, replica.MaxCopy+1), usage.Of(capacity.HouseAccount, math.MaxInt64)
	var historyBytes int64
	for _, r := range c.Replicas.All() {
		historyBytes += r.Journal.Bytes()
		if st, err := replica.ReadState(c.Store, r.Shard); err == nil { // the replica could not have opened otherwise
			copies(fmt.Sprintf("shard %d on %s", r.Shard, c.Node), int64(st.Copy)+1)
		}
		var accounts []wallet.HouseExtent
		r.Group.View(func(sh *wallet.Shard) { accounts = sh.HouseExtents() })
		for _, a := range accounts {
			house(fmt.Sprintf("brand %s in %s on shard %d", a.Operator, a.Currency, r.Shard), a.Minor)
		}
	}
	if free, _, err := c.DiskBytes(); err == nil { // doctor reports the failure through the free space
		usage.Of(capacity.Disk, historyBytes+int64(min(free, math.MaxInt64/2)))("node "+c.Node, historyBytes)
	}
}
