package placement

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Goal is what an administrator asks of a rebalance. The zero value only spreads the load.
type Goal struct {
	Drain, Undrain []string
	// Homes maps shards to their new home regions.
	Homes map[uint32]string
	// AddShards has the home region of each new shard.
	AddShards []string
	// Replicas is the number of voters per group, or 0 to keep it.
	Replicas int
	// Areas are added to those of the placement.
	Areas Areas
}

// Planner holds what a plan depends on besides the placement.
type Planner struct {
	// Founders is the number of voters that a group was founded with.
	Founders int
	// FreeSlots are the slots that the founding shards do not use. A new shard gets
	// SlotsPerShard of them.
	FreeSlots     []int
	SlotsPerShard int
	// OutsideRegistry lists the hosts that have no replica of the registry.
	OutsideRegistry []string
}

// Plan returns the placement that meets a goal, and the moves that lead to it. A replica
// changes its region only if the goal, its area or the survival of a region's loss requires it.
func (pl Planner) Plan(before *Placement, goal Goal) (*Placement, []Move, error) {
	after := before.Clone()
	if err := cmp.Or(after.setGoal(goal), pl.addShards(after, goal.AddShards)); err != nil {
		return nil, nil, err
	}
	for _, g := range after.Groups() {
		like := cmp.Or(before.Group(g.ID), &before.Shards[0])
		if err := pl.chooseVoters(after.hostsFor(g, pl.OutsideRegistry), after.Group(g.ID), cmp.Or(goal.Replicas, pl.size(*like)), like.Voters); err != nil {
			name := GroupName(g.ID)
			if area := after.Areas[g.Home]; area != "" {
				name += ", which stays in area " + area + ","
			}
			return nil, nil, fmt.Errorf("%s %w%s", name, err, earlierDrains(after, goal))
		}
	}
	after.balance()
	var moves []Move
	for _, g := range after.Groups() {
		moves = append(moves, after.movesOf(before.Group(g.ID), g)...)
	}
	return after, moves, nil
}

