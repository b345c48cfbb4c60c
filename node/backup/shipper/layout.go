package shipper

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// This file detects voters that do not share a target. A voter uploads only the groups that
// it holds, so a directory of its own is complete only while it holds them all.

// layoutTimeout bounds the wait for the target before a change of the placement.
const layoutTimeout = 3 * time.Second

// announce stores empty heads if this node has none, to show that it uses the target.
func (u *uploader) announce(ctx context.Context) {
	if u.heads[u.Node] != nil {
		u.presenceErr = nil
		return
	}
	if !u.elapsed(u.announced, u.requestEvery()) {
		return
	}
	u.announced = time.Now()
	// An upload that seemed to fail may have stored heads.
	heads, err := u.Writer.HeadsOf(ctx, u.Node)
	if err == nil && heads == nil {
		heads, err = backup.Heads{}, u.announcer(ctx).PutHeads(ctx, backup.Heads{})
	}
	if u.presenceErr = err; err == nil {
		u.heads[u.Node] = heads
	}
}

// announcer lets a new voter announce itself before it is admitted and can ask for verdicts, or a
// rebalance right after its admission would be refused. Empty heads add nothing to an existing series.
func (u *uploader) announcer(ctx context.Context) *backup.Writer {
	if u.Announcer != nil {
		if nodes, err := u.Writer.Nodes(ctx); err == nil && len(nodes) > 0 {
			return u.Announcer
		}
	}
	return u.Writer
}

// checkShared returns an error if none of a group's voters writes to this node's target.
func (u *uploader) checkShared(g *group) error {
	if g.rank >= 0 || !u.elapsed(g.changed, 2*u.idleEvery()+2*grace) {
		return nil
	}
	voters := u.VotersOf(g.id)
	if slices.ContainsFunc(voters, func(node string) bool { return u.heads[node] != nil }) {
		return nil
	}
	return fmt.Errorf("this target cannot hold a complete backup, because no voter of %s (%s) writes to it: give all voters one bucket or shared directory",
		placement.GroupName(g.id), strings.Join(voters, ", "))
}

// CheckPlacement returns an error if a change would leave a voter's target with only part of
// the backup. It allows the change if the target is unavailable or the backup is split
// already, because the change may be an urgent repair.
func (s Service) CheckPlacement(ctx context.Context, before, after *placement.Placement) error {
	if s.Shipper == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, layoutTimeout)
	defer cancel()
	cfg := &s.Shipper.cfg
	if sharing, err := cfg.Writer.Nodes(ctx); err == nil && slices.Contains(sharing, cfg.Node) && checkLayout(before, sharing) == nil {
		return checkLayout(after, sharing)
	}
	return nil
}

// checkLayout assumes that each node outside sharing has a target of its own.
func checkLayout(p *placement.Placement, sharing []string) error {
	targets, outside := [][]string{sharing}, []string{}
	for _, h := range p.Hosts {
		if !slices.Contains(sharing, h.Node) {
			targets, outside = append(targets, []string{h.Node}), append(outside, h.Node)
		}
	}
	for _, nodes := range targets {
		holds := func(g placement.Shard) bool { return slices.ContainsFunc(nodes, g.Votes) }
		for _, g := range p.Groups() {
			if !holds(g) && slices.ContainsFunc(p.Shards, holds) {
				return fmt.Errorf("the backup of %s would lack %s, because the target of %s is not shared with %s",
					strings.Join(nodes, ", "), placement.GroupName(g.ID), strings.Join(sharing, ", "), strings.Join(outside, ", "))
			}
		}
	}
	return nil
}
