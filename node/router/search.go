package router

import "slices"

// search is how one call finds the leader of a shard that this node has no replica of.
// Gossip needs seconds to tell that a leader died. The other voters know it sooner, so a
// call asks each node once before it asks any again.
type search struct{ asked []string }

// next picks the first candidate that was not asked in this turn.
func (s *search) next(candidates []string) string {
	i := slices.IndexFunc(candidates, func(node string) bool { return !slices.Contains(s.asked, node) })
	if i < 0 {
		i, s.asked = 0, s.asked[:0]
	}
	s.asked = append(s.asked, candidates[i])
	return candidates[i]
}

func (s *search) used() bool { return len(s.asked) > 0 }

// candidates lists who may lead, the most likely first: whom a voter has just named, who
// answered the last call, whom gossip names, and the voters by their health.
func (r *Router) candidates(shard Shard, hint, answered string) []string {
	voters, gossiped := shard.Voters, ""
	if r.cfg.Voters != nil {
		voters = r.cfg.Voters(shard.ID, voters)
	}
	if r.cfg.Hint != nil {
		gossiped = r.cfg.Hint(shard.ID)
	}
	if !slices.Contains(voters, answered) {
		answered = ""
	}
	return slices.DeleteFunc(append([]string{hint, answered, gossiped}, voters...), func(node string) bool { return node == "" })
}

// found remembers who answered, for the calls that follow.
func (r *Router) found(shard uint32, node string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.shards[shard].answered = node
}
