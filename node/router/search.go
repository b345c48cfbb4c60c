package router

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/internal/forward"
)

// search is how one call finds the leader of a shard that this node has no replica of.
// Gossip needs seconds to tell that a leader died. The other voters know it sooner, so a
// call asks each node once in a turn. Only a node that answers and is named as the leader is
// asked again at once: it takes over or gives way, and the others may be regions away.
type search struct {
	// asked are the nodes of this turn, failed those of them that were of no help.
	asked, failed []string
	// named is the leader by the last answer, gossiped by gossip before the last attempt.
	named, gossiped string
	// patience is when this turn stops asking again: a node that hangs may name itself for ever.
	patience time.Time
}

// finding is who answered as the leader, and whom gossip named then.
type finding struct{ node, gossiped string }

// next picks the node to ask.
func (s *search) next(candidates []string) string {
	if slices.Contains(s.asked, s.named) && !slices.Contains(s.failed, s.named) {
		if s.patience.IsZero() {
			s.patience = time.Now().Add(attemptTimeout)
		}
		if time.Now().Before(s.patience) {
			return s.named
		}
	}
	i := slices.IndexFunc(candidates, func(node string) bool { return !slices.Contains(s.asked, node) })
	if i < 0 {
		i, s.asked, s.failed, s.patience = 0, nil, nil, time.Time{}
	}
	s.asked = append(s.asked, candidates[i])
	return candidates[i]
}

func (s *search) used() bool { return len(s.asked) > 0 }

// candidates lists who may lead, the most likely first: whom a voter has just named, who
// answered the last call unless gossip has had news since, whom gossip names, and the voters
// by their health.
func (r *Router) candidates(shard Shard, hint string, last finding, s *search) []string {
	voters := shard.Voters
	if r.cfg.Voters != nil {
		voters = r.cfg.Voters(shard.ID, voters)
	}
	if r.cfg.Hint != nil {
		s.gossiped = r.cfg.Hint(shard.ID)
	}
	if !slices.Contains(voters, last.node) || s.gossiped != "" && s.gossiped != last.gossiped {
		last.node = ""
	}
	return slices.DeleteFunc(append([]string{hint, last.node, s.gossiped}, voters...), func(node string) bool { return node == "" })
}

// heard notes how an attempt ended, for this call and for those that follow. A leader shows
// itself by a refusal as well as by a result.
func (r *Router) heard(shard uint32, node string, err error, s *search) {
	s.named = forward.Leader(err)
	detail := api.DetailOf(err)
	switch code := detail.GetCode(); {
	case err == nil, detail.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED, s.named == node && !api.Transient(code):
		r.mu.Lock()
		defer r.mu.Unlock()
		r.shards[shard].answered = finding{node, s.gossiped}
	case code != "not_leader" && code != "not_ready" && code != "draining":
		s.failed = append(s.failed, node)
	}
}
