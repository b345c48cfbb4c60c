package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/discovery"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
)

const (
	// certificateSoon, clockLimit, leastFree and slowSync are those of the alerts.
	certificateSoon = 21 * 24 * time.Hour
	clockLimit      = 2 * time.Second
	leastFree       = 1 << 30
	slowSync        = 50 * time.Millisecond
	// behind is a lag in entries that no healthy replica has for long.
	behind = 1000
)

// Diagnose says what is wrong: what failed first, and a cause before what follows from it.
// It finds nothing only if every check ran and passed. revoked are the nodes of the cluster
// file that are no longer members.
func Diagnose(nodes []Node, revoked []string) []finding.Finding {
	c := &cluster{nodes: nodes, silent: map[string]bool{}}
	for _, n := range nodes {
		if n.Status == nil {
			c.silent[n.Name] = true
		} else {
			c.view = append(c.view, n.Status)
		}
	}
	for _, look := range []func(){
		c.access, c.silence, c.unseenShards, c.certificates, c.keyProviders, c.clocks, c.disks, c.links, c.leaders, c.replicas,
		c.voterCounts, c.drained, c.modules, c.games, c.builds, c.refusals, c.unchecked,
	} {
		look()
	}
	if len(revoked) > 0 {
		c.warn("cluster file", "it lists nodes that were revoked or replaced: "+strings.Join(revoked, ", "), updateFile)
	}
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
	view   discovery.View
	silent map[string]bool
	found  []finding.Finding
}

func (c *cluster) fail(check, says, do string) {
	c.found = append(c.found, finding.Fail(check, says, do))
}

func (c *cluster) warn(check, says, do string) {
	c.found = append(c.found, finding.Warn(check, says, do))
}

// access: where the caller's own file is the reason, nothing is known of the nodes.
func (c *cluster) access() {
	for _, n := range c.nodes {
		if n.Silence.ByTime && len(c.silent) <= len(c.nodes)/2 {
			c.fail("clock of "+n.Name, "the token is good at most nodes, and "+n.Silence.Says, "repair the time service of its host")
			continue
		}
		if n.Silence.Ours {
			c.fail("cluster file", n.Name+": "+n.Silence.Says, n.Silence.Do)
			return
		}
	}
}

// stoppedBy gives the shards that have lost their majority, a silent voter among them.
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
		if !c.silent[v] {
			answer++
		}
	}
	return 2*answer > len(voters)
}

func shards(numbers []uint32) string {
	text := strings.Trim(strings.Join(strings.Fields(fmt.Sprint(numbers)), ", "), "[]")
	if len(numbers) == 1 {
		return "shard " + text
	}
	return "shards " + text
}

func (c *cluster) certificates() {
	const renew = "its log says why it is not renewed; `edgereel cluster invite` or `edgereel cluster certificate` gives it a new one"
	for _, n := range c.nodes {
		end, ok := n.Metrics.gauge("edgereel_certificate_expiry_seconds")
		if !ok {
			continue
		}
		switch left := time.Unix(int64(end), 0).Sub(n.Metrics.at); {
		case left <= 0:
			c.fail("certificate of "+n.Name, "it has ended: no other node talks to it", renew)
		case left < certificateSoon:
			c.warn("certificate of "+n.Name, fmt.Sprintf("it ends in %.1f days", left.Hours()/24), renew)
		}
	}
}

// clocks compares with the median of the cluster: this machine's own may be wrong.
func (c *cluster) clocks() {
	offsets := map[string]time.Duration{}
	for _, n := range c.nodes {
		if seconds, ok := n.Metrics.gauge("edgereel_clock_seconds"); ok {
			offsets[n.Name] = time.Duration(seconds*1e3)*time.Millisecond - time.Duration(n.Metrics.at.UnixMilli())*time.Millisecond
		}
	}
	if len(offsets) < 3 {
		// Too few for a median, so this machine's clock is the only reference.
		for _, n := range c.nodes {
			if off := offsets[n.Name]; off.Abs() > clockLimit {
				c.warn("clock of "+n.Name, fmt.Sprintf("it differs from this machine's by %s", off.Round(100*time.Millisecond)), "check the time service on both hosts")
			}
		}
		return
	}
	median := slices.Sorted(maps.Values(offsets))[len(offsets)/2]
	for _, n := range c.nodes {
		if off, read := offsets[n.Name]; read && (off-median).Abs() > clockLimit {
			c.fail("clock of "+n.Name, fmt.Sprintf("it is off by %s: the node leads no shard", (off-median).Round(100*time.Millisecond)), "repair the time service of its host")
		}
	}
}

