package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// The states of an area.
const (
	AreaConnected   = "connected"
	AreaCutOff      = "cut_off"
	AreaNoQuorum    = "no_quorum"
	AreaUnreachable = "unreachable"
)

// Area is the state of an area, and what depends on it.
type Area struct {
	Area string `json:"area"`
	// State is connected, cut_off (it responds, but reaches no other area and no leader of the
	// registry), no_quorum (a shard of the area has no majority of running voters), or
	// unreachable (it is down, or cut off from this command too).
	State string `json:"state"`
	// Shards lists the shards whose home is in the area.
	Shards []uint32 `json:"shards"`
	// AlsoStops lists the other shards that have no quorum without the area; 0 is the release registry.
	AlsoStops []uint32 `json:"also_stops"`
	// Brands lists the brands whose launches, new wallets and blocks need the area.
	Brands []string `json:"brands"`
}

// Areas describes the cluster's areas in order of name.
func (v View) Areas() (areas []Area) {
	shardsIn := map[string][]uint32{}
	for _, status := range v {
		for _, m := range status.GetMembers() {
			if _, known := shardsIn[m.GetArea()]; !known {
				shardsIn[m.GetArea()] = nil
			}
		}
		for _, a := range status.GetAreas() {
			shardsIn[a.GetArea()] = append(shardsIn[a.GetArea()], a.GetShards()...)
		}
	}
	delete(shardsIn, "")
	verdicts := v.Verdicts()
	for _, name := range slices.Sorted(maps.Keys(shardsIn)) {
		a := Area{Area: name, State: v.stateOf(name, sortedSet(shardsIn[name])), Shards: sortedSet(shardsIn[name]), AlsoStops: []uint32{}}
		for _, g := range v.groups() {
			if !slices.Contains(a.Shards, g.GetShard()) && v.needsArea(g.GetVoters(), verdicts[g.GetShard()], name) {
				a.AlsoStops = append(a.AlsoStops, g.GetShard())
			}
		}
		slices.Sort(a.AlsoStops)
		a.Brands = v.brandsIn(slices.Concat(a.Shards, a.AlsoStops))
		areas = append(areas, a)
	}
	return areas
}

// AreaOf returns a node's area, or "".
func (v View) AreaOf(node string) string { return v.Member(node).GetArea() }

// needsArea reports whether a group votes in an area, and has no majority of healthy voters outside it.
// verdict may be nil.
func (v View) needsArea(voters []string, verdict *edgereelv1.GroupHealth, area string) bool {
	inside, left := false, 0
	for _, node := range voters {
		ails := func(h *edgereelv1.VoterHealth) bool { return h.GetNode() == node && h.GetProblem() != "" }
		if v.AreaOf(node) == area {
			inside = true
		} else if v.Member(node).GetState() == "alive" && !slices.ContainsFunc(verdict.GetVoters(), ails) {
			left++
		}
	}
	return inside && 2*left <= len(voters)
}

// brandsIn returns the brands that have a part of their player directory in one of the shards.
func (v View) brandsIn(shards []uint32) []string {
	var brands []string
	for _, status := range v {
		for _, d := range status.GetDirectories() {
			if slices.ContainsFunc(d.GetShards(), func(shard uint32) bool { return slices.Contains(shards, shard) }) {
				brands = append(brands, d.GetBrands()...)
			}
		}
	}
	return sortedSet(brands)
}

// SharedBrands returns the brands that need an area, and a shard of another place too.
func (v View) SharedBrands(a Area) []string {
	others := slices.DeleteFunc(slices.Collect(maps.Keys(v.Heads())), func(shard uint32) bool { return slices.Contains(a.Shards, shard) })
	return slices.DeleteFunc(v.brandsIn(others), func(brand string) bool { return !slices.Contains(a.Brands, brand) })
}

func (v View) stateOf(area string, shards []uint32) string {
	isAlive := func(node string) bool { return v.AreaOf(node) == area && v.isRunning(node) }
	switch {
	case v.IsCutOff(area):
		return AreaCutOff
	case !slices.ContainsFunc(v.Names(), isAlive):
		return AreaUnreachable
	case slices.ContainsFunc(shards, func(shard uint32) bool { return v.lacksQuorum(area, shard) }):
		return AreaNoQuorum
	}
	return AreaConnected
}

func (v View) isRunning(node string) bool {
	return v.Status(node) != nil || v.Member(node).GetState() == "alive"
}

// lacksQuorum reports whether at most half of a shard's voters are running. If no replica responded
// to name them, the area's voters stand in for them.
func (v View) lacksQuorum(area string, shard uint32) bool {
	voters := slices.DeleteFunc(v.Names(), func(node string) bool {
		return v.AreaOf(node) != area || !slices.Contains(v.Member(node).GetRoles(), "voter")
	})
	for _, s := range v.Shards() {
		if s.GetShard() == shard {
			voters = s.GetVoters()
		}
	}
	return 2*len(slices.DeleteFunc(slices.Clone(voters), v.isRunning)) >= len(voters)
}

// IsCutOff reports whether some nodes of an area responded, and none of them knows a leader of the
// registry or a live voter elsewhere. An edge may remember a former leader, so its own does not count.
func (v View) IsCutOff(area string) (cutOff bool) {
	outside := func(node string) bool { return v.AreaOf(node) != area }
	reached := func(m *edgereelv1.Member) bool {
		return m.GetState() == "alive" && slices.Contains(m.GetRoles(), "voter") && outside(m.GetNode())
	}
	if area == "" || !slices.ContainsFunc(v.Registry().GetVoters(), outside) {
		return false
	}
	for _, status := range v {
		if outside(status.GetNode()) {
			continue
		}
		if status.GetRegistry().GetLeader() != "" && v.Votes(status.GetNode()) || slices.ContainsFunc(status.GetMembers(), reached) {
			return false
		}
		cutOff = true
	}
	return cutOff
}

// Members returns the members as the first response lists them. With areas, a cut can hide running
// nodes from that one, so it returns the members of all responses, and prefers their own entries.
func (v View) Members() (members []*edgereelv1.Member) {
	if len(v.Areas()) == 0 {
		return v[0].GetMembers()
	}
	for _, node := range v.Names() {
		if m := cmp.Or(View{v.Status(node)}.Member(node), v.Member(node)); m != nil {
			members = append(members, m)
		}
	}
	return members
}

// BrandNames lists the first few brands, and counts the rest.
func BrandNames(brands []string) string {
	const most = 8
	if len(brands) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(brands[:most], ", "), len(brands)-most)
	}
	return strings.Join(brands, ", ")
}

// sortedSet never returns nil.
func sortedSet[T cmp.Ordered](list []T) []T {
	return append([]T{}, slices.Compact(slices.Sorted(slices.Values(list)))...)
}
