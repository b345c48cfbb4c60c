package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

const (
	faultGrow   = "grow"
	faultShrink = "shrink"
	// resizeLimit is the timeout for growing or shrinking the cluster.
	resizeLimit = 5 * time.Minute
	// grownFor is how long the players use the grown cluster before it shrinks.
	grownFor = 3 * time.Second
)

// admin calls the cluster's current nodes, apart from the given ones.
func (r *run) admin(except ...string) scale.Admin {
	nodes := slices.DeleteFunc(r.names(), func(name string) bool { return slices.Contains(except, name) })
	return scale.Admin{Client: r.client, Token: r.token, Nodes: nodes}
}

func (r *run) isAbsent(node string) bool {
	_, absent := r.absent.Load(node)
	return absent
}

// injectGrow adds a voter to each region and starts a rebalance. It does not wait for the moves.
func injectGrow(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	r := in.run
	pause, err := timetext.Duration(i.With["pause"])
	if err != nil {
		return effect{}, err
	}
	for _, s := range in.cluster.Spares() {
		host := keystore.Host{Folder: s.Dir, Cluster: spawnedName, Node: s.Name, Listen: s.Listen, Admin: s.Admin}
		if err := r.admin().Join(ctx, host, s.Region, s.Address, func() error { return in.cluster.Start(s.Name) }); err != nil {
			return effect{}, err
		}
		r.absent.Delete(s.Name)
	}
	r.planID, err = r.admin().Rebalance(ctx, &edgereelv1.RebalanceGoal{}, pause)
	return effect{}, err
}

// injectShrink lets the rebalance finish, and copies the ledgers of the added voters while
// they have them. It then drains, revokes and stops those voters.
func injectShrink(in *spawned, ctx context.Context, _ scenario.Injection, _ []string) (effect, error) {
	r := in.run
	if err := r.awaitPlan(ctx, faultGrow); err != nil {
		return effect{}, err
	}
	wait.For(ctx, grownFor)
	var added []string
	var err error
	for _, s := range in.cluster.Spares() {
		added = append(added, s.Name)
		err = errors.Join(err, r.copyLedger(ctx, s.Name, runDir(r.cfg.Dir).path(ledgerDir)))
	}
	if err == nil {
		r.planID, err = r.admin().Rebalance(ctx, &edgereelv1.RebalanceGoal{Drain: added}, 0)
	}
	if err == nil {
		err = r.awaitPlan(ctx, faultShrink)
	}
	if err != nil {
		return effect{}, err
	}
	for _, name := range added {
		r.absent.Store(name, nil)
		err = errors.Join(err, r.admin(added...).Revoke(ctx, name), in.endAll(ctx, []string{name}, (*processes.Process).Stop))
	}
	return effect{}, err
}

// awaitPlan waits for the end of the moves that a fault has started, and records the result.
func (r *run) awaitPlan(ctx context.Context, fault string) error {
	if r.planID == "" {
		return errors.New("the cluster has not grown")
	}
	p, err := r.admin().Await(ctx, r.planID, scale.Ended)
	if err == nil {
		r.recordMoves(Event{Fault: fault}, p, r.describe(ctx))
	}
	return err
}

// awaitMove waits until a move has finished and another is copying a replica, preferably to
// one of the given nodes. If the plan ends first, the verdict reports that.
func (r *run) awaitMove(ctx context.Context, id int, nodes []string) error {
	if r.planID == "" {
		return errors.New("the cluster has not grown")
	}
	ctx, cancel := context.WithTimeout(ctx, resizeLimit)
	defer cancel()
	hit := func(m *edgereelv1.ShardMove) bool { return slices.Contains(nodes, m.GetTo()) }
	copying := func(s *edgereelv1.ShardPlacement) bool { return len(s.GetJoining()) > 0 }
	p, err := r.admin().Await(ctx, r.planID, func(p *edgereelv1.GetPlacementResponse) bool {
		return scale.Ended(p) || p.GetMovesDone() > 0 && slices.ContainsFunc(p.GetPlacement().GetShards(), copying) &&
			slices.IndexFunc(p.GetMoves()[p.GetMovesDone():], hit) <= 0
	})
	if err == nil {
		r.recordMoves(Event{ID: id}, p, nil)
	}
	return err
}

// observeMoves records the plan's progress after a fault has hit the given nodes. If it has
// hit all nodes, there is nobody to ask.
func (r *run) observeMoves(ctx context.Context, id int, nodes []string) error {
	admin := r.admin(nodes...)
	if len(admin.Nodes) == 0 {
		return nil
	}
	p, err := admin.Await(ctx, r.planID, func(*edgereelv1.GetPlacementResponse) bool { return true })
	if err == nil {
		r.recordMoves(Event{ID: id}, p, nil)
	}
	return err
}

func (r *run) recordMoves(e Event, p *edgereelv1.GetPlacementResponse, c *Cluster) {
	e.Kind, e.Moves = EventMoves, &Moves{Done: int(p.GetMovesDone()), Planned: len(p.GetMoves()), Cluster: c}
	e.Text = fmt.Sprintf("%d of %d done", e.Moves.Done, e.Moves.Planned)
	r.event(e)
}
