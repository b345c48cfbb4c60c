package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/shards/health"
)

const (
	// These four thresholds match the Prometheus alerts.
	certificateSoon = 21 * 24 * time.Hour
	clockLimit      = 2 * time.Second
	leastFree       = 1 << 30
	slowSync        = 50 * time.Millisecond
)

// Diagnose returns the problems of a cluster. Failures come before warnings, and
// causes before their symptoms. The result is empty only if every check ran and
// passed. revoked lists the nodes of the cluster file that are no longer members.
func Diagnose(nodes []Node, revoked []string) []finding.Finding {
	c := &cluster{nodes: nodes, view: View(nodes), silent: map[string]bool{}}
	for _, n := range nodes {
		if n.Status == nil {
			c.silent[n.Name] = true
		}
	}
	for _, look := range []func(){
		c.access, c.lookups, c.mtu, c.cutOffAreas, c.unreachableAreas, c.waitingProcesses, c.silence, c.addresses, c.copies, c.unseenShards, c.certificates, c.keyProviders, c.files, c.outside, c.rotations, c.clocks, c.shardTime, c.disks, c.engines, c.links, c.packetLoss, c.leaders, c.replicas,
		c.voters, c.voterLinks, c.nonVoters, c.history, c.proofs, c.rebalance, c.voterCounts, c.regions, c.drained,
		c.modules, c.games, c.rtpAlarms, c.seamlessWallets, c.builds, c.refusals, c.connectionLimits, c.backup, c.unchecked,
	} {
		look()
	}
	if len(revoked) > 0 {
		c.warn("cluster file", "it lists nodes that were revoked or replaced: "+strings.Join(revoked, ", "), updateFile)
	}
	c.capacity()
	c.closedPorts()
	c.wideTokens()
	c.jackpots()
	c.outstanding()
	c.gameStops()
	c.narrowToken()
	c.approvals() // last, because it explains no fault
	slices.SortStableFunc(c.found, func(a, b finding.Finding) int { return cmp.Compare(rank(a), rank(b)) })
	return c.found
}

func rank(f finding.Finding) int {
	if f.State == finding.Failed {
		return 0
	}
	return 1
}

type cluster struct {
	nodes  []Node
	view   admin.View
	silent map[string]bool
	found  []finding.Finding
}

func (c *cluster) fail(check, says, do string) {
	c.found = append(c.found, finding.Fail(check, says, do))
}

func (c *cluster) warn(check, says, do string) {
	c.found = append(c.found, finding.Warn(check, says, do))
}

// access reports a problem with the access token or CA in the user's cluster file. If
// most nodes accept the token but one rejects it as expired or not yet valid, the
// finding blames that node's clock instead.
func (c *cluster) access() {
	for _, n := range c.nodes {
		if n.Silence.ByTime && len(c.silent) <= len(c.nodes)/2 {
			c.fail("clock of "+n.Name, "most nodes accept the token, but "+n.Silence.Says, "fix time synchronization (NTP) on its host")
			continue
		}
		if n.Silence.Busy {
			c.fail("traffic limits", n.Name+": "+n.Silence.Says, n.Silence.Do)
			continue
		}
		if n.Silence.Ours {
			c.fail("cluster file", n.Name+": "+n.Silence.Says, n.Silence.Do)
			return
		}
	}
}

// narrowToken merges the warnings about checks that the token may not run, because their own
// advice would not help.
func (c *cluster) narrowToken() {
	var checks []string
	c.found = slices.DeleteFunc(c.found, func(f finding.Finding) bool {
		denied := f.State != finding.Failed && strings.Contains(f.Says, "not_applied: wrong_role:")
		if denied {
			checks = append(checks, f.Check)
		}
		return denied
	})
	if len(checks) > 0 {
		c.warn("cluster file", "not checked, because its token is refused with wrong_role: "+strings.Join(checks, ", "), "use an auditor's token that is not limited to a brand")
	}
}

// stoppedBy returns the shards that have lost their quorum and have the given node as
// a voter.
func (c *cluster) stoppedBy(node string) (stopped []uint32) {
	for _, s := range c.view.Shards() {
		if slices.Contains(s.GetVoters(), node) && !c.majority(s.GetVoters()) {
			stopped = append(stopped, s.GetShard())
		}
	}
	return stopped
}

func (c *cluster) majority(voters []string) bool {
	answer := 0
	for _, v := range voters {
		if !c.silent[v] || len(c.blockedPeers(v)) > 0 {
			answer++
		}
	}
	return 2*answer > len(voters)
}

