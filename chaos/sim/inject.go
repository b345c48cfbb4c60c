package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/internal/wait"
)

// Timing of faults. It is a violation if recovery takes longer than Cluster.limit.
const (
	recoveryLimit = 30 * time.Second
	look          = 50 * time.Millisecond
	flapEvery     = 150 * time.Millisecond
)

// Injected describes a fault that was injected.
type Injected struct {
	Fault Fault
	// Node is the affected node, and Led lists the shards that it led.
	Node string
	Led  []uint32
	// At and Healed are when the fault began and ended. Recovery is the time from
	// Healed until every replica had caught up and all nodes agreed on each shard's
	// leader.
	At, Healed time.Time
	Recovery   time.Duration
	// Gap is the longest time that a player waited for an acknowledgement during the
	// fault and recovery, excluding think time.
	Gap time.Duration
	// WinStep is the step of a jackpot win that the fault hit, and Winners is the number of
	// shards that were held at it.
	WinStep string
	Winners int
	// OtherCalls counts the calls outside the area of a LoseArea, of which none may fail. Undone
	// counts the acknowledged writes that its restore lost.
	OtherCalls, Undone int

	loss *undone.Loss
}

func (i Injected) String() string {
	if i.WinStep != "" {
		i.Node += fmt.Sprintf(" with %d held at %q", i.Winners, i.WinStep)
	}
	if i.loss != nil {
		i.Node += fmt.Sprintf(" and its area, with %d writes undone and %d calls elsewhere", i.Undone, i.OtherCalls)
	}
	return fmt.Sprintf("%s: %s, led %v; longest gap %s, recovered in %s",
		i.Fault, i.Node, i.Led, i.Gap.Round(time.Millisecond), i.Recovery.Round(time.Millisecond))
}

// Inject injects a fault, holds it, heals it and waits for recovery. It returns an
// error if f is invalid or the cluster did not recover.
func (c *Cluster) Inject(ctx context.Context, f Fault) (Injected, error) {
	f, err := f.Resolve(stackName, c.cfg.Shards)
	if err != nil {
		return Injected{Fault: f}, err
	}
	wait.For(ctx, f.Pause)
	if err := c.jackpots.checkCalls(c.cfg.Shards); err != nil {
		return Injected{Fault: f}, err
	}
	if c.casino != nil && f.Kind == Kill && c.casino.awaitStep(ctx, max(f.KeepUnsynced, 0)%CasinoSteps) {
		c.casinoKills++
	}
	target := c.target(ctx, f)
	done := Injected{Fault: f, Node: c.members[target].Name, Led: c.led(target), At: time.Now()}
	switch f.Kind {
	case KillAtWin:
		err = c.killAtWin(ctx, f, &done)
	case Skew, Drift:
		err = c.keepsBackup(ctx, func() error { return c.apply(ctx, f, target) })
	case UnevenRestore:
		err = c.cutBackup(ctx, f, &done)
	case LoseArea:
		err = c.loseArea(ctx, f, target, &done)
	default:
		err = c.apply(ctx, f, target)
	}
	done.Healed = time.Now()
	if err != nil {
		return done, fmt.Errorf("%s of %s: %w", f.Kind, done.Node, err)
	}
	if f.Rush {
		return done, nil
	}
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return done, fmt.Errorf("after the %s of %s: %w", f.Kind, done.Node, err)
	}
	done.Recovery = time.Since(done.Healed)
	return done, nil
}

// target returns the index of the member that f affects: the shard's leader or, if
// f.Follower is set, the next member. If no leader appears after a brief wait, the
// shard's preferred leader is treated as the leader.
func (c *Cluster) target(ctx context.Context, f Fault) int {
	leader := -1
	for range 40 {
		if leader = c.Leader(f.Shard); leader >= 0 {
			break
		}
		wait.For(ctx, look)
	}
	if leader < 0 {
		leader = int(f.Shard-1) % len(c.members)
	}
	if f.Follower {
		return c.neighbour(leader)
	}
	return leader
}

