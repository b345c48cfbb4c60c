package consensus

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// Limits on the size of an entry and on the tasks queued for one wallet.
const (
	maxEntryOps      = 1024
	maxEntryBytes    = 256 << 10
	maxHeldPerWallet = 64
)

// prepareSpan limits the time spent preparing one entry, so that finished operations
// replicate while further ones are evaluated. See also pace.span.
const prepareSpan = 2 * time.Millisecond

// proposeTimeout limits the time to enqueue an entry, not to commit it.
const proposeTimeout = 2 * time.Second

// proposer is the only goroutine of a replica that proposes operations. Several
// entries may be in flight, but only one operation per wallet. A task is therefore
// prepared on exactly the wallet state that its operation will be applied to, and a
// failure leaves no speculative state to roll back (PROTOCOL 15). Shard-wide
// operations run with nothing else in flight. The goroutine owns all fields except the
// channels.
type proposer struct {
	group        *Group
	cfg          *Config
	observations chan raft.Observation

	term term
	// told is the leader last reported to the observer. moved is the time of the last
	// leadership transfer to the preferred leader (Config.Home).
	told  string
	moved time.Time
	// queues holds the waiting tasks. lent is a spare slice that is swapped with the
	// inbox's slice when the inbox is emptied, to avoid allocations.
	queues walletQueues
	lent   []*pending
	// draft is the entry being prepared, and is empty at other times.
	draft wallet.Draft
	// view is Group.View, bound once so that passing it to a task does not allocate.
	view func(func(*wallet.Shard))
	// evaluationCost is the moving average of the time that concurrent tasks take.
	evaluationCost time.Duration

	// sent passes proposed entries to the goroutine that waits for their outcomes (see
	// complete). landed passes them back in order once they have committed or failed.
	// Both channels have a capacity of maxInFlight.
	sent   chan *flight
	landed chan *flight
	// flying are the entries in flight, the oldest first.
	flying []*flight
	// alone is true while the one entry in flight concerns the whole shard.
	alone bool
	pace  pace
}

func newProposer(g *Group, observations chan raft.Observation) *proposer {
	p := &proposer{
		group: g, cfg: &g.cfg, observations: observations, queues: newWalletQueues(), view: g.View,
		sent: make(chan *flight, maxInFlight), landed: make(chan *flight, maxInFlight), pace: pace{load: g.cfg.Load},
	}
	p.term.readings = make(chan readings, 1)
	p.term.builds = make(chan uint8, 1)
	return p
}

func (p *proposer) run(ctx context.Context) {
	p.group.wg.Go(p.complete)
	defer p.refuseAll()
	tick := time.NewTimer(wait.UntilNext(homeCheckEvery))
	defer tick.Stop()
	retry := time.NewTimer(wait.UntilNext(p.cfg.Timers.Heartbeat))
	defer retry.Stop()
	hurry := time.NewTimer(time.Hour)
	defer hurry.Stop()
	for ctx.Err() == nil {
		hurry.Reset(p.dispatch(ctx))
		select {
		case <-ctx.Done():
		case f := <-p.landed:
			p.land(f)
		case <-p.group.inbox.wake:
		case <-hurry.C:
		case <-p.observations:
			p.tend(ctx)
		case m := <-p.group.moves:
			m.done <- p.giveAway(m.ctx, m.to)
		case c := <-p.group.confirms:
			res, err := p.confirm(c)
			c.done <- confirmed{res, err}
		case r := <-p.term.readings:
			p.anchor(r)
		case version := <-p.term.builds:
			p.activate(version)
		case <-retry.C:
			retry.Reset(wait.UntilNext(p.cfg.Timers.Heartbeat))
			p.release()
			p.shedStale()
			p.tend(ctx)
		case <-tick.C:
			tick.Reset(wait.UntilNext(homeCheckEvery))
			p.goHome()
		}
	}
}

// dispatch drains the inbox and sends every entry that pacing allows. It returns how
// long the proposer may sleep.
func (p *proposer) dispatch(ctx context.Context) time.Duration {
	for {
		p.admit()
		for p.mayGo() {
			if len(p.landed) > 0 {
				return idleCheck // respond to committed requests before evaluating more
			}
			p.batch(ctx)
			if p.queues.readyCount() >= fillOps {
				p.admit() // new tasks may rank above the backlog
			}
		}
		pause, wakeAt := p.nextWake()
		if p.group.inbox.rest(p.queues.count, wakeAt) {
			return pause
		}
	}
}

// admit moves newly submitted tasks from the inbox to their wallets' queues.
func (p *proposer) admit() {
	tasks := p.group.inbox.take(p.lent, p.queues.count)
	for i, t := range tasks {
		tasks[i] = nil
		if !p.queues.add(t) {
			failAll([]*pending{t}, p.group.overloaded(errQueueFull))
		} else if t.task.MaxWait > 0 && t.inReady.task == nil {
			t.task.MaxWait += 2 * p.pace.typical // it would wait for its wallet on an idle shard too
		}
	}
	p.lent = tasks
	p.shedExcess()
}

// batch prepares one entry, proposes it and leaves it in flight.
func (p *proposer) batch(ctx context.Context) {
	if !p.group.elected() && !mutantStaleRead {
		failAll(p.queues.clear(), p.group.retryable(CodeNotLeader, nil))
		return
	}
	if err := p.open(ctx); err != nil {
		// None of the queued tasks has been proposed, so they can be retried.
		if refusal, ok := errors.AsType[*wallet.Refusal](err); !ok || refusal.Code != CodeNotActivated {
			err = p.group.retryable(CodeNotReady, err)
		}
		failAll(p.queues.clear(), err)
		return
	}
	start := time.Now()
	f := p.prepare()
	if p.draft.Ops() > 0 {
		p.pace.began = start
		p.send(f)
	}
}