func (c *cluster) certificates() {
	const renew = "check the node's log for why renewal fails; issue a new certificate with `edgereel cluster invite` or `edgereel cluster certificate`"
	for _, n := range c.nodes {
		end, ok := n.Metrics.gauge("edgereel_certificate_expiry_seconds")
		if !ok {
			continue
		}
		switch left := time.Unix(int64(end), 0).Sub(n.Metrics.at); {
		case left <= 0:
			c.fail("certificate of "+n.Name, "expired: other nodes reject its connections", renew)
		case left < certificateSoon:
			c.warn("certificate of "+n.Name, fmt.Sprintf("expires in %.1f days", left.Hours()/24), renew)
		}
	}
}

// clocks compares each node's clock with the cluster's median, because the clock of
// this machine may be wrong.
func (c *cluster) clocks() {
	offsets := map[string]time.Duration{}
	for _, n := range c.nodes {
		if seconds, ok := n.Metrics.gauge("edgereel_clock_seconds"); ok {
			offsets[n.Name] = time.Duration(seconds*1e3)*time.Millisecond - time.Duration(n.Metrics.at.UnixMilli())*time.Millisecond
		}
	}
	if len(offsets) < 3 {
		// There are too few nodes for a median, so compare with this machine's clock.
		for _, n := range c.nodes {
			if off := offsets[n.Name]; off.Abs() > clockLimit {
				c.warn("clock of "+n.Name, fmt.Sprintf("it differs from this machine's by %s", off.Round(100*time.Millisecond)), "check time synchronization (NTP) on both hosts")
			}
		}
		return
	}
	median := slices.Sorted(maps.Values(offsets))[len(offsets)/2]
	for _, n := range c.nodes {
		if off, read := offsets[n.Name]; read && (off-median).Abs() > clockLimit {
			c.fail("clock of "+n.Name, fmt.Sprintf("it is off by %s, and a voter that is 10s off cannot lead a shard", (off-median).Round(100*time.Millisecond)), "fix time synchronization (NTP) on its host")
		}
	}
}

func (c *cluster) disks() {
	for _, n := range c.nodes {
		if free, ok := n.Metrics.gauge("edgereel_disk_free_bytes"); ok && free < leastFree {
			c.fail("disk of "+n.Name, fmt.Sprintf("%.0f MB are free: below 1 GiB the node leads no shard, and below 256 MiB it rejects new work", free/1e6), "free disk space or enlarge the disk")
		}
		if mean, ok := n.Metrics.mean("edgereel_fsync_seconds"); ok && mean > slowSync {
			c.warn("disk of "+n.Name, fmt.Sprintf("fsync takes %s on average", mean.Round(time.Millisecond)),
				fmt.Sprintf("look for other processes that write to the disk, or replace it; meanwhile, move leadership away with `edgereel cluster drain %s`", n.Name))
		}
	}
}

// links reports nodes that respond to this command although another node sees them as
// dead or suspect.
func (c *cluster) links() {
	for _, n := range c.nodes {
		for _, m := range n.Status.GetMembers() {
			if state := m.GetState(); state != "dead" && state != "suspect" {
				continue
			}
			explained := c.waitsAmong(n.Name, m.GetNode()) || c.acrossCut(n.Name, m.GetNode()) || c.hasPathFault(n.Name, m.GetNode())
			if c.answers(m.GetNode()) && !explained {
				c.fail("network", fmt.Sprintf("%s cannot reach %s, although it responds to this command", n.Name, m.GetNode()),
					fmt.Sprintf("allow UDP between them (%s) in both directions; `edgereel node check` tests this from a host", withIPs(n, m.GetMeshAddress())))
			}
		}
	}
}

func (c *cluster) answers(node string) bool {
	return slices.ContainsFunc(c.nodes, func(n Node) bool { return n.Name == node && n.Status != nil })
}

// leaders reports Raft groups that have no leader although a quorum of their voters
// responds, and shards whose responding replicas all wait to join.
func (c *cluster) leaders() {
	var empty []uint32
	for _, s := range c.view.Shards() {
		if s.GetLeader() == "" && len(s.GetVoters()) == 0 {
			empty = append(empty, s.GetShard())
		}
		switch {
		case s.GetLeader() != "" || !c.majority(s.GetVoters()):
		case c.waitsAmong(s.GetVoters()...):
			c.fail(fmt.Sprintf("shard %d", s.GetShard()), "it has no leader, and one of its voters waits to be admitted", "follow the advice for that voter's process")
		default:
			c.fail(fmt.Sprintf("shard %d", s.GetShard()), "it has no leader, although a quorum of its voters responds",
				"run doctor again in ten seconds; if this persists, check the logs of "+strings.Join(s.GetVoters(), ", ")+
					" for why elections fail. If they have lost their disks, see docs/operate/disasters.md")
		}
	}
	if len(empty) > 0 {
		c.fail(admin.GroupNames(empty), "there is no leader, and every replica that responds is empty",
			"start the voters with their data directories; if all of those are lost, see docs/operate/disasters.md#restore-a-backup")
	}
	for _, n := range c.nodes {
		// Check only registry voters. Other nodes learn the leader only when they call
		// the registry, so it is normal for them not to know it.
		if r := n.Status.GetRegistry(); slices.Contains(r.GetVoters(), n.Name) && r.GetLeader() == "" && c.majority(r.GetVoters()) && !c.view.IsCutOff(c.view.AreaOf(n.Name)) {
			c.warn("registry", n.Name+" knows no leader of the release registry, so no game can be released", "run doctor again in ten seconds; if this persists, check the nodes' logs")
			return
		}
	}
}

