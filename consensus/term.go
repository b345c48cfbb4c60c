package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// Parameters for clock anchors. An anchor is a committed set of the voters' clock
// readings, which bounds the timestamps of later entries.
const (
	anchorEvery = time.Minute
	// minClocksTimeout is the shortest wait for the readings, which otherwise follows the round trip.
	minClocksTimeout = 400 * time.Millisecond
	// clockSlack is how far the first majority's clocks may differ from the leader's before it
	// asks the other voters too.
	clockSlack = 2 * time.Second
	// stampSlackMS is how far the leader's clock may be from shard time and still stamp entries.
	stampSlackMS = 500
)

// MaxClockDrift is the largest difference at which voters' clocks still confirm each other
// (PROTOCOL 2).
const MaxClockDrift = 10 * time.Second

// term is the leader's state for its current term.
type term struct {
	// begun is when proposer.open succeeded.
	begun time.Time
	// anchoredAt is when this node received the voters' clock readings that it last
	// committed, on the monotonic clock. askedAt is when it last requested new
	// readings.
	anchoredAt time.Time
	askedAt    time.Time
	readings   chan readings
	// anchorMS is the shard time after those readings. While a new leader commits its first
	// readings, it is their median.
	anchorMS int64
	// buildsAskedAt is when the voters were last asked for their ledger versions.
	// builds receives the newest version that they all support.
	buildsAskedAt time.Time
	builds        chan uint8
}

// readings holds the voters' clock readings and the time at which they arrived.
type readings struct {
	ms  []int64
	at  time.Time
	err error
	// disputed is true if ms holds only the bounds of clocks that disagree; see resolve.
	disputed bool
}

// tell logs a change of leader and reports it to the observer. It polls for the
// change, because the Raft library can drop notifications and does not send one when a
// leader steps down.
func (p *proposer) tell() {
	leader := p.group.Leader()
	if leader == p.told {
		return
	}
	p.told = leader
	if p.cfg.Observer != nil {
		p.cfg.Observer.LeaderChanged(p.cfg.Shard, leader)
	}
	p.cfg.Logger.Info("leader changed", "shard", p.cfg.Shard, "leader", leader, "term", p.group.raft.CurrentTerm())
}

// tend reports leader changes and does the leader's periodic work. If this replica is
// draining or has failed, it transfers leadership. Otherwise it gets a new leader
// ready before the first request arrives, refreshes the voters' clock readings when
// they are old, and checks for a ledger upgrade.
func (p *proposer) tend(ctx context.Context) {
	p.tell()
	if ctx.Err() != nil || !p.group.isRaftLeader() {
		return
	}
	select {
	case <-p.group.draining:
		_ = p.handOver()
		return
	case <-p.group.machine.fuse.blown:
		_ = p.handOver()
		return
	default:
	}
	if p.open(ctx) == nil {
		p.renew(ctx)
		p.upgrade(ctx)
	}
}

