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

// Times of moves of leadership.
const (
	homeCheckEvery = 5 * time.Second
	homeHealthyFor = 15 * time.Second
	homeMoveEvery  = time.Minute
	// homeNotBefore is how old a term has to be. The home may be whose death began
	// it, and passes for healthy until that has got about.
	homeNotBefore = 10 * time.Second
	moveRetry     = 100 * time.Millisecond
)

// A move happens on the proposer's goroutine with nothing in flight, so that it
// leaves nothing unknown; requests wait in the queue meanwhile and are then
// pointed to the new leader. One attempt takes a heartbeat timeout for questions and
// an election timeout for each voter that could take over; between two attempts
// requests are answered.

// goHome gives leadership to the home voter once it has been healthy for a
// while and has applied the log, at most once a minute.
func (p *proposer) goHome() {
	home := p.group.home()
	if home == "" || home == p.cfg.Node || !p.group.Leads() || !slices.Contains(p.group.Voters(), home) {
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

// giveAway tries once to make another voter lead. It is done where this node does
// not lead, or nobody else could.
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

// errNobodyStays ends a planned move where every other voter is leaving too:
// leadership would only go round between them.
var errNobodyStays = errors.New("every other voter is leaving")

// handOver tries the other voters that could lead once each, or those of them that are
// named.
func (p *proposer) handOver(to ...string) error {
	if !p.group.isRaftLeader() {
		return nil
	}
	heirs := p.heirs()
	if len(to) > 0 {
		heirs = slices.DeleteFunc(heirs, func(v string) bool { return !slices.Contains(to, v) })
	}
	fit, errs := p.group.willing(heirs)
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

// heirs lists the other voters: the home first if it is alive, then those that
// have been alive longest.
func (p *proposer) heirs() []string {
	type heir struct {
		name string
		rank time.Duration
	}
	var heirs []heir
	home := p.group.home()
	for _, v := range p.group.Voters() {
		if v == p.cfg.Node {
			continue
		}
		rank := p.cfg.Peers.Healthy(v)
		if v == home && rank > 0 {
			rank = 1<<63 - 1
		}
		heirs = append(heirs, heir{v, rank})
	}
	slices.SortStableFunc(heirs, func(a, b heir) int { return cmp.Compare(b.rank, a.rank) })
	names := make([]string, len(heirs))
	for i, h := range heirs {
		names[i] = h.name
	}
	return names
}

// fitness sorts the voters that could take over. Players wait for one that is replaying, so
// it leads only where this replica must not.
type fitness struct{ well, slow, replaying []string }

// willing leaves out the voters that are leaving themselves, that do not answer or that
// would have to get the log first, and says why.
func (g *Group) willing(heirs []string) (fit fitness, unfit error) {
	if g.cfg.Witness == nil || mutantBlindTransfer {
		return fitness{well: heirs}, nil
	}
	ctx, cancel := context.WithTimeout(g.machine.stop, g.heartbeat())
	defer cancel()
	s := sight{leader: g.cfg.Node, term: g.raft.CurrentTerm()}
	said := make([]*testimony, len(heirs))
	var questions sync.WaitGroup
	for i, v := range heirs {
		questions.Go(func() { said[i] = g.ask(ctx, v, askDisk, s) })
	}
	questions.Wait()
	leaving, last := 0, g.raft.LastIndex()
	for i, v := range heirs {
		switch t := said[i]; {
		case t == nil:
			unfit = errors.Join(unfit, fmt.Errorf("%s does not answer", v))
		case t.leaving:
			leaving++
		case t.term != s.term || t.lastIndex+strictraft.NearEntries < last:
			unfit = errors.Join(unfit, fmt.Errorf("%s has the log to %d of %d", v, t.lastIndex, last))
		case t.replaying:
			fit.replaying = append(fit.replaying, v)
		case t.slow:
			fit.slow = append(fit.slow, v)
		default:
			fit.well = append(fit.well, v)
		}
	}
	if leaving > 0 && leaving == len(heirs) {
		return fitness{}, errNobodyStays
	}
	return fit, unfit
}

func (p *proposer) transfer(target string) error {
	p.settle()
	if mutantBlindTransfer {
		return p.group.raft.LeadershipTransferToServer(raft.ServerID(target), raft.ServerAddress(target)).Error()
	}
	return p.group.transport.Transfer(p.group.machine.stop, p.group.raft, p.cfg.Node, target)
}
