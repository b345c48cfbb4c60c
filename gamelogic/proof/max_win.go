package proof

import "math"

// maxWin returns the largest win of a round under strategy p. If p is nil, it returns
// the maximum over all strategies. The result may exceed the declared maximum. maxWin
// returns false if the win is unbounded, because a round can keep winning in a cycle
// of states.
func (w *walk) maxWin(p policy) (int64, bool) {
	taken := func(at int) []*action {
		if q := w.positions[at]; p == nil {
			return q.actions
		} else {
			return q.actions[p[at] : p[at]+1]
		}
	}
	group, groups := w.groups(taken)
	// Groups are in reverse topological order, so a group's successors are computed
	// before it.
	best := make([]int64, len(groups))
	for g, list := range groups {
		for _, at := range list {
			for _, a := range taken(at) {
				for _, e := range a.edges {
					v := e.win
					switch {
					case e.to == closed:
					case group[e.to] != g:
						v = min(v, math.MaxInt64-best[group[e.to]]) + best[group[e.to]]
					case v > 0:
						return 0, false
					}
					best[g] = max(best[g], v)
				}
			}
		}
	}
	return best[len(best)-1], true
}

// frame is an entry on the stack of a depth-first search. It holds a graph node and
// the next outgoing edge to follow.
type frame struct{ at, action, edge int }

// next returns the target of the next edge.
func (f *frame) next(list []*action) (to int, more bool) {
	for f.action < len(list) {
		if edges := list[f.action].edges; f.edge < len(edges) {
			f.edge++
			return edges[f.edge-1].to, true
		}
		f.action, f.edge = f.action+1, 0
	}
	return 0, false
}

// groups finds the strongly connected components in the graph of reachable round
// states, using Tarjan's algorithm. Each component is listed after those that it leads
// to, so the last component contains the initial state.
func (w *walk) groups(taken func(int) []*action) (group []int, groups [][]int) {
	n := len(w.positions)
	group, low, seen := make([]int, n), make([]int, n), make([]int, n)
	for i := range group {
		group[i] = -1
	}
	var open []int // positions whose group is not complete
	count := 0
	enter := func(at int) frame {
		count++
		seen[at], low[at] = count, count
		open = append(open, at)
		return frame{at: at}
	}
	stack := []frame{enter(0)}
	for len(stack) > 0 {
		f := &stack[len(stack)-1]
		if to, more := f.next(taken(f.at)); more {
			switch {
			case to == closed || group[to] >= 0:
			case seen[to] == 0:
				stack = append(stack, enter(to))
			default:
				low[f.at] = min(low[f.at], seen[to])
			}
			continue
		}
		at := f.at
		stack = stack[:len(stack)-1]
		if len(stack) > 0 {
			above := stack[len(stack)-1].at
			low[above] = min(low[above], low[at])
		}
		if low[at] < seen[at] {
			continue
		}
		i := len(open) - 1
		for open[i] != at {
			i--
		}
		list := append([]int(nil), open[i:]...)
		open = open[:i]
		for _, member := range list {
			group[member] = len(groups)
		}
		groups = append(groups, list)
	}
	return group, groups
}