// open prepares a new leader to serve requests. It waits for all earlier entries to be
// applied. It also commits a clock anchor, which is a set of the voters' clock
// readings, the operations from Config.Bootstrap, and the activation of Config.MinVersion.
//
// Leadership may be lost at any point. That is safe because the operations are
// validated again when applied, and the leader becomes ready only if they committed in
// the same term.
//
// An initialized shard needs no Raft barrier to wait for the earlier entries, because
// committing the anchor has the same effect. If those entries raise the ledger
// version, the shard still accepts the anchor, although it was encoded with the older
// version.
func (p *proposer) open(ctx context.Context) error {
	number := p.group.raft.CurrentTerm()
	if p.group.readyTerm.Load() == number {
		return nil
	}
	p.settle()
	p.group.readyTerm.Store(0)
	asked := make(chan readings, 1)
	p.group.wg.Go(func() { asked <- p.openingClocks(ctx, number) })
	initialized := p.initialized()
	if !initialized {
		if err := p.group.raft.Barrier(proposeTimeout).Error(); err != nil {
			return fmt.Errorf("apply what came before term %d: %w", number, err)
		}
	}
	r := p.resolve(<-asked)
	if err := p.checkClocks(r); err != nil {
		p.cfg.Logger.Warn("leader not ready", "shard", p.cfg.Shard, "term", number, "error", err)
		return err
	}
	p.term.anchorMS = slices.Sorted(slices.Values(r.ms))[(len(r.ms)-1)/2]
	if initialized {
		anchor := &wallet.Clock{Meta: wallet.Meta{Actor: p.cfg.Node}, ReadingsMS: r.ms}
		if err := p.enter(number, []wallet.Op{anchor}, 1); err != nil {
			return err
		}
	}
	ops, owed, err := p.opening(ctx, r.ms)
	if err != nil {
		return err
	}
	if initialized {
		// Drop the required operations. For an initialized shard they consist only of
		// the clock readings, which were committed above.
		ops, owed = ops[owed:], 0
	}
	before := p.version()
	if err := p.enter(number, ops, owed); err != nil {
		return err
	}
	if err := p.reachFloor(ctx, number); err != nil {
		return err
	}
	p.logActivation(before)
	p.term.begun, p.term.anchoredAt, p.term.buildsAskedAt = time.Now(), r.at, time.Time{}
	p.group.readyTerm.Store(number)
	p.sealEpoch()
	p.cfg.Logger.Info("leader ready", "shard", p.cfg.Shard, "term", number)
	return nil
}

// initialized reports whether the shard has already been created in this cluster. A
// true result is reliable even if entries remain to be applied, because none can undo
// the creation.
func (p *proposer) initialized() (yes bool) {
	p.group.View(func(s *wallet.Shard) {
		head := s.Head()
		yes = p.cfg.RecoveredFrom == "" && head.Epoch != 0 && p.group.machine.ours(head) == nil
	})
	return yes
}

// enter commits operations that a new leader needs before it serves requests. It fails
// if they do not commit in the given Raft term, or if one of the required operations,
// ops[:owed], is rejected.
func (p *proposer) enter(number uint64, ops []wallet.Op, owed int) error {
	if len(ops) == 0 {
		return nil
	}
	a, err := p.propose(ops, 0)
	if err != nil {
		return fmt.Errorf("open term %d: %w", number, err)
	}
	if a.term != number {
		return fmt.Errorf("open term %d: leadership changed before the commit", number)
	}
	if err := p.checkOpening(a.results, owed); err != nil {
		return fmt.Errorf("open term %d: %w", number, err)
	}
	if owed > 0 { // the last required operation is the anchor
		p.term.anchorMS = a.results[owed-1].TimeMS
	}
	return nil
}

// opening returns the operations for a term's first entry. ops[:owed] are required,
// and the rest may be rejected.
//
// The entry that creates a shard ends with the activation of its voters' version. If one of them
// does not respond, the shard starts at Config.MinVersion, and proposer.upgrade raises that later.
func (p *proposer) opening(ctx context.Context, clocksMS []int64) (ops []wallet.Op, owed int, err error) {
	meta := wallet.Meta{Actor: p.cfg.Node}
	var extra []wallet.Op
	var isNew bool
	active := p.version()
	p.group.View(func(s *wallet.Shard) {
		head := s.Head()
		if err = p.group.machine.ours(head); err != nil {
			return
		}
		if isNew = head.Epoch == 0; isNew {
			ops = append(ops, &wallet.Genesis{Meta: meta, Cluster: p.cfg.Cluster, Shard: p.cfg.Shard, Epoch: 1})
		}
		if p.group.machine.recovered(head) && !mutantRestoreWithoutEpoch {
			epoch := max(head.Epoch+1, p.cfg.RecoveredEpoch)
			if mutantReusedEpoch {
				epoch = head.Epoch + 1
			}
			ops = append(ops, &wallet.NewEpoch{Meta: meta, Cluster: p.cfg.Cluster, Epoch: epoch})
		}
		if p.cfg.Bootstrap != nil {
			extra = p.cfg.Bootstrap(s)
		}
	})
	if err != nil {
		return nil, 0, err
	}
	ops = append(ops, &wallet.Clock{Meta: meta, ReadingsMS: clocksMS})
	owed = len(ops)
	for _, op := range extra {
		err := check(op, active)
		if err == nil {
			err = wallet.CheckOp(op)
		}
		if err != nil {
			p.cfg.Logger.Error("bootstrap operation left out", "shard", p.cfg.Shard, "error", err)
			continue
		}
		ops = append(ops, op)
	}
	if isNew {
		if version, _ := p.askBuilds(ctx); version > active {
			ops = append(ops, p.activation(version))
		}
	}
	return ops, owed, nil
}

