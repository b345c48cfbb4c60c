package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
)

// Intervals for leadership transfers.
const (
	homeCheckEvery = 5 * time.Second
	homeHealthyFor = 15 * time.Second
	homeMoveEvery  = time.Minute
	// homeNotBefore is how long a new leader waits before it returns leadership to the
	// preferred leader (Config.Home). The election may have happened because that node
	// failed, and a failed node looks healthy until gossip detects the failure.
	homeNotBefore = 10 * time.Second
	moveRetry     = 100 * time.Millisecond
)

// A transfer runs on the proposer goroutine with nothing in flight, so it leaves no
// request with an unknown outcome. Requests queue meanwhile and are then redirected to
// the new leader. One attempt takes up to a heartbeat timeout to poll the voters, plus
// an election timeout per target. Requests are served between attempts.

// goHome transfers leadership to the preferred leader (Config.Home) once that node has
// been healthy for a while and has applied the log. It tries at most once a minute.
func (p *proposer) goHome() {
	home := p.group.home()
	if home != "" && home != p.cfg.Node && p.cfg.StandIn != nil && p.cfg.Peers.Healthy(home) == 0 {
		home = p.cfg.StandIn(home, p.group.Voters())
	}
	if home == "" || home == p.cfg.Node || !p.group.elected() || !slices.Contains(p.group.Voters(), home) {
		return
	}
	if time.Since(p.term.begun) < homeNotBefore || !p.moved.IsZero() && time.Since(p.moved) < homeMoveEvery || p.cfg.Peers.Healthy(home) < homeHealthyFor {
		return
	}
	if !mutantBlindTransfer && p.group.transport.Acknowledged(raft.ServerID(home), p.group.raft.CurrentTerm())+strictraft.NearEntries < p.group.raft.LastIndex() {
		return
	}
	if fit, err := p.group.willing([]string{home}); !mutantBlindTransfer && (len(fit.well)+len(fit.slow) == 0 || err != nil) {
		return
	}
	p.moved = time.Now()
	err := p.transfer(home)
	p.cfg.Logger.Info("leadership goes home", "shard", p.cfg.Shard, "home", home, "error", err)
}

// giveAway makes one attempt to transfer leadership. It also returns nil if this node
// is not the leader, is the only voter, or all other voters are leaving.
func (p *proposer) giveAway(ctx context.Context, to []string) error {
	if err := p.settleWithin(ctx); err != nil {
		return err
	}
	err := p.handOver(to...)
	if errors.Is(err, errNobodyStays) || len(p.group.Voters()) == 1 {
		return nil
	}
	return err
}

// errNobodyStays cancels a planned transfer if all other voters are shutting down too,
// because they would only pass leadership around.
var errNobodyStays = errors.New("every other voter is leaving")

// handOver tries to transfer leadership to each suitable voter in turn. If to is not
// empty, it considers only those voters.
func (p *proposer) handOver(to ...string) error {
	if !p.group.isRaftLeader() {
		return nil
	}
	targets := p.transferTargets()
	if len(to) > 0 {
		targets = slices.DeleteFunc(targets, func(v string) bool { return !slices.Contains(to, v) })
	}
	fit, errs := p.group.willing(targets)
	if errors.Is(errs, errNobodyStays) {
		return errs
	}
	for _, target := range slices.Concat(fit.well, fit.slow, fit.replaying) {
		if !p.group.isRaftLeader() {
			return nil
		}
		if err := p.group.machine.stop.Err(); err != nil {
			return err
		}
		err := p.transfer(target)
		if err == nil {
			return nil
		}
		errs = errors.Join(errs, fmt.Errorf("to %s: %w", target, err))
	}
	if !p.group.isRaftLeader() {
		return nil
	}
	return errors.Join(errors.New("no voter took over"), errs)
}

// transferTargets returns the other voters in order of preference. The preferred
// leader (Config.Home) comes first if it is healthy, followed by the voters that have
// been healthy longest.
func (p *proposer) transferTargets() []string {
	type target struct {
		name string
		rank time.Duration
	}
	var targets []target
	home := p.group.home()
	for _, v := range p.group.Voters() {
		if v == p.cfg.Node {
			continue
		}
		rank := p.cfg.Peers.Healthy(v)
		if v == home && rank > 0 {
			rank = 1<<63 - 1
		}
		targets = append(targets, target{v, rank})
	}
	slices.SortStableFunc(targets, func(a, b target) int { return cmp.Compare(b.rank, a.rank) })
	names := make([]string, len(targets))
	for i, h := range targets {
		names[i] = h.name
	}
	return names
}

// fitness groups the voters that could take over leadership: those that are ready,
// those with a slow disk, and those still replaying the log. A replaying voter would
// keep players waiting, so it is used only if this replica has to stop leading.
type fitness struct{ well, slow, replaying []string }

// willing polls the targets and classifies them. It omits those that are leaving, do
// not respond or lag behind the log. unfit explains the omissions.
func (g *Group) willing(targets []string) (fit fitness, unfit error) {
	if g.cfg.Witness == nil || mutantBlindTransfer {
		return fitness{well: targets}, nil
	}
	ctx, cancel := context.WithTimeout(g.machine.stop, g.Heartbeat())
	defer cancel()
	s := leaderView{leader: g.cfg.Node, term: g.raft.CurrentTerm()}
	said := make([]*testimony, len(targets))
	var questions sync.WaitGroup
	for i, v := range targets {
		questions.Go(func() { said[i] = g.ask(ctx, v, askDisk, s) })
	}
	questions.Wait()
	leaving, last := 0, g.raft.LastIndex()
	for i, v := range targets {
		switch t := said[i]; {
		case t == nil:
			unfit = errors.Join(unfit, fmt.Errorf("%s does not answer", v))
		case t.leaving:
			leaving++
		case t.term != s.term || t.lastIndex+strictraft.NearEntries < last:
			unfit = errors.Join(unfit, fmt.Errorf("%s has the log only up to index %d of %d", v, t.lastIndex, last))
		case t.replaying:
			fit.replaying = append(fit.replaying, v)
		case t.slow:
			fit.slow = append(fit.slow, v)
		default:
			fit.well = append(fit.well, v)
		}
	}
	if leaving > 0 && leaving == len(targets) {
		return fitness{}, errNobodyStays
	}
	return fit, unfit
}

// GiveToReady transfers leadership to the first voter which says that it could serve at once, and
// does nothing if none does. Requests are served while it asks them. If among is not empty, it asks
// only those voters.
func (g *Group) GiveToReady(ctx context.Context, among ...string) error {
	voters := slices.DeleteFunc(slices.Clone(g.Voters()), func(v string) bool {
		return v == g.cfg.Node || len(among) > 0 && !slices.Contains(among, v)
	})
	ready := make(chan []string, len(voters))
	var questions sync.WaitGroup
	defer questions.Wait()
	for _, v := range voters {
		questions.Go(func() {
			fit, _ := g.willing([]string{v}) // an unfit voter is no failure
			ready <- slices.Concat(fit.well, fit.slow)
		})
	}
	for range voters {
		if target := <-ready; len(target) > 0 {
			return g.tryGive(ctx, target)
		}
	}
	return nil
}

func (p *proposer) transfer(target string) error {
	p.settle()
	if mutantBlindTransfer {
		return p.group.raft.LeadershipTransferToServer(raft.ServerID(target), raft.ServerAddress(target)).Error()
	}
	return p.group.transport.Transfer(p.group.machine.stop, p.group.raft, p.cfg.Node, target)
}