func (c *cluster) disks() {
	for _, n := range c.nodes {
		if free, ok := n.Metrics.gauge("edgereel_disk_free_bytes"); ok && free < leastFree {
			c.fail("disk of "+n.Name, fmt.Sprintf("%.0f MB are free: below 1 GiB it leads no shard, below 256 MiB it refuses new work", free/1e6), "free room on it, or enlarge it")
		}
		if mean, ok := n.Metrics.mean("edgereel_fsync_seconds"); ok && mean > slowSync {
			c.warn("disk of "+n.Name, fmt.Sprintf("a write is durable after %s", mean.Round(time.Millisecond)),
				fmt.Sprintf("find what else writes to it, or replace it; until then `edgereel cluster drain %s` has others lead", n.Name))
		}
	}
}

// links: a node that answers here, and is dead for another one.
func (c *cluster) links() {
	for _, n := range c.nodes {
		for _, m := range n.Status.GetMembers() {
			if state := m.GetState(); (state == "dead" || state == "suspect") && c.answers(m.GetNode()) {
				c.fail("network", fmt.Sprintf("%s does not reach %s, which answers here", n.Name, m.GetNode()),
					fmt.Sprintf("let UDP through between them (%s), both ways; `edgereel node check` looks at it from a host", m.GetMeshAddress()))
			}
		}
	}
}

func (c *cluster) answers(node string) bool {
	return slices.ContainsFunc(c.nodes, func(n Node) bool { return n.Name == node && n.Status != nil })
}

// leaders names only what no silent node explains.
func (c *cluster) leaders() {
	for _, s := range c.view.Shards() {
		if s.GetLeader() == "" && c.majority(s.GetVoters()) {
			c.fail(fmt.Sprintf("shard %d", s.GetShard()), "it has no leader, although a majority of its voters answers",
				"ask again in ten seconds; if it lasts, the logs of "+strings.Join(s.GetVoters(), ", ")+" say why nobody is elected")
		}
	}
	for _, n := range c.nodes {
		// A node without a vote learns the leader only when it next calls the registry.
		if r := n.Status.GetRegistry(); slices.Contains(r.GetVoters(), n.Name) && r.GetLeader() == "" && c.majority(r.GetVoters()) {
			c.warn("registry", n.Name+" knows no leader of the registry of releases: games are played, and none is released", "ask again in ten seconds; if it lasts, look at the nodes' logs")
			return
		}
	}
}

func (c *cluster) replicas() {
	for _, n := range c.nodes {
		for _, s := range n.Status.GetShards() {
			check := fmt.Sprintf("shard %d on %s", s.GetShard(), n.Name)
			if s.GetTrouble() != "" {
				c.fail(check, s.GetTrouble(), "as a rule, restart the node: it takes a fresh copy; then `edgereel ledger verify`")
			} else if s.GetLag() > behind {
				c.warn(check, fmt.Sprintf("it is %d entries behind", s.GetLag()), "look at the node's disk and processor; if it does not catch up, restart it")
			}
		}
	}
}

func (c *cluster) modules() {
	for _, n := range c.nodes {
		for _, m := range n.Status.GetModules() {
			if m.GetTrouble() != "" {
				c.warn("games on "+n.Name, fmt.Sprintf("module %.12s: %s", m.GetDigest(), strings.ReplaceAll(m.GetTrouble(), "\n", "; ")),
					"its rounds wait or are led by other nodes; `edgereel studio releases` says which game it is")
			}
		}
	}
}

// games are those whose modules fail at this moment.
func (c *cluster) games() {
	for _, n := range c.nodes {
		for _, game := range growing(n.Metrics.grown("edgereel_incidents_total", "game")) {
			c.fail("game "+game, "its module fails", "`edgereel round list` shows the rounds that are frozen; tell the studio, or take the release back: `edgereel studio rollback --help`")
		}
	}
}

func (c *cluster) builds() {
	if slices.ContainsFunc(c.nodes, func(n Node) bool { return n.Status.GetHeld() }) {
		c.warn("upgrade", "it is not activated, so the rules of the previous release hold", "when you will not go back: `edgereel cluster activate`")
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
	c.warn("releases", "the nodes run different ones: "+strings.Join(texts, "; "), "bring all to the newest: new rules hold once every voter runs it")
}

// refusals are what players and operators are told at this moment.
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
	c.warn("refusals", fmt.Sprintf("calls refused within %s: %s", interval, strings.Join(texts, ", ")), "what each code means stands in docs/errors.md")
}

// growing gives the names of what grew, the most first.
func growing(grown map[string]float64) (names []string) {
	for name, more := range grown {
		if more > 0 {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(grown[b], grown[a]), cmp.Compare(a, b)) })
	return names
}