// checkOpening fails if a required operation was rejected. It only logs a rejected
// bootstrap operation, so that one bad catalogue entry cannot keep the shard
// unavailable.
func (p *proposer) checkOpening(results []wallet.Result, owed int) error {
	p.alarmJump(results)
	for i, res := range results {
		r := res.Refusal()
		switch {
		case r == nil:
		case i < owed:
			return r
		default:
			p.cfg.Logger.Error("bootstrap operation refused", "shard", p.cfg.Shard, "result", res.Kind.String(), "error", r)
		}
	}
	return nil
}

// renew reads the voters' clocks in the background if the last committed readings are
// older than anchorEvery.
func (p *proposer) renew(ctx context.Context) {
	if time.Since(p.term.anchoredAt) < anchorEvery || time.Since(p.term.askedAt) < anchorEvery/4 {
		return
	}
	p.term.askedAt = time.Now()
	p.group.wg.Go(func() {
		r := p.askClocks(ctx)
		select {
		case p.term.readings <- r:
		default:
		}
	})
}

// anchor commits new readings of the voters' clocks. If the clocks could not be read,
// the leader continues with the previous readings, which still bound the timestamps of
// its entries.
func (p *proposer) anchor(r readings) {
	if !p.group.Leads() {
		return
	}
	if r.err != nil {
		p.cfg.Logger.Warn("clock anchor not renewed", "shard", p.cfg.Shard, "error", r.err)
		return
	}
	r = p.resolve(r)
	p.commitIfOutvoted(r)
	if p.checkClocks(r) != nil {
		p.group.readyTerm.Store(0)
		return
	}
	_, _ = p.commitClocks(r, wallet.Meta{Actor: p.cfg.Node}) // on failure, proposer.open runs again and commits fresh readings
}

// commitClocks commits the voters' clock readings, which then bound the timestamps of
// later entries.
func (p *proposer) commitClocks(r readings, meta wallet.Meta) (wallet.Result, error) {
	a, err := p.propose([]wallet.Op{&wallet.Clock{Meta: meta, ReadingsMS: r.ms}}, time.Since(p.term.anchoredAt))
	if err == nil && a.term != p.group.readyTerm.Load() {
		err = errors.New("leadership changed before the commit")
	}
	if err == nil && a.results[0].Refusal() != nil {
		err = a.results[0].Refusal()
	}
	if err != nil {
		// The readings may or may not have been committed. Mark the leader as not
		// ready, so that open commits fresh ones.
		p.group.readyTerm.Store(0)
		return wallet.Result{}, err
	}
	p.alarmJump(a.results)
	p.term.anchoredAt, p.term.anchorMS = r.at, a.results[0].TimeMS
	return a.results[0], nil
}

// stampMS returns the timestamp of a new entry. If the local clock is off, it continues from the
// anchor instead, because a slow clock would stall shard time and delay every round.
func (p *proposer) stampMS(sinceAnchor time.Duration) int64 {
	ownMS, agreedMS := p.cfg.Now().UnixMilli(), p.term.anchorMS+sinceAnchor.Milliseconds()
	if max(ownMS-agreedMS, agreedMS-ownMS) > stampSlackMS {
		return agreedMS
	}
	return ownMS
}

