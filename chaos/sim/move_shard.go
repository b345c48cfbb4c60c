package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/memfs"
)

const (
	// movedWithin limits a whole MoveShard fault, apart from its interruption.
	movedWithin = 5 * time.Minute
	// phaseCheckEvery is shorter than a commit, so that no phase of a move is missed.
	phaseCheckEvery = 3 * time.Millisecond
)

// movePhase is how far a move has come.
type movePhase int64

const (
	replicaOpened movePhase = iota
	nonVoterAdded
	promoted
	demoted
	removed
	registryPromoted
	movePhases
)

// Interruptions that exist only during a move.
const (
	killRegion Kind = "kill the region"
	cancelPlan Kind = "cancel the plan"
)

func interruptions() []Kind {
	return []Kind{Kill, killRegion, cancelPlan, Partition, Blackout, CrashLoop, Stop, Mute, Deaf, Lossy, BadSync, Move}
}

// shardMove drains one member to another in the same region.
type shardMove struct {
	c        *Cluster
	admin    scale.Admin
	from, to int
	// shards lists the replicas that move. inRegistry is true if a vote of the registry does too.
	shards     []uint32
	inRegistry bool
}

// planMove returns the move from a member to the one that is added next.
func (c *Cluster) planMove(admin scale.Admin, from int) shardMove {
	return shardMove{c, admin, from, len(c.members), c.shardsOf(from), c.votesInRegistry(from)}
}

// moveShard adds a voter beside the target, moves the target's replicas there and back, and
// removes the voter again. Another fault interrupts one of the two directions.
func (c *Cluster) moveShard(ctx context.Context, f Fault, target int) error {
	if err := c.Recovered(ctx, c.limit()); err != nil { // the previous fault may not have waited
		return err
	}
	return c.asOperator(ctx, func(reach *client.Client) error {
		admin := scale.Admin{Client: reach, Token: c.operatorToken}
		for _, m := range c.members {
			admin.Nodes = append(admin.Nodes, m.Name)
		}
		ctx, cancel := context.WithTimeout(ctx, movedWithin+f.Hold)
		defer cancel()
		there := c.planMove(admin, target)
		home, spare := there, there.to
		home.from, home.to = spare, target
		if err := c.addVoter(ctx, admin, c.members[target].Region); err != nil {
			return err
		}
		for i, move := range []shardMove{there, home} {
			back := i == 1
			if err := move.run(ctx, f, back == f.Persisted); err != nil {
				return fmt.Errorf("move from %s to %s: %w", c.members[move.from].Name, c.members[move.to].Name, err)
			}
		}
		err := admin.Revoke(ctx, c.members[spare].Name)
		c.Kill(0, spare)
		c.members = c.members[:spare]
		return err
	})
}

// addVoter joins a new host without shards, and appends it to the members.
func (c *Cluster) addVoter(ctx context.Context, admin scale.Admin, region string) error {
	c.added++
	m := &Member{
		Name: fmt.Sprintf("%s-%d", region, c.added+1), Region: region, logs: memfs.New(),
		crashes: rand.New(rand.NewPCG(c.cfg.Seed, uint64(200+c.added))), //nolint:gosec // not security-sensitive
	}
	host := keystore.Host{Folder: provision.Folder(c.cfg.Dir).Node(m.Name), Cluster: clusterName, Node: m.Name, LastIndex: rebuild.LastIndex}
	return admin.Join(ctx, host, region, netip.AddrPortFrom(c.addHost(m.Name, region), meshPort).String(), func() (err error) {
		if m.config, err = config.LoadWith(host.Config(), nil); err != nil {
			return err
		}
		c.members = append(c.members, m)
		return c.Start(ctx, len(c.members)-1)
	})
}

func (s shardMove) run(ctx context.Context, f Fault, interrupted bool) error {
	goal := &edgereelv1.RebalanceGoal{Drain: []string{s.c.members[s.from].Name}, Undrain: []string{s.c.members[s.to].Name}}
	planID, err := s.admin.Rebalance(ctx, goal, 0)
	if err == nil && interrupted {
		err = s.interrupt(ctx, f)
	}
	if err != nil {
		return err
	}
	p, err := s.admin.Await(ctx, planID, scale.Ended)
	if err == nil {
		err = s.c.until(ctx, s.c.limit(), func() error { return s.c.matches(p.GetPlacement()) })
	}
	switch {
	case err != nil:
		return errors.Join(err, s.c.Running())
	case p.GetCanceled() && interrupted:
		return s.run(ctx, f, false)
	}
	for _, shard := range s.shards {
		if s.c.members[s.from].Node.Group(shard) != nil || s.c.members[s.to].Node.Group(shard) == nil {
			return fmt.Errorf("the plan has ended, but shard %d has not moved", shard)
		}
	}
	return nil
}

