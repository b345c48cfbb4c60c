package consensus

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// Limits of one entry, and of what one wallet may have waiting behind it.
const (
	maxEntryOps      = 1024
	maxEntryBytes    = 256 << 10
	maxHeldPerWallet = 64
)

// prepareSpan is for how long tasks are prepared for one entry: evaluations go
// on while what is ready already travels.
const prepareSpan = 2 * time.Millisecond

// proposeTimeout bounds handing an entry to raft, not its commit.
const proposeTimeout = 2 * time.Second

// proposer is the one goroutine of a replica that proposes. Several entries may
// be in flight, but only one operation of a wallet, so the state a task is
// prepared on is exactly the state of its wallet that its operation meets, and
// an error leaves nothing speculative behind (PROTOCOL 15). What concerns the
// whole shard goes alone. Every field but the channels is its own.
type proposer struct {
	group        *Group
	cfg          *Config
	observations chan raft.Observation

	term term
	// told is the leader last reported, moved when leadership was last sent home.
	told  string
	moved time.Time
	// queues are the tasks that wait; lent is the inbox's next slice.
	queues walletQueues
	lent   []*pending
	// draft is empty but while an entry is prepared.
	draft wallet.Draft

	// sent carries the entries in flight to the completer, landed brings them
	// back in order. Both have room for all of them.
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
		group: g, cfg: &g.cfg, observations: observations, queues: newWalletQueues(),
		sent: make(chan *flight, maxInFlight), landed: make(chan *flight, maxInFlight),
	}
	p.term.readings = make(chan readings, 1)
	p.term.builds = make(chan uint8, 1)
	return p
}

func (p *proposer) run(ctx context.Context) {
	p.group.wg.Go(p.complete)
	defer p.refuseAll()
	tick := time.NewTicker(homeCheckEvery)
	defer tick.Stop()
	retry := time.NewTicker(p.cfg.Timers.Heartbeat)
	defer retry.Stop()
	hurry := time.NewTimer(time.Hour)
	defer hurry.Stop()
	for ctx.Err() == nil {
		wait := p.propel(ctx)
		hurry.Reset(wait)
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
			p.release()
			p.tend(ctx)
		case <-tick.C:
			p.goHome()
		}
	}
}

// propel takes what waits and sends what may go now. It gives the time after
// which to look again even where nothing happens.
func (p *proposer) propel(ctx context.Context) time.Duration {
	for {
		p.admit()
		for p.mayGo() {
			p.batch(ctx)
		}
		wait, quorum := p.patience()
		if p.group.inbox.rest(p.queues.count, quorum) {
			return wait
		}
	}
}

// admit moves what Submit handed over into the queues.
func (p *proposer) admit() {
	tasks := p.group.inbox.take(p.lent, p.queues.count)
	for i, t := range tasks {
		tasks[i] = nil
		if !p.queues.add(t) {
			failAll([]*pending{t}, p.group.overloaded())
		}
	}
	p.lent = tasks
}

// batch prepares one entry, proposes it and leaves it in flight.
func (p *proposer) batch(ctx context.Context) {
	if !p.group.Leads() && !mutantStaleRead {
		failAll(p.queues.clear(), p.group.retryable(CodeNotLeader, nil))
		return
	}
	if err := p.open(ctx); err != nil {
		// Opening a term proposes no request.
		failAll(p.queues.clear(), p.group.retryable(CodeNotReady, err))
		return
	}
	f := p.prepare()
	if p.draft.Ops() > 0 {
		p.send(f)
	}
}

// prepare evaluates the tasks that are next. Results decided before are
// answered at once: they are committed facts.
func (p *proposer) prepare() *flight {
	p.group.machine.preparing.Start(p.cfg.Now())
	defer p.group.machine.preparing.Stop()
	f := &flight{term: p.term.number, waiting: make([]waiting, 0, min(p.queues.readyCount(), maxEntryOps))}
	active, start := p.version(), time.Now()
	for p.draft.Ops() < maxEntryOps && p.draft.Size() <= maxEntryBytes && len(f.waiting) < 2*maxEntryOps {
		t := p.queues.peek()
		if t == nil || t.shardWide() && (len(p.flying) > 0 || len(f.waiting) > 0) {
			break
		}
		p.queues.pop()
		f.alone = t.shardWide()
		p.prepareOne(f, t, active)
		if f.alone || len(f.waiting)%16 == 0 && time.Since(start) > prepareSpan {
			break
		}
	}
	if p.draft.Ops() == 0 && len(f.waiting) > 0 {
		// Nothing to commit but refusals to give: an entry without effect
		// shows that this node still leads.
		if err := p.draft.Add(&wallet.Read{}); err != nil {
			p.failFlight(f, err)
		}
	}
	return f
}

// prepareOne puts a task's operation into the draft, or answers the task. Once
// answered it is its Submit's again.
func (p *proposer) prepareOne(f *flight, t *pending, active uint8) {
	id := t.task.Wallet
	if t.ctx.Err() != nil || !t.again && !t.claim() {
		p.expire(t)
		p.queues.free(id)
		return
	}
	op, repeat, err := p.ask(t)
	if mutantStaleRead && repeat == nil {
		repeat = mutantRead(p.group, op)
	}
	// A repeat waits for no entry (PROTOCOL 20): what is applied stays true, whoever leads.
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

// expire drops a task that nobody waits for any more, before its evaluation.
func (p *proposer) expire(t *pending) {
	if t.again || t.claim() {
		t.fail(p.group.retryable(CodeDeadline, t.ctx.Err()))
	}
}

// ask runs Prepare. A panic in it has proposed nothing and is one request's
// fault: going down with it would hand it on to the next leader.
func (p *proposer) ask(t *pending) (op wallet.Op, repeat *wallet.Result, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			p.cfg.Logger.Error("preparing a request panicked", "shard", p.cfg.Shard, "cause", cause, "stack", string(debug.Stack()))
			err = fmt.Errorf("prepare: panic: %v", cause)
		}
	}()
	return t.task.Prepare(t.ctx, p.group.View)
}

// check keeps operations out of the log that would stop every replica of an
// older build while the shard follows a version it knows. What any replica
// would stop at is refused when the operation is drafted.
func check(op wallet.Op, active uint8) error {
	if op == nil {
		return errors.New("prepare gave neither an operation nor a result")
	}
	if needs := wallet.VersionOf(op); needs > active {
		return &wallet.Refusal{
			Effect: wallet.NotAppliedRetryable, Code: wallet.CodeUnsupportedVersion,
			Detail: fmt.Sprintf("operation %s needs version %d of the ledger, the shard follows %d", op.Kind(), needs, active),
		}
	}
	return nil
}

// refuseAll answers what never left the queue, once what did is decided.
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

// failAll answers tasks of which nothing was proposed, but those given up.
func failAll(tasks []*pending, err error) {
	for _, t := range tasks {
		if t.again || t.claim() {
			t.fail(err)
		}
	}
}