// alarmJump logs an error if the shard rejected a jump in the voters' clocks. Shard
// time continues from its previous value until the clocks are corrected.
func (p *proposer) alarmJump(results []wallet.Result) {
	for _, res := range results {
		if res.Incident == wallet.ClockJump {
			p.cfg.Logger.Error("the voters' clocks jumped and are not believed: check their time server", "shard", p.cfg.Shard, "shard_time_ms", res.TimeMS)
		}
	}
}

// askClocks reads the clocks of the first majority that responds. If those clocks
// disagree with this node's clock, it asks all voters. This prevents one peer that
// responds quickly with the wrong time from deposing a correct leader or setting shard time.
func (p *proposer) askClocks(ctx context.Context) readings {
	r := p.group.majorityClocks(ctx)
	if r.err == nil && !p.agree(r.ms, clockSlack) && len(r.ms) < len(p.group.Voters()) {
		if all := p.askEach(ctx); len(all) > len(r.ms) {
			r = readings{ms: all, at: time.Now()}
		}
	}
	return r
}

// majorityClocks reads the clocks of the first majority that responds.
func (g *Group) majorityClocks(ctx context.Context) readings {
	ctx, cancel := context.WithTimeout(ctx, max(minClocksTimeout, g.Heartbeat()))
	defer cancel()
	ms, err := g.cfg.Peers.Clocks(ctx, g.Voters())
	if err != nil {
		return readings{err: fmt.Errorf("compare clocks: %w", err)}
	}
	return readings{ms: ms, at: time.Now()}
}

// askEach reads this node's clock and those of all peers that answer.
func (p *proposer) askEach(ctx context.Context) []int64 {
	// A voter that is down uses up this time, and the other readings age meanwhile.
	ctx, cancel := context.WithTimeout(ctx, min(max(minClocksTimeout, p.group.Heartbeat()/2), clockSlack))
	defer cancel()
	voters := p.group.Voters()
	pairs := make(chan []int64, len(voters))
	asked := 0
	for _, v := range voters {
		if v == p.cfg.Node {
			continue
		}
		asked++
		p.group.wg.Go(func() {
			ms, err := p.cfg.Peers.Clocks(ctx, []string{p.cfg.Node, v})
			if err != nil {
				ms = nil
			}
			pairs <- ms
		})
	}
	all := []int64{p.cfg.Now().UnixMilli()}
	for range asked {
		if ms := <-pairs; len(ms) == 2 {
			all = append(all, ms[1])
		}
	}
	return all
}

// agree reports whether a majority of the voters have a clock within limit of
// the local clock. This node counts toward that majority.
func (p *proposer) agree(clocksMS []int64, limit time.Duration) bool {
	return 2*readings{ms: clocksMS}.near(p.cfg.Now().UnixMilli(), limit) > len(p.group.Voters())
}

// checkClocks validates readings, and transfers leadership if this node's clock
// is further than MaxClockDrift from the majority. A smaller error needs no transfer, because
// shard time follows the readings and not the leader's clock.
func (p *proposer) checkClocks(r readings) error {
	switch {
	case r.err != nil:
		return r.err
	case len(r.ms) > len(p.group.Voters()):
		return fmt.Errorf("compare clocks: %d readings of %d voters", len(r.ms), len(p.group.Voters()))
	case r.disputed, p.agree(r.ms, MaxClockDrift):
		return nil
	}
	p.cfg.Logger.Error("this node's clock is off: it does not lead", "shard", p.cfg.Shard,
		"own_ms", p.cfg.Now().UnixMilli(), "readings_ms", r.ms)
	return errors.Join(errors.New("the leader's clock is off"), p.handOver())
}
