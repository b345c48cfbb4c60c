package scenario

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Limits on the size of a scenario.
const (
	maxNodes   = 15
	maxPlayers = 10_000
	maxRepeats = 10_000
)

// checker collects the problems found while validating a scenario.
type checker struct {
	*Scenario
	problems []Problem
}

func (c *checker) bad(line int, format string, args ...any) {
	c.problems = append(c.problems, Problem{Line: line, Text: fmt.Sprintf(format, args...)})
}

// problems returns the scenario's validation errors. If there are none, it instead
// reports the faults that would have no effect.
func (s *Scenario) problems() []Problem {
	if wrong := s.check(); len(wrong) > 0 {
		return wrong
	}
	return s.Idle()
}

// check returns every problem that prevents the scenario from running.
func (s *Scenario) check() []Problem {
	c := &checker{Scenario: s}
	if s.Version != Version {
		c.bad(0, "version %d: this build reads version %d", s.Version, Version)
	}
	if s.Name == "" || strings.ContainsAny(s.Name, "/\\ \t\n") {
		c.bad(0, "name %q must be non-empty and contain no spaces or slashes", s.Name)
	}
	if strings.Count(s.Proves, ".") < 2 {
		c.bad(0, "proves: say in two sentences what a pass shows")
	}
	if s.Expect != Continues && s.Expect != RefusedThenResumes {
		c.bad(0, "expect %q is neither %s nor %s", s.Expect, Continues, RefusedThenResumes)
	}
	if s.Load.Players < 1 || s.Load.Players > maxPlayers {
		c.bad(0, "load.players %d is not between 1 and %d", s.Load.Players, maxPlayers)
	}
	c.target()
	if len(s.Method) == 0 && s.Length == 0 {
		c.bad(0, "method: at least one step is required, or else a length for which `edgereel-chaos live` only watches")
	}
	for i := range s.Method {
		c.step(&s.Method[i])
	}
	if len(c.problems) == 0 {
		c.radius()
		c.growth()
		c.areaLosses()
		c.seamless()
		c.jackpots()
		c.ownClients()
	}
	return c.problems
}

func (c *checker) target() {
	t := c.Target
	if len(t.Nodes) != len(t.Regions) {
		c.bad(0, "target: %d regions, but %d node counts", len(t.Regions), len(t.Nodes))
		return
	}
	total := 0
	for i, n := range t.Nodes {
		if n < 1 {
			c.bad(0, "target: region %s has %d nodes", t.Regions[i], n)
		}
		if slices.Index(t.Regions, t.Regions[i]) != i || t.Regions[i] == "" {
			c.bad(0, "target: region %q is named twice or has no name", t.Regions[i])
		}
		total += n
	}
	if r := c.Load.Region; r != "" && !slices.Contains(t.Regions, r) {
		c.bad(0, "load.region %q is not a region of the target", r)
	}
	if total > maxNodes {
		c.bad(0, "target: %d nodes are more than %d", total, maxNodes)
	}
	c.areas()
	c.network()
}

