package router

import (
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// Placed returns the founding map m with the homes, voters and added shards of a
// placement. The checksum stays the same, because nodes learn of a change at different times.
//
// A shard that is still being created already owns its slots, but Shards and Home omit it.
func (m *SlotMap) Placed(p *placement.Placement) *SlotMap {
	placed := *m
	placed.shards, placed.areas = slices.Clone(m.shards), p.Areas
	for _, s := range p.Shards {
		shard := Shard{ID: s.ID, Home: s.Home, Voters: s.Voters}
		if i := slices.IndexFunc(m.shards, func(founding Shard) bool { return founding.ID == s.ID }); i >= 0 {
			placed.shards[i] = shard
			continue
		}
		for _, slot := range s.Slots {
			placed.owner[slot], placed.free[slot] = len(placed.shards), s.Creating
		}
		placed.shards, placed.added = append(placed.shards, shard), true
		if s.Creating {
			placed.creating = append(placed.creating, s.ID)
		}
	}
	return &placed
}

// OfDirectory returns the shard that holds a slot of the player directory of an operator without
// an area. It is always a founding shard.
func (m *SlotMap) OfDirectory(slot int) Shard { return m.shards[m.founder[slot%wallet.Slots]] }

// givenAway reports whether a request is about a wallet whose slot has been given to another
// shard. The sender does not know that shard yet, and must not be told that the wallet does
// not exist.
func (m *SlotMap) givenAway(shard uint32, req proto.Message) bool {
	if !m.added {
		return false
	}
	named, ok := req.(interface{ GetWallet() string })
	if _, forDirectory := req.(*edgereelv1.UnlinkWalletRequest); !ok || forDirectory {
		return false
	}
	id, err := wallet.ParseID(named.GetWallet())
	return err == nil && m.owner[id.Slot()] != m.founder[id.Slot()] && m.Of(id.Slot()).ID != shard
}

// Place makes the router follow a placement.
func (r *Router) Place(p *placement.Placement) {
	slots := r.cfg.Slots.Placed(p)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range slots.shards {
		if r.shards[s.ID] == nil {
			r.shards[s.ID] = newState()
		}
	}
	r.slots.Store(slots)
}