// interrupt injects a fault at one phase of the move. f.KeepUnsynced selects the phase, the
// kind of fault and its target.
func (s shardMove) interrupt(ctx context.Context, f Fault) error {
	c, kinds := s.c, interruptions()
	phase, draw := movePhase(f.KeepUnsynced)%movePhases, int(f.KeepUnsynced/int64(movePhases))
	for !s.reached(phase, f.Shard) {
		if !wait.For(ctx, phaseCheckEvery) {
			return errors.Join(fmt.Errorf("the move did not reach phase %d", phase), c.Running())
		}
	}
	switch f.Kind = kinds[draw%len(kinds)]; f.Kind {
	case cancelPlan:
		return s.admin.Cancel(ctx)
	case killRegion:
		c.Kill(f.KeepUnsynced, s.from, s.to)
		wait.For(ctx, f.Hold)
		return errors.Join(c.Start(ctx, s.from), c.Start(ctx, s.to))
	default:
		targets := []int{c.Leader(f.Shard), c.registryLeader(), s.from, s.to}
		return c.apply(ctx, f, max(0, targets[draw/len(kinds)%len(targets)]))
	}
}

// reached reports whether the move has come to a phase. It does not ask the new replica
// about the members, because that one replays old configurations.
func (s shardMove) reached(phase movePhase, shard uint32) bool {
	from, to := s.c.members[s.from], s.c.members[s.to]
	return slices.ContainsFunc(s.c.members, func(m *Member) bool {
		switch g := m.Node.Group(shard); {
		case g == nil:
			return false
		case m == to || phase == replicaOpened:
			return m == to && phase == replicaOpened
		case phase == nonVoterAdded:
			return g.Members().Lists(to.Name)
		case phase == promoted:
			return slices.Contains(g.Voters(), to.Name)
		case phase == demoted:
			return !slices.Contains(g.Voters(), from.Name)
		case g.Members().Lists(from.Name):
			return false
		}
		return phase == removed || !s.inRegistry || s.c.votesInRegistry(s.to)
	})
}

// votesInRegistry reports whether any running node lists a member as a voter of the registry.
func (c *Cluster) votesInRegistry(i int) bool {
	return slices.ContainsFunc(c.Statuses(), func(status *edgereelv1.StatusResponse) bool {
		return slices.Contains(status.GetRegistry().GetVoters(), c.members[i].Name)
	})
}

// registryLeader returns the index of the member that runs the mover, or -1. All members
// must be running.
func (c *Cluster) registryLeader() int {
	return slices.IndexFunc(c.Statuses(), func(s *edgereelv1.StatusResponse) bool { return s.GetRegistry().GetLeader() == s.GetNode() })
}

// matches returns an error unless the open replicas and their Raft configurations agree with
// the placement, and each group has the usual number of voters.
func (c *Cluster) matches(p *edgereelv1.Placement) error {
	same := func(a, b []string) bool {
		return len(a) == c.groupSize() && slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
	}
	for _, m := range c.members {
		for _, s := range p.GetShards() {
			switch g := m.Node.Group(s.GetShard()); {
			case (g != nil) != slices.Contains(s.GetVoters(), m.Name):
				return fmt.Errorf("%s has a replica: %t, but the placement is %v", m.Name, g != nil, s)
			case g != nil && !same(g.Voters(), s.GetVoters()):
				return fmt.Errorf("%s has the voters %v, but the placement is %v", m.Name, g.Voters(), s)
			}
		}
	}
	for _, status := range c.Statuses() {
		if voters := status.GetRegistry().GetVoters(); !same(voters, p.GetRegistryVoters()) {
			return fmt.Errorf("%s has the registry voters %v, but the placement has %v", status.GetNode(), voters, p.GetRegistryVoters())
		}
	}
	return nil
}
