package router

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
)

// search finds a shard's leader for one call on a node without a replica. It makes
// repeated passes over the candidate nodes. Asking them is faster than waiting for
// gossip, which takes seconds to report a new leader.
//
// Normally each node is asked once per pass. The exception is a reachable node that
// the last response named as the leader. That node is probably still taking over, so
// retrying it is faster than asking nodes in distant regions.
type search struct {
	// asked lists the nodes tried in the current pass over the candidates. failed
	// lists those that gave no useful response.
	asked, failed []string
	// named is the leader according to the last response. gossiped is the leader
	// according to gossip before the last attempt.
	named, gossiped string
	// retryUntil is when to stop retrying the supposed leader and move on to the next
	// candidate. Without this deadline, a stuck node that keeps claiming to lead would
	// be retried forever.
	retryUntil time.Time
}

// finding records the node that responded as the leader, and the leader according to
// gossip at that time.
type finding struct{ node, gossiped string }

// next picks the node to ask.
func (s *search) next(candidates []string) string {
	if slices.Contains(s.asked, s.named) && !slices.Contains(s.failed, s.named) {
		if s.retryUntil.IsZero() {
			s.retryUntil = time.Now().Add(attemptTimeout)
		}
		if time.Now().Before(s.retryUntil) {
			return s.named
		}
	}
	if len(candidates) == 0 {
		return ""
	}
	i := slices.IndexFunc(candidates, func(node string) bool { return !slices.Contains(s.asked, node) })
	if i < 0 {
		i, s.asked, s.failed, s.retryUntil = 0, nil, nil, time.Time{}
	}
	s.asked = append(s.asked, candidates[i])
	return candidates[i]
}

func (s *search) used() bool { return len(s.asked) > 0 }

// candidates lists the nodes that may be the shard's leader, in the order in which to
// try them:
//   - the leader named in the last response
//   - the node that served the last call, unless gossip has reported a new leader
//     since
//   - the leader according to gossip
//   - the voters, healthiest first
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

// heard records what an attempt revealed about the shard's leader, for this and later
// calls. A node counts as the leader if it either served the call or rejected it
// definitively.
func (r *Router) heard(shard uint32, node string, err error, s *search) {
	s.named = meshcall.Leader(err)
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
