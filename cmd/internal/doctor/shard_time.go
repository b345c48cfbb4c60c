package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// shardTime reports the shards whose time is ahead of the time that the voters agree on.
func (c *cluster) shardTime() {
	shards, most := map[uint32]bool{}, time.Duration(0)
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, metric := range n.Metrics.after["edgereel_shard_time_ahead_seconds"].GetMetric() {
			ahead := time.Duration(metric.GetGauge().GetValue() * float64(time.Second))
			if shard, err := strconv.ParseUint(labelOf(metric, "shard"), 10, 32); err == nil && ahead > clockLimit {
				shards[uint32(shard)], most = true, max(most, ahead.Round(time.Second))
			}
		}
	}
	if len(shards) == 0 {
		return
	}
	do := fmt.Sprintf("if the clocks are right now, wait: shard time runs 10%% slower and meets them in about %s", 10*most)
	if most > time.Hour {
		do = "correct every voter's clock; if this persists for two minutes, run `edgereel cluster confirm-clocks --reason TEXT`"
	}
	c.warn("shard time", fmt.Sprintf("it is up to %s ahead of the clocks in %s, so new records have future dates",
		most, admin.GroupNames(slices.Sorted(maps.Keys(shards)))), do)
}