func (c *Cluster) led(target int) []uint32 {
	var led []uint32
	for shard := range c.shards() {
		if c.Leader(shard) == target {
			led = append(led, shard)
		}
	}
	return led
}

// apply injects a fault, holds it and heals it.
func (c *Cluster) apply(ctx context.Context, f Fault, target int) error {
	switch f.Kind {
	case Kill, Absence:
		began := time.Now()
		c.Kill(f.KeepUnsynced, target)
		wait.For(ctx, f.Hold-time.Since(began))
		return c.Start(ctx, target)
	case CrashLoop:
		return c.crashLoop(ctx, f, target)
	case Blackout:
		return c.blackout(ctx, f)
	case Stop:
		if err := c.Stop(ctx, target); err != nil {
			return err
		}
		wait.For(ctx, f.Hold)
		return c.Start(ctx, target)
	case Move:
		return c.move(ctx, f)
	case MoveShard:
		return c.moveShard(ctx, f, target)
	case BadSync:
		return c.badSync(ctx, f, target)
	case OldFolder:
		return c.oldFolder(ctx, f, target)
	case Clone:
		return c.clone(ctx, f, target)
	case Expiry:
		return c.expiry(ctx, f, target)
	case DeadForwarder:
		return c.deadForwarder(ctx, f, target)
	case NewAddress, DeadLink, RouteChange, ClocksBack, DNSOutage, SmallerMTU:
		return c.ordinaryEvents(ctx, f, target)
	case Far:
		return c.far(ctx, f, target)
	case Rewind:
		return c.rewind(ctx, f)
	case Trap, Runaway:
		return c.badGame(ctx, f)
	case Swap:
		return c.swapBuild(ctx, f)
	case Flap:
		for began := time.Now(); time.Since(began) < f.Hold; wait.For(ctx, flapEvery) {
			c.around(target, c.network.Cut)
			wait.For(ctx, flapEvery)
			c.around(target, c.network.Heal)
		}
		return nil
	case Swizzle:
		for i := range c.members {
			c.around((target+i)%len(c.members), c.network.Cut)
			wait.For(ctx, f.Hold/6)
		}
		for i := range c.members { // the node that was isolated first reconnects second
			c.around((target+i+2)%len(c.members), c.network.Heal)
			wait.For(ctx, f.Hold/6)
		}
		return nil
	}
	heal, err := c.beginFault(f, target)
	if err != nil {
		return err
	}
	err = c.hold(ctx, f.Hold)
	heal()
	return err
}

// crashLoop kills a node several times, each time before it can catch up.
func (c *Cluster) crashLoop(ctx context.Context, f Fault, target int) error {
	for range 4 {
		c.Kill(f.KeepUnsynced, target)
		wait.For(ctx, f.Hold/16)
		if err := c.Start(ctx, target); err != nil {
			return err
		}
		wait.For(ctx, f.Hold/8)
	}
	return nil
}

func (c *Cluster) blackout(ctx context.Context, f Fault) error {
	began := time.Now()
	c.Kill(f.KeepUnsynced, c.everyone()...)
	wait.For(ctx, f.Hold/2-time.Since(began))
	for _, i := range c.everyone() {
		if err := c.Start(ctx, i); err != nil {
			return err
		}
		wait.For(ctx, f.Hold/6)
	}
	return nil
}

// move transfers a shard's leadership several times in a row.
func (c *Cluster) move(ctx context.Context, f Fault) error {
	for range 3 {
		if leader := c.Leader(f.Shard); leader >= 0 {
			// If no voter can take over, the leader stays.
			asked, cancel := context.WithTimeout(ctx, 5*time.Second)
			if g := c.members[leader].Node.Group(f.Shard); g != nil {
				_ = g.GiveAway(asked)
			}
			cancel()
		}
		wait.For(ctx, f.Hold/3)
	}
	return nil
}

func (c *Cluster) everyone() []int {
	var all []int
	for i := range c.members {
		all = append(all, i)
	}
	return all
}