func (c *cluster) replicas() {
	unhealthy := c.view.Health().Unhealthy
	for _, n := range c.nodes {
		for _, s := range n.Status.GetShards() {
			check := fmt.Sprintf("shard %d on %s", s.GetShard(), n.Name)
			isJudged := func(u admin.Unhealthy) bool { return u.Node == n.Name && slices.Contains(u.Shards, s.GetShard()) }
			switch {
			case s.GetTrouble() == "":
			case isStall(s.GetTrouble()) && slices.ContainsFunc(unhealthy, isJudged): // voters reports it with its progress
			case isStall(s.GetTrouble()):
				c.fail(check, health.Stalled, cmp.Or(c.knownCause(n.Name), "it may be receiving a snapshot; if this continues, check the node's links and log"))
			default:
				c.fail(check, s.GetTrouble(), "in most cases, restart the node so that it rebuilds the replica; then run `edgereel ledger verify`")
			}
		}
	}
}

func (c *cluster) modules() {
	for _, n := range c.nodes {
		for _, m := range n.Status.GetModules() {
			if m.GetTrouble() != "" {
				c.warn("games on "+n.Name, fmt.Sprintf("module %.12s: %s", m.GetDigest(), strings.ReplaceAll(m.GetTrouble(), "\n", "; ")),
					"rounds of this game wait or run on other nodes; `edgereel studio releases` shows which game it is")
			}
		}
	}
}

// games reports the games whose modules failed between the two readings of the
// metrics.
func (c *cluster) games() {
	for _, n := range c.nodes {
		for _, game := range growing(n.Metrics.grown("edgereel_incidents_total", "game")) {
			c.fail("game "+game, "its module is failing", "`edgereel round list` shows the frozen rounds; notify the studio, or roll the release back (`edgereel studio rollback --help`)")
		}
	}
}

// awaitsSwitch reports whether a node has an earlier draw algorithm or cap rule. Both are 0 while unknown.
func awaitsSwitch(n Node) bool {
	capRule := max(n.Status.GetCapRule(), n.Status.GetLaterCapRule())
	return n.Status.GetDrawAlgorithm() == 1 || capRule == 1 || capRule == 2
}

func (c *cluster) builds() {
	if slices.ContainsFunc(c.nodes, func(n Node) bool { return n.Status.GetHeld() }) {
		c.warn("upgrade", "it is not activated, so the rules of the previous release still apply", "run `edgereel cluster activate` once you are sure that you will not roll back")
	} else if slices.ContainsFunc(c.nodes, awaitsSwitch) {
		c.warn("draws", "the cluster has not switched to draw algorithm 2 and cap rule 3, which make its proofs complete and let a full pot drop within a few rounds",
			"once all nodes run this release, see which RTPs fall with `edgereel cluster activate --dry-run`, and then run `edgereel cluster activate`")
	}
	builds := map[string][]string{}
	for _, n := range c.nodes {
		if n.Status != nil {
			builds[n.Status.GetVersion()] = append(builds[n.Status.GetVersion()], n.Name)
		}
	}
	if len(builds) < 2 {
		return
	}
	var texts []string
	for _, version := range slices.Sorted(maps.Keys(builds)) {
		texts = append(texts, version+" on "+strings.Join(builds[version], ", "))
	}
	c.warn("releases", "the nodes run different releases: "+strings.Join(texts, "; "), "upgrade all nodes to the newest release; its rules cannot apply until every voter runs it")
}

// refusals reports the error codes that clients received between the two readings of
// the metrics.
func (c *cluster) refusals() {
	sum := map[string]float64{}
	for _, n := range c.nodes {
		for code, more := range n.Metrics.grown("edgereel_refusals_total", "code") {
			sum[code] += more
		}
	}
	codes := growing(sum)
	if len(codes) == 0 {
		return
	}
	var texts []string
	for _, code := range codes {
		texts = append(texts, fmt.Sprintf("%s %.0f", code, sum[code]))
	}
	c.warn("refusals", fmt.Sprintf("calls rejected within %s: %s", interval, strings.Join(texts, ", ")), "docs/reference/errors.md explains each code")
}

// growing returns the names whose counters increased, largest increase first.
func growing(grown map[string]float64) (names []string) {
	for name, more := range grown {
		if more > 0 {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(grown[b], grown[a]), cmp.Compare(a, b)) })
	return names
}
