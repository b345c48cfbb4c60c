package rebalance

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/node/shards/placement"
)

// create adds a shard. It gets wallets only after every host knows that it owns its slots,
// so that no other shard reports one of its wallets as unknown.
func (m *mover) create(ctx context.Context, p *placement.Placement) error {
	g := p.Group(m.Shard)
	empty := g == nil || g.Creating
	if empty && p.Plan.Canceled {
		return m.update(ctx, "move canceled", func(p *placement.Placement) {
			p.Shards = slices.DeleteFunc(p.Shards, func(s placement.Shard) bool { return s.ID == m.Shard && s.Creating })
			p.Plan.Moves = p.Plan.Moves[:m.index]
		})
	}
	if empty {
		err := m.update(ctx, "", func(p *placement.Placement) {
			if p.Group(m.Shard) == nil {
				p.Shards, p.LastShard = append(p.Shards, placement.Shard{ID: m.Shard, Home: m.Home, Voters: m.CreateOn, Slots: m.Slots, Creating: true}), m.Shard
			}
		})
		if err == nil {
			err = m.prepare(ctx)
		}
		if err == nil {
			err = m.update(ctx, "", func(p *placement.Placement) { p.Group(m.Shard).Creating = p.Group(m.Shard).Creating && p.Plan.Canceled })
		}
		return err // the next step follows at once
	}
	// A host that did not know yet that the shard is open has left it out of cluster-wide changes.
	if err := m.prepare(ctx); err != nil {
		return err
	}
	m.sendLeaderHome(ctx)
	return m.update(ctx, "move finished", func(p *placement.Placement) { p.Plan.Done++ })
}

// prepare returns nil once every host has stored the current placement, and the new shard
// has the cluster's settings.
func (m *mover) prepare(ctx context.Context) error {
	p := m.now()
	for _, h := range p.Hosts {
		if h.Drained && len(p.HeldBy(h.Node)) == 0 && !m.Cluster.History.Up(h.Node) {
			continue
		}
		res, err := m.ask(ctx, h.Node, request{Op: opRecord})
		if err != nil {
			return err
		}
		if !res.Cached || res.Record == nil || res.Record.Cluster != p.Cluster || res.Record.Seq < p.Seq {
			return fmt.Errorf("%s has not stored the new placement yet", h.Node)
		}
	}
	if _, err := m.askLeader(ctx, request{Op: opMembers, Group: m.Shard}); err != nil {
		return err
	}
	return m.Inherit(ctx, m.Shard)
}
