package consensus

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

const (
	// versionBoundedClocks is the first ledger version in which two readings move shard time only
	// as far as both demand.
	versionBoundedClocks = 5
	// maxUnmeasured is how far from its last entry a shard may be, by the nearest clock, for a new
	// leader to continue while the clocks disagree. Shard time can fall behind by that much.
	maxUnmeasured = 5 * time.Minute
)

// current adds the time for which the readings have waited, which would look like a step back.
func (r readings) current() readings {
	waitedMS := time.Since(r.at).Milliseconds()
	r.ms, r.at = slices.Clone(r.ms), time.Now()
	for i := range r.ms {
		r.ms[i] += waitedMS
	}
	return r
}

// hasQuorum reports whether the clocks of a majority are within MaxClockDrift of one of them.
func (r readings) hasQuorum(voters int) bool {
	return len(r.ms) <= voters && slices.ContainsFunc(r.ms, func(ms int64) bool { return 2*r.near(ms, MaxClockDrift) > voters })
}

func (r readings) near(toMS int64, limit time.Duration) (count int) {
	for _, ms := range r.ms {
		if max(ms-toMS, toMS-ms) <= limit.Milliseconds() {
			count++
		}
	}
	return count
}

// resolve returns the readings to commit. If a majority has responded but does not agree, as when
// clocks are corrected one by one while a region is down, no other leader would know better. Only
// the slowest and the fastest clock are then committed, so that shard time continues as before and
// moves only as far as all clocks demand (PROTOCOL 2).
func (p *proposer) resolve(r readings) readings {
	r = r.current()
	voters := len(p.group.Voters())
	if len(r.ms) > voters || 2*len(r.ms) <= voters || r.hasQuorum(voters) || p.version() < versionBoundedClocks {
		return r
	}
	var lastMS int64
	p.group.View(func(s *wallet.Shard) { lastMS = s.ClockMS() })
	if isNew := p.group.readyTerm.Load() == 0; isNew && r.near(lastMS, maxUnmeasured) == 0 {
		return r
	}
	p.cfg.Logger.Warn("no quorum of clocks agrees, so the shard keeps its own time: fix time synchronization (NTP)", "shard", p.cfg.Shard, "readings_ms", r.ms)
	r.ms, r.disputed = []int64{slices.Min(r.ms), slices.Max(r.ms)}, true
	return r
}

// commitIfOutvoted commits the readings that are about to cost this node its leadership. Only it
// has measured the time since the last ones, so its successor would take a step for elapsed time.
func (p *proposer) commitIfOutvoted(r readings) {
	if !p.agree(r.ms, MaxClockDrift) && r.hasQuorum(len(p.group.Voters())) {
		_, _ = p.commitClocks(r, wallet.Meta{Actor: p.cfg.Node}) // the next leader commits its own in any case
	}
}
