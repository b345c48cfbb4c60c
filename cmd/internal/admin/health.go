package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/health"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// Health combines the leaders' verdicts on all shards and on the release registry.
type Health struct {
	// CanLoseNodes and CanLoseRegions list the voters and regions of which any one may fail now.
	CanLoseNodes   []string `json:"can_lose_nodes"`
	CanLoseRegions []string `json:"can_lose_regions"`
	// CanLoseAreas lists the areas of which any one may fail or be cut off, without stopping the
	// registry or a shard of another area. The field "areas" names the brands that it would stop.
	CanLoseAreas []string `json:"can_lose_areas,omitempty"`
	// Unhealthy lists the voters that cannot be counted on.
	Unhealthy []Unhealthy `json:"unhealthy"`
	// Unknown lists the shards without a verdict, because no leader responded; 0 is the release
	// registry. Unless it is empty, no loss counts as safe.
	Unknown []uint32 `json:"unknown"`
}

// Unhealthy describes a voter that is unhealthy in some shards.
type Unhealthy struct {
	Node    string   `json:"node"`
	Shards  []uint32 `json:"shards"`  // 0 is the release registry
	Problem string   `json:"problem"` // its problem in one of those shards
}

func (u Unhealthy) String() string {
	return fmt.Sprintf("%s is unhealthy in %s: %s", u.Node, GroupNames(u.Shards), u.Problem)
}

func (h Health) isHealthy(node string) bool {
	return !slices.ContainsFunc(h.Unhealthy, func(u Unhealthy) bool { return u.Node == node })
}

// CanLose says in one line what may fail now.
func (h Health) CanLose() string {
	switch {
	case len(h.Unknown) > 0:
		return "safe to lose now: nothing, because the health of " + GroupNames(h.Unknown) + " is unknown (no leader responds)"
	case len(h.CanLoseNodes) == 0:
		return "safe to lose now: no voter and no region"
	case !slices.ContainsFunc(h.CanLoseNodes, h.isHealthy):
		return "safe to lose now: no healthy voter, only " + strings.Join(h.CanLoseNodes, " or ")
	}
	regions := "but no region"
	if len(h.CanLoseRegions) > 0 {
		regions = fmt.Sprintf("or one region (%s)", strings.Join(h.CanLoseRegions, ", "))
	}
	return fmt.Sprintf("safe to lose now: one voter (%s), %s", strings.Join(h.CanLoseNodes, ", "), regions)
}

// GroupNames names Raft groups, as in "shards 1, 2, 5 to 12 and the registry".
func GroupNames(groups []uint32) string {
	shards := slices.DeleteFunc(slices.Clone(groups), func(group uint32) bool { return group == 0 })
	var numbers, parts []string
	for rest := shards; len(rest) > 0; {
		run := 1
		for run < len(rest) && rest[run] == rest[run-1]+1 {
			run++
		}
		if run > 3 {
			numbers, rest = append(numbers, fmt.Sprintf("%d to %d", rest[0], rest[run-1])), rest[run:]
		} else {
			numbers, rest = append(numbers, fmt.Sprint(rest[0])), rest[1:]
		}
	}
	if len(shards) == 1 {
		parts = []string{"shard " + numbers[0]}
	} else if len(shards) > 1 {
		parts = []string{"shards " + strings.Join(numbers, ", ")}
	}
	if slices.Contains(groups, 0) {
		parts = append(parts, "the registry")
	}
	return strings.Join(parts, " and ")
}

// Status returns a node's own response, or nil.
func (v View) Status(node string) *edgereelv1.StatusResponse {
	if i := slices.IndexFunc(v, func(s *edgereelv1.StatusResponse) bool { return s.GetNode() == node }); i >= 0 {
		return v[i]
	}
	return nil
}

// Verdicts maps every group to its leader's verdict, or to nil. A verdict can be seconds old, so
// a voter that is missing from the view counts as unhealthy.
func (v View) Verdicts() map[uint32]*edgereelv1.GroupHealth {
	verdicts := map[uint32]*edgereelv1.GroupHealth{0: v.Status(v.Registry().GetLeader()).GetRegistry().GetHealth()}
	for shard := range v.Heads() {
		verdicts[shard] = nil
	}
	for _, newest := range v.Shards() {
		for _, s := range v.Status(newest.GetLeader()).GetShards() {
			if s.GetShard() == newest.GetShard() {
				verdicts[s.GetShard()] = s.GetHealth()
			}
		}
	}
	for group, verdict := range verdicts {
		if verdict == nil {
			continue
		}
		voters := proto.CloneOf(verdict).GetVoters()
		for _, voter := range voters {
			if v.Status(voter.GetNode()) == nil {
				voter.Problem = cmp.Or(voter.GetProblem(), "it does not respond to this command")
			}
		}
		verdicts[group] = health.Judge(voters)
	}
	return verdicts
}