// prepare evaluates the next tasks and adds their operations to p.draft, the entry
// being built. A retry of a committed request gets its stored result immediately.
func (p *proposer) prepare() *flight {
	now := p.cfg.Now()
	p.group.machine.preparing.Start(now)
	defer p.group.machine.preparing.Stop()
	f := &flight{term: p.group.readyTerm.Load(), waiting: make([]waiting, 0, min(p.queues.readyCount(), maxEntryOps))}
	active, start := p.version(), time.Now()
	for p.hasRoom(f) {
		t := p.queues.peek()
		if t == nil || t.shardWide() && (len(p.flying) > 0 || len(f.waiting) > 0) {
			break
		}
		f.alone = t.shardWide()
		parallel := t.task.Concurrent && !f.alone && p.worthParallel()
		if parallel {
			p.prepareParallel(f, active, now)
		} else if p.take(f, t, now) {
			e := evaluation{task: t}
			p.evaluate(&e)
			p.add(f, &e, active)
		}
		if f.alone || (parallel || len(f.waiting)%16 == 0) && time.Since(start) > p.pace.span() {
			break
		}
	}
	p.group.queueDelay.Store(int64(f.queueDelay))
	if p.draft.Ops() == 0 && len(f.waiting) > 0 {
		// All tasks were rejected. Commit a no-op entry to prove that this node is
		// still the leader before returning the rejections.
		if err := p.draft.Add(&wallet.Read{}); err != nil {
			p.failFlight(f, err)
		}
	}
	return f
}

// hasRoom reports whether the entry being prepared can take another task.
func (p *proposer) hasRoom(f *flight) bool {
	return p.draft.Ops() < maxEntryOps && p.draft.Size() <= maxEntryBytes && len(f.waiting) < 2*maxEntryOps
}

// take removes the next task, t, from the queue and claims it. It returns false if the task
// has expired, and t must then not be touched.
func (p *proposer) take(f *flight, t *pending, now time.Time) bool {
	p.queues.pop()
	f.queueDelay = max(f.queueDelay, now.Sub(t.queued))
	if id := t.task.Wallet; t.stale(now) || !t.hold() {
		p.expire(t)
		p.queues.free(id)
		return false
	}
	return true
}

// evaluation holds the results of a task's Prepare.
type evaluation struct {
	task   *pending
	op     wallet.Op
	repeat *wallet.Result
	err    error
	took   time.Duration // only measured for concurrent tasks
}

// add adds an evaluated task's operation to the draft, or completes the task. A completed
// task belongs to Submit again and must not be touched.
func (p *proposer) add(f *flight, e *evaluation, active uint8) {
	t, id, op, repeat, err := e.task, e.task.task.Wallet, e.op, e.repeat, e.err
	if t.task.Concurrent {
		p.evaluationCost += (e.took - p.evaluationCost) / 32
	}
	if mutantStaleRead && repeat == nil {
		repeat = mutantRead(p.group, op)
	}
	// A retry needs no new entry (PROTOCOL 20), because an applied result stays valid
	// under any leader.
	if err == nil && repeat != nil {
		t.reply.answer = Answer{Result: *repeat, Queued: t.queued}
		t.answered()
		p.queues.free(id)
		return
	}
	position := p.draft.Ops()
	if err == nil {
		err = check(op, active)
	}
	if err == nil {
		err = p.draft.Add(op)
	}
	if err != nil {
		f.waiting = append(f.waiting, waiting{task: t, wallet: id, position: -1, refused: attemptError(err)})
		return
	}
	f.waiting = append(f.waiting, waiting{task: t, wallet: id, position: position, prepared: p.cfg.Now()})
}

// evaluate calls Task.Prepare and converts a panic to an error. Recovering is safe because
// the task has not been proposed yet. If the panic crashed this node instead, the
// client's retry would crash the next leader too. It is safe for concurrent use.
func (p *proposer) evaluate(e *evaluation) {
	defer func() {
		if cause := recover(); cause != nil {
			p.cfg.Logger.Error("preparing a request panicked", "shard", p.cfg.Shard, "cause", cause, "stack", string(debug.Stack()))
			e.err = fmt.Errorf("prepare: panic: %v", cause)
		}
	}()
	t := e.task
	if t.task.Concurrent {
		defer func(start time.Time) { e.took = time.Since(start) }(time.Now())
	}
	e.op, e.repeat, e.err = t.task.Prepare(t.ctx, p.view)
}

// check rejects an operation that needs a newer ledger version than the active one,
// because replicas that run an older build could not apply it and would stop.
// Operations that no build can apply are rejected separately, by Draft.Add.
func check(op wallet.Op, active uint8) error {
	if op == nil {
		return errors.New("prepare returned neither an operation nor a result")
	}
	if needs := wallet.VersionOf(op); needs > active {
		return &wallet.Refusal{
			Effect: wallet.NotAppliedRetryable, Code: wallet.CodeUnsupportedVersion,
			Detail: fmt.Sprintf("operation %s needs version %d of the ledger, the shard follows %d", op.Kind(), needs, active),
		}
	}
	return nil
}

// refuseAll waits for the entries in flight and then rejects all queued tasks.
func (p *proposer) refuseAll() {
	p.settle()
	close(p.sent)
	p.group.inbox.close()
	p.admit()
	failAll(p.queues.clear(), p.group.retryable(CodeDraining, nil))
	for {
		select {
		case m := <-p.group.moves:
			m.done <- nil
		default:
			return
		}
	}
}

// failAll fails tasks that were not proposed. It skips those that Submit has
// abandoned.
func failAll(tasks []*pending, err error) {
	for _, t := range tasks {
		if t.hold() {
			t.fail(err)
		}
	}
}
