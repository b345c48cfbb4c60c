package shardsim

import (
	"math/bits"
	"time"

	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// leaderPollInterval is how often the shards are checked for a leader.
const leaderPollInterval = 20 * time.Millisecond

// leaderWatch measures how long a shard is leaderless while it has a healthy,
// connected quorum. Read it only after watchLeaders has returned.
type leaderWatch struct {
	// well is a bit set of the nodes that formed a healthy quorum at the last poll.
	// The field since holds the start of the current leaderless period. It is reset
	// whenever the set changes.
	well  uint
	since time.Time
	// The duration and end time of the longest leaderless period so far.
	longest time.Duration
	until   time.Time
}

// watchLeaders polls all shards until stop is closed.
func (c *Cluster) watchLeaders(stop <-chan struct{}) map[uint32]*leaderWatch {
	all := map[uint32]*leaderWatch{}
	for shard := range c.shards() {
		all[shard] = &leaderWatch{since: time.Now()}
	}
	for pause(leaderPollInterval, stop) {
		well := c.majority()
		for shard, o := range all {
			o.look(well, c.led(shard))
		}
	}
	return all
}

func (o *leaderWatch) look(well uint, led bool) {
	now := time.Now()
	if well == 0 || led || well != o.well {
		o.well, o.since = well, now
		return
	}
	if gap := now.Sub(o.since); gap > o.longest {
		o.longest, o.until = gap, now
	}
}

// led reports whether the shard has a running leader that can reach a majority of the
// nodes. Unlike c.majority, it does not require those nodes to be healthy.
func (c *Cluster) led(shard uint32) bool {
	for _, m := range c.members {
		if l := c.incarnationOf(m); l == nil || l.gate.isShut() || l.group(shard).Leader() != m.name {
			continue
		}
		reached := 0
		for _, other := range c.members {
			if other == m || c.network.reach(m.name, other.name) {
				reached++
			}
		}
		if reached > len(c.members)/2 {
			return true
		}
	}
	return false
}

func (c *Cluster) reachesAll(m *member, set uint) bool {
	for _, other := range c.members {
		if other != m && set&(1<<other.number) != 0 && !c.network.reach(m.name, other.name) {
			return false
		}
	}
	return true
}

// majority returns a bit set of the largest group of running nodes that have healthy
// disks and healthy links to each other. It returns 0 if that group is smaller than a
// quorum.
func (c *Cluster) majority() uint {
	if c.rebuilt.Load() || !c.network.linksHealthy() {
		return 0
	}
	var best uint
	for set := range uint(1) << len(c.members) {
		if bits.OnesCount(set) > max(len(c.members)/2, bits.OnesCount(best)) && c.wellTogether(set) {
			best = set
		}
	}
	return best
}

func (c *Cluster) wellTogether(set uint) bool {
	for _, m := range c.members {
		if set&(1<<m.number) == 0 {
			continue
		}
		if l := c.incarnationOf(m); l == nil || l.gate.isShut() || !m.disk.works() || !c.reachesAll(m, set) {
			return false
		}
	}
	return true
}

// linksHealthy reports whether no link is slow or lossy, no delay rule is active, and
// no delayed message is in transit.
func (w *network) linksHealthy() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.links) == 0 && w.late == delayRules{} && time.Now().After(w.overdue)
}

// elections returns the time allowed for two elections. Voters detect a lost leader
// within two heartbeat timeouts and retry a failed election within two election
// timeouts.
func (cfg *ClusterConfig) elections() time.Duration {
	limit := 2*cfg.Timers.Heartbeat + 2*cfg.Timers.Election
	if cfg.Continents { // two pre-votes, two votes and the first commit, on the longest link
		limit += 5 * continents.RTT(1, 2)
	}
	return limit
}

// checkLeaderless reports the shards that had no leader for too long.
func (r *Result) checkLeaderless(c *Cluster, watches map[uint32]*leaderWatch) {
	for shard, o := range watches {
		r.Leaderless = max(r.Leaderless, o.longest)
		if limit := c.cfg.elections(); o.longest > limit {
			r.violation("shard %d had no leader for %s until %s although a majority was connected; two elections take %s", shard, o.longest, o.until.Format(time.TimeOnly), limit)
		}
	}
}