func (c *checker) step(s *Step) {
	fault := Faults()[s.Fault]
	if fault == nil {
		c.bad(s.line, "fault %q is not known; valid names: %s", s.Fault, strings.Join(FaultNames(), ", "))
		return
	}
	c.times(s, fault)
	for _, name := range slices.Sorted(maps.Keys(s.With)) {
		p, ok := fault.Params[name]
		if !ok {
			c.bad(s.line, "fault %s takes no %q", s.Fault, name)
			continue
		}
		if err := p.Sort.check(s.With[name]); err != nil {
			c.bad(s.line, "%s of fault %s: %v", name, s.Fault, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(fault.Params)) {
		if _, given := s.With[name]; !given {
			c.bad(s.line, "fault %s needs with: {%s: ...}", s.Fault, name)
		}
	}
	if ahead := (Injection{Fault: fault, With: s.With}).Ahead(); time.Duration(s.At) < ahead {
		c.bad(s.line, "fault %s is prepared %s ahead, so it cannot be at %s", s.Fault, ahead, s.At)
	}
	c.selector(s.line, s.Select)
	c.selector(s.line, s.Peer)
	if !s.Peer.IsZero() && !fault.Link {
		c.bad(s.line, "fault %s has no peer: it hits nodes, not links", s.Fault)
	}
}

func (c *checker) times(s *Step, fault *Fault) {
	switch {
	case fault.Lasts && s.For == 0:
		c.bad(s.line, "fault %s needs a duration; set for", s.Fault)
	case !fault.Lasts && s.For != 0:
		c.bad(s.line, "fault %s is instantaneous and takes no duration", s.Fault)
	case s.Every != 0 && s.Until == 0:
		c.bad(s.line, "every %s also needs until", s.Every)
	case s.Every == 0 && s.Until != 0:
		c.bad(s.line, "until %s also needs every", s.Until)
	case s.Every != 0 && s.Until < s.At:
		c.bad(s.line, "until %s is before at %s", s.Until, s.At)
	case s.Every != 0 && s.Every <= s.For:
		c.bad(s.line, "every %s comes before the fault of %s is healed", s.Every, s.For)
	case s.Every != 0 && (s.Until-s.At)/s.Every > maxRepeats:
		c.bad(s.line, "every %s until %s is more than %d times", s.Every, s.Until, maxRepeats)
	case max(s.At, s.Until)+s.For > c.Length:
		c.bad(s.line, "the fault ends after %s, the scenario after %s", max(s.At, s.Until)+s.For, c.Length)
	}
}

func (c *checker) selector(line int, s Selector) {
	if s.Region != "" && !slices.Contains(c.Target.Regions, s.Region) {
		c.bad(line, "no region %q in the target", s.Region)
	}
	if s.Area != "" && c.Target.Areas[s.Area] == nil {
		c.bad(line, "no area %q in the target", s.Area)
	}
	if int(s.Shard) > c.Target.Shards {
		c.bad(line, "no shard %d in the target", s.Shard)
	}
	if s.Count > c.nodes(s.Region) {
		c.bad(line, "count %d is more than the %d nodes available", s.Count, c.nodes(s.Region))
	}
	if s.Role == roleBusiest && s.Count > 1 {
		c.bad(line, "count %d: there is one busiest leader", s.Count)
	}
	if s.Role == roleLeader && s.Count > c.Target.Shards {
		c.bad(line, "the selector asks for %d leaders, but there are %d shards", s.Count, c.Target.Shards)
	}
}

// nodes returns the number of nodes in a region, or in all regions if region is empty.
func (c *checker) nodes(region string) (n int) {
	for i, r := range c.Target.Regions {
		if i < len(c.Target.Nodes) && (region == "" || region == r) {
			n += c.Target.Nodes[i]
		}
	}
	return n
}

// most returns the maximum number of nodes and regions that s can select.
func (c *checker) most(s Selector) (nodes, regions int) {
	nodes, regions = c.nodes(s.Region), len(c.Target.Regions)
	if s.Region != "" {
		regions = 1
	} else if s.Area != "" {
		nodes = len(c.Target.Areas[s.Area])
	}
	if s.Node != "" || s.Role == roleRegistry {
		return 1, 1
	}
	if s.Leads() {
		nodes = min(nodes, c.Target.Shards)
		if s.Shard != 0 || s.Role == roleBusiest {
			nodes = min(nodes, 1)
		}
	}
	if s.Count > 0 {
		nodes = min(nodes, s.Count)
	}
	return nodes, min(nodes, regions)
}

// radius checks that overlapping faults stay within the scenario's BlastRadius and
// leave a quorum. The quorum check assumes that each shard has min(nodes, 5) voters, or
// those of its area, and that every affected node there is one of them.
func (c *checker) radius() {
	type span struct {
		from, to       time.Duration
		nodes, regions int
		line           int
		fault          Injection
	}
	var spans []span
	for _, i := range c.Plan() {
		if !i.Fault.Lasts || !i.Fault.Downs && !i.Fault.Link {
			continue
		}
		nodes, regions := c.most(i.Whom)
		spans = append(spans, span{i.At, i.At + i.For, nodes, regions, i.Line, i})
	}
	voters, areas := min(c.nodes(""), 5), []string{""}
	if len(c.Target.Areas) > 0 {
		voters, areas = regionsPerArea, slices.Collect(maps.Keys(c.Target.Areas))
	}
	told := map[int]bool{}
	for _, s := range spans {
		nodes, regions, votes, votesIn := 0, 0, 0, map[string]int{}
		for _, other := range spans {
			if other.from > s.from || s.from >= other.to {
				continue
			}
			nodes, regions = nodes+other.nodes, regions+other.regions
			for _, area := range areas {
				if c.threatens(other.fault, area) {
					votesIn[area] += other.nodes
					votes = max(votes, votesIn[area])
				}
			}
		}
		if told[s.line] {
			continue
		}
		switch {
		case nodes > c.BlastRadius.Nodes && c.BlastRadius.Regions == 0, c.BlastRadius.Regions > 0 && regions > c.BlastRadius.Regions:
			told[s.line] = true
			c.bad(s.line, "up to %d nodes in %d regions would fail at once, but the blast radius allows %d and %d", nodes, regions, c.BlastRadius.Nodes, c.BlastRadius.Regions)
		case votes > (voters-1)/2 && !c.BlastRadius.AllowQuorumLoss:
			told[s.line] = true
			c.bad(s.line, "up to %d of %d voters would fail at once, which leaves no quorum; set blast_radius.allow_quorum_loss if this is intended", votes, voters)
		}
	}
}