// Health returns the cluster's health. The view must include every voter that responds.
func (v View) Health() Health {
	h := Health{CanLoseNodes: []string{}, CanLoseRegions: []string{}, Unhealthy: []Unhealthy{}, Unknown: []uint32{}}
	nodes, regions := neededSet{}, neededSet{}
	verdicts := v.Verdicts()
	for _, group := range slices.Sorted(maps.Keys(verdicts)) {
		verdict := verdicts[group]
		if verdict == nil {
			h.Unknown = append(h.Unknown, group)
		}
		for _, voter := range verdict.GetVoters() {
			nodes.add(voter.GetNode(), verdict.GetNeededNodes())
			regions.add(voter.GetRegion(), verdict.GetNeededRegions())
			if voter.GetProblem() != "" {
				h.addUnhealthy(voter, group)
			}
		}
	}
	if len(h.Unknown) == 0 {
		h.CanLoseNodes, h.CanLoseRegions, h.CanLoseAreas = nodes.spare(), regions.spare(), v.spareAreas(verdicts)
	}
	return h
}

// spareAreas judges each group as if its voters' areas were regions. It returns nil without areas.
func (v View) spareAreas(verdicts map[uint32]*edgereelv1.GroupHealth) []string {
	areas := neededSet{}
	for group, verdict := range verdicts {
		voters, within := proto.CloneOf(verdict).GetVoters(), map[string]bool{}
		for _, voter := range voters {
			area := v.Member(voter.GetNode()).GetArea()
			voter.Region, within[area] = cmp.Or(area, "region "+voter.GetRegion()), true
		}
		var needed []string
		if group == 0 || len(within) > 1 || !v.isAtHome(group, verdict) {
			needed = health.Judge(voters).GetNeededRegions()
		}
		for area := range within {
			areas.add(area, needed)
		}
	}
	if spare := areas.spare(); len(spare) > 0 {
		return spare
	}
	return nil
}

// isAtHome reports whether a shard whose voters are all in one area is known to belong to that area.
// After a recovery, the survivor alone holds the shards of every area, until their own voters join.
func (v View) isAtHome(shard uint32, verdict *edgereelv1.GroupHealth) bool {
	voters := verdict.GetVoters()
	if len(voters) >= placement.MinAreaRegions {
		return true
	}
	return slices.ContainsFunc(v.Shards(), func(s *edgereelv1.ShardStatus) bool {
		inHome := func(voter *edgereelv1.VoterHealth) bool { return voter.GetRegion() == s.GetHomeRegion() }
		return s.GetShard() == shard && slices.ContainsFunc(voters, inHome)
	})
}

func (h *Health) addUnhealthy(voter *edgereelv1.VoterHealth, group uint32) {
	if i := slices.IndexFunc(h.Unhealthy, func(u Unhealthy) bool { return u.Node == voter.GetNode() }); i >= 0 {
		h.Unhealthy[i].Shards = append(h.Unhealthy[i].Shards, group)
		return
	}
	h.Unhealthy = append(h.Unhealthy, Unhealthy{voter.GetNode(), []uint32{group}, voter.GetProblem()})
}

// neededSet maps nodes or regions to whether any group needs them.
type neededSet map[string]bool

func (s neededSet) add(name string, needed []string) {
	s[name] = s[name] || slices.Contains(needed, name)
}

func (s neededSet) spare() []string {
	return slices.DeleteFunc(append([]string{}, slices.Sorted(maps.Keys(s))...), func(name string) bool { return s[name] || name == "" })
}

// DependsOnRegion lists the groups that span regions but would not survive the loss of the given
// one, even if all voters were healthy. If replaced is not empty, the result is for the groups in
// which a voter in that region takes this node's place.
func (v View) DependsOnRegion(region, replaced string) (groups []uint32) {
	for _, g := range v.groups() {
		var voters []*edgereelv1.VoterHealth
		spans := false
		for _, name := range g.GetVoters() {
			voter := &edgereelv1.VoterHealth{Node: name, Region: cmp.Or(v.Member(name).GetRegion(), "the region of "+name)}
			if name == replaced {
				voter.Region = region
			}
			voters, spans = append(voters, voter), spans || voter.GetRegion() != region
		}
		verdict := health.Judge(voters)
		if spans && verdict.GetFailureTolerance() > 0 && slices.Contains(verdict.GetNeededRegions(), region) && (replaced == "" || slices.Contains(g.GetVoters(), replaced)) {
			groups = append(groups, g.GetShard())
		}
	}
	return groups
}