// earlierDrains returns a note that names the hosts that are drained but not in the goal, or "".
func earlierDrains(p *Placement, goal Goal) string {
	var nodes []string
	for _, h := range p.Hosts {
		if h.Drained && !slices.Contains(goal.Drain, h.Node) {
			nodes = append(nodes, h.Node)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	return " (you can undrain the voters that were drained earlier: " + strings.Join(nodes, ", ") + ")"
}

// size returns the number of voters that a group should have. An even number is the
// result of a lost or an extra voter.
func (pl Planner) size(g Shard) int {
	switch len(g.Voters) {
	case 1:
		return pl.Founders
	case 5:
		return 5
	case 2, 3:
		return 3
	}
	return max(3, pl.Founders)
}

func (p *Placement) setGoal(goal Goal) error {
	if !slices.Contains([]int{0, 3, 5}, goal.Replicas) {
		return errors.New("the number of replicas must be 3 or 5")
	}
	for _, node := range slices.Concat(goal.Drain, goal.Undrain) {
		h := p.Host(node)
		if h == nil {
			return fmt.Errorf("%.64q is not a voter of this cluster", node)
		}
		if h.Drained = slices.Contains(goal.Drain, node); h.Drained && slices.Contains(goal.Undrain, node) {
			return fmt.Errorf("%s cannot be both drained and undrained", node)
		}
	}
	earlier := p.Areas
	if err := p.addAreas(goal.Areas); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(goal.Homes)) {
		if id == 0 || p.Group(id) == nil {
			return fmt.Errorf("there is no shard %d", id)
		}
		if area := earlier[p.Group(id).Home]; area != "" && p.Areas[goal.Homes[id]] != area {
			return fmt.Errorf("shard %d stays in area %s, and %.64q is not in that area", id, area, goal.Homes[id])
		}
		p.Group(id).Home = goal.Homes[id]
	}
	return nil
}

func (pl Planner) addShards(p *Placement, homes []string) error {
	if len(homes) == 0 {
		return nil
	}
	if pl.SlotsPerShard == 0 {
		return errors.New("this cluster was founded without free slots, so its shards can be moved but none can be added")
	}
	free := slices.DeleteFunc(slices.Clone(pl.FreeSlots), func(slot int) bool {
		return slices.ContainsFunc(p.Shards, func(s Shard) bool { return slices.Contains(s.Slots, slot) })
	})
	if most := len(free) / pl.SlotsPerShard; len(homes) > most {
		return fmt.Errorf("the free slots are enough for %d more shards", most)
	}
	for _, home := range homes {
		if p.LastShard = max(p.LastShard, slices.Max(p.ShardIDs())) + 1; p.LastShard >= 1<<24 {
			return errors.New("no shard ID is left")
		}
		p.Shards = append(p.Shards, Shard{ID: p.LastShard, Home: home, Slots: free[:pl.SlotsPerShard]})
		free = free[pl.SlotsPerShard:]
	}
	return nil
}

// chooseVoters gives a group the right number of voters in the right regions. It prefers
// the regions of the nodes in like.
func (pl Planner) chooseVoters(p *Placement, g *Shard, size int, like []string) error {
	limit := p.regionLimit(size)
	beside := func(node string) int { return p.countIn(p.RegionOf(node), g.Voters) }
	add := func(allowed func(node string) bool) bool {
		hosts := slices.DeleteFunc(p.usableHosts(), func(node string) bool {
			return !allowed(node) || g.Holds(node) || g.ID == 0 && slices.Contains(pl.OutsideRegistry, node)
		})
		if len(hosts) == 0 {
			return false
		}
		missing := func(node string) int { return p.countIn(p.RegionOf(node), like) - beside(node) }
		g.Voters = append(g.Voters, slices.MinFunc(hosts, func(a, b string) int { return cmp.Or(missing(b)-missing(a), p.compareLoad(g, a, b)) }))
		return true
	}
	g.Joining, g.Voters = nil, slices.DeleteFunc(g.Voters, func(node string) bool { return p.Host(node).Drained })
	atHome := func(node string) bool { return p.RegionOf(node) == g.Home }
	if g.ID != 0 && !slices.ContainsFunc(g.Voters, atHome) && !add(atHome) {
		return fmt.Errorf("would have no voter in its home region %.64q: add a host there, or choose another home", g.Home)
	}
	for len(g.Voters) > size || slices.ContainsFunc(g.Voters, func(node string) bool { return beside(node) > limit }) {
		spare := slices.DeleteFunc(slices.Clone(g.Voters), func(node string) bool { return atHome(node) && beside(node) == 1 })
		g.Remove(slices.MaxFunc(spare, func(a, b string) int { return cmp.Or(beside(a)-beside(b), p.compareLoad(g, a, b)) }))
	}
	for len(g.Voters) < size {
		if !add(func(node string) bool { return beside(node) < limit }) {
			return fmt.Errorf("needs %d voters with at most %d per region, and too few hosts would be left: add a host first", size, limit)
		}
	}
	if p.countRegions(g.Voters) < min(3, p.countRegions(like)) {
		return errors.New("would be in fewer than three regions: add a host in another region first")
	}
	return nil
}

// regionLimit returns how many of a group's voters may be in one region. With three or
// more regions, that is a minority.
func (p *Placement) regionLimit(size int) int {
	regions := max(1, p.countRegions(p.usableHosts()))
	return max((size-1)/2, (size+regions-1)/regions)
}

// movesOf returns the moves that change one group. before is nil for a new shard.
func (p *Placement) movesOf(before *Shard, after Shard) (moves []Move) {
	if before == nil {
		return []Move{{Shard: after.ID, Home: after.Home, CreateOn: after.Voters, Slots: after.Slots}}
	}
	leaving := slices.DeleteFunc(slices.Clone(before.Voters), after.Votes)
	for _, to := range slices.DeleteFunc(slices.Clone(after.Voters), before.Votes) {
		move := Move{Shard: after.ID, To: to}
		if i := slices.IndexFunc(leaving, func(from string) bool { return p.RegionOf(from) == p.RegionOf(to) }); i >= 0 {
			move.From = leaving[i]
			leaving = slices.Delete(leaving, i, i+1)
		}
		moves = append(moves, move)
	}
	for _, from := range leaving {
		if i := slices.IndexFunc(moves, func(m Move) bool { return m.From == "" }); i >= 0 {
			moves[i].From = from
		} else {
			moves = append(moves, Move{Shard: after.ID, From: from})
		}
	}
	if before.Home != after.Home {
		if len(moves) == 0 {
			moves = []Move{{Shard: after.ID}}
		}
		moves[len(moves)-1].Home = after.Home
	}
	return moves
}
