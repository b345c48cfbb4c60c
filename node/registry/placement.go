package registry

import (
	"errors"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// Place replaces the placement with its next version.
type Place struct {
	Next placement.Placement `json:"next"`
	// Action and About describe the change in the audit log. A change without an action is
	// not logged.
	Action string `json:"action,omitempty"`
	About  string `json:"about,omitempty"`
}

// Placement returns the recorded placement, or nil if there is none. It may be that of a
// previous cluster (see [placement.Resolve]). Callers must not modify it.
func (s *State) Placement() *placement.Placement { return s.placement }

// CheckAreas returns an error unless the cluster can adopt areas. With draw algorithm 1, a leader
// that restarts in a cut-off area could not tell whether the cluster has switched, and would open no session.
func (s *State) CheckAreas() error {
	if s.DrawAlgorithm() == gamelogic.AlgorithmHMACChaCha20 {
		return errors.New("areas need draw algorithm 2: run `edgereel cluster activate`")
	}
	return nil
}

func (e *editing) place(op *Place) *Refusal {
	next, current := &op.Next, e.placement
	if current == nil {
		current = &placement.Placement{}
	}
	if next.Seq != current.Seq+1 {
		return refuse(CodeStale, "Read the placement again.", "the placement is at version %d", current.Seq)
	}
	if !next.Recorded() || len(next.Shards) == 0 {
		return invalid("a placement needs a cluster and shards")
	}
	for _, old := range current.Shards {
		if old.Creating { // it has no wallets yet
			continue
		}
		if s := next.Group(old.ID); s == nil || !slices.Equal(s.Slots, old.Slots) || s.Creating {
			return invalid("shard %d must keep its slots, because wallets never move", old.ID)
		}
	}
	var given [wallet.Slots]bool
	for i, s := range next.Shards {
		if next.Group(s.ID) != &next.Shards[i] || len(s.Voters) == 0 {
			return invalid("shard %d needs a unique ID and a voter", s.ID)
		}
		for _, slot := range s.Slots {
			if slot < 0 || slot >= wallet.Slots || given[slot] {
				return invalid("slot %d is not free", slot)
			}
			given[slot] = true
		}
	}
	e.placement = next
	return nil
}
