package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

func TestProposalError(t *testing.T) {
	for _, tc := range []struct {
		err    error
		effect wallet.Effect
		code   wallet.Code
	}{
		{raft.ErrNotLeader, wallet.NotAppliedRetryable, CodeNotLeader},
		{raft.ErrLeadershipTransferInProgress, wallet.NotAppliedRetryable, CodeDraining},
		{raft.ErrEnqueueTimeout, wallet.NotAppliedRetryable, CodeOverloaded},
		{raft.ErrLeadershipLost, wallet.Unknown, CodeUnresolved},
		{raft.ErrRaftShutdown, wallet.Unknown, CodeUnresolved},
		{raft.ErrAbortedByRestore, wallet.Unknown, CodeUnresolved},
		{errDisk, wallet.Unknown, CodeUnresolved},
	} {
		e := ProposalError(tc.err, "b")
		if e.Effect != tc.effect || e.Code != tc.code || e.Leader != "b" || !errors.Is(e, tc.err) {
			t.Errorf("%v is %+v", tc.err, e)
		}
	}
}

// waitingFor gives queues the tasks of some wallets, in order.
func waitingFor(wallets ...byte) (q walletQueues, refused int) {
	q = newWalletQueues()
	for i, w := range wallets {
		t := &pending{ctx: context.Background(), task: Task{Wallet: wallet.ID{w}}, done: make(chan struct{}, 1), queued: time.Unix(int64(i), 0)}
		if !q.add(t) {
			refused++
		}
	}
	return q, refused
}

func order(tasks []*pending) string {
	var s string
	for _, t := range tasks {
		s += fmt.Sprintf("%c%d ", t.task.Wallet[0], t.queued.Unix())
	}
	return s
}

// next pops all that is ready.
func (q *walletQueues) next() (tasks []*pending) {
	for t := q.peek(); t != nil; t = q.peek() {
		q.pop()
		tasks = append(tasks, t)
	}
	return tasks
}

func TestWalletQueues(t *testing.T) {
	q, _ := waitingFor('a', 'b', 'a', 'c', 'a', 'b')
	first := q.next()
	if got := order(first); got != "a0 b1 c3 " || q.count != 3 {
		t.Errorf("ready are %q, %d wait", got, q.count)
	}
	q.free(wallet.ID{'b'})
	q.again(first[0])
	if got := order(q.next()); got != "a0 b5 " {
		t.Errorf("a second chance and the queue set free: %q", got)
	}
	q.free(wallet.ID{'a'})
	q.free(wallet.ID{'c'})
	if got := order(q.next()); got != "a2 " {
		t.Errorf("ready are %q", got)
	}
	// a and b are in flight, a4 waits behind.
	if got := order(q.clear()); got != "a4 " || q.count != 0 || len(q.behind) != 2 {
		t.Errorf("left are %q, %d, %d queues", got, q.count, len(q.behind))
	}
	q.free(wallet.ID{'a'})
	q.free(wallet.ID{'b'})
	if len(q.behind) != 0 || q.peek() != nil {
		t.Errorf("%d queues of nobody", len(q.behind))
	}
	q, _ = waitingFor('x', 'x', 'y', 'x')
	if got := order(q.clear()); got != "x0 y2 x1 x3 " || len(q.behind) != 0 {
		t.Errorf("left are %q, %d queues", got, len(q.behind))
	}
}

// TestWalletQueues_HotWallet: a wallet with thousands of tasks holds up no other.
func TestWalletQueues_HotWallet(t *testing.T) {
	wallets := slices.Repeat([]byte{'h'}, 3000)
	for range 3000 {
		wallets = append(wallets, 'x')
	}
	q, refused := waitingFor(wallets...)
	if got := order(q.next()); got != "h0 x3000 " {
		t.Errorf("ready are %q", got)
	}
	if q.count != 2*maxHeldPerWallet || refused != 2*(3000-1-maxHeldPerWallet) {
		t.Errorf("%d wait, %d refused", q.count, refused)
	}
}

// TestWalletQueues_Long: the room of tasks that are gone is used again.
func TestWalletQueues_Long(t *testing.T) {
	q := newWalletQueues()
	var n uint64
	for range 200 {
		for range 100 {
			n++
			task := &pending{queued: time.Unix(int64(n), 0)}
			binary.BigEndian.PutUint64(task.task.Wallet[:], n)
			if !q.add(task) {
				t.Fatal("refused")
			}
		}
		for range 99 {
			task := q.peek()
			q.pop()
			q.free(task.task.Wallet)
		}
	}
	if got := q.readyCount(); got != 200 || q.peek().queued.Unix() != int64(n)-199 || q.all.count != 200 || len(q.behind) != 200 {
		t.Errorf("%d ready from %d on of %d in all, with %d queues", got, q.peek().queued.Unix(), q.all.count, len(q.behind))
	}
}

// TestInbox: it wakes once when as many wait as asked for, bounds what waits in
// all, and refuses after its end.
func TestInbox(t *testing.T) {
	q := newInbox(5)
	awake := func() bool {
		select {
		case <-q.wake:
			return true
		default:
			return false
		}
	}
	put := func() string {
		full, closed := q.put(&pending{})
		return fmt.Sprint(full, closed)
	}
	if !q.rest(0, 2) || put() != "false false" || awake() || put() != "false false" || !awake() || put() != "false false" || awake() {
		t.Error("woken at another task than the second")
	}
	if q.rest(0, 2) {
		t.Error("rests although enough wait")
	}
	tasks := q.take(nil, 1)
	if len(tasks) != 3 || q.waiting() != 4 {
		t.Errorf("%d taken, %d wait", len(tasks), q.waiting())
	}
	if put() != "false false" || awake() {
		t.Error("refused or woken within the limit")
	}
	for range inboxOverflow {
		if put() != "false false" || !awake() {
			t.Fatal("a task over the limit did not wake the proposer to shed one")
		}
	}
	if put() != "true false" {
		t.Error("bound not kept")
	}
	q.take(nil, 4)
	if !q.rest(0, 1) || put() != "false false" || !awake() {
		t.Error("no room after the proposer let go")
	}
	q.close()
	if put() != "false true" {
		t.Error("open after its end")
	}
}

// TestGroup_OneWallet: plays of one wallet that wait together are each
// evaluated on what the one before left, so that no client sees a stale one.
func TestGroup_OneWallet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 50)
		leader := c.start()
		ids := []wallet.ID{{1, 1}, {2, 1}, {3, 1}}
		sessions := map[wallet.ID]uint64{}
		for _, id := range ids {
			leader.must(openWallet(id))
			leader.must(deposit(id, id.String(), 1000))
			sessions[id] = openSession(leader, id, "s")
		}
		type answer struct {
			id   wallet.ID
			step uint64
			a    Answer
			err  error
		}
		answers := make(chan answer, 60)
		for step := uint64(1); step <= 20; step++ {
			for _, id := range ids {
				go func() {
					// Asked in order, waiting together.
					settle(time.Duration(step) * time.Microsecond)
					a, err := leader.submit(playTask(id, sessions[id], step))
					answers <- answer{id, step, a, err}
				}()
			}
		}
		perEntry := map[time.Time]map[wallet.ID]int{}
		for range 60 {
			got := <-answers
			if got.err != nil || got.a.Nonce != got.step || got.a.WinMinor != outcome(got.step) {
				t.Errorf("step %d of %s: %+v, %v", got.step, got.id, got.a.Result, got.err)
				continue
			}
			if perEntry[got.a.Applying] == nil {
				perEntry[got.a.Applying] = map[wallet.ID]int{}
			}
			perEntry[got.a.Applying][got.id]++
		}
		for at, entry := range perEntry {
			for id, n := range entry {
				if n > 1 {
					t.Errorf("the entry at %s has %d operations of %s", at, n, id)
				}
			}
		}
	})
}

// TestGroup_Prepare feeds the proposer what may come out of a Prepare.
func TestGroup_Prepare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 51)
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		type prepared func() (wallet.Op, *wallet.Result, error)
		for name, tc := range map[string]struct {
			prepare prepared
			effect  wallet.Effect
			code    wallet.Code
		}{
			"panic":   {func() (wallet.Op, *wallet.Result, error) { panic("a fault") }, wallet.NotAppliedRetryable, CodeInternal},
			"nothing": {func() (wallet.Op, *wallet.Result, error) { return nil, nil, nil }, wallet.NotAppliedRetryable, CodeInternal},
			"error":   {func() (wallet.Op, *wallet.Result, error) { return nil, nil, errDisk }, wallet.NotAppliedRetryable, CodeInternal},
			"timeout": {func() (wallet.Op, *wallet.Result, error) { return nil, nil, context.DeadlineExceeded }, wallet.NotAppliedRetryable, CodeDeadline},
			"own": {func() (wallet.Op, *wallet.Result, error) {
				return nil, nil, &Error{Effect: wallet.NotAppliedRetryable, Code: CodeNotReady}
			}, wallet.NotAppliedRetryable, CodeNotReady},
			"refusal": {func() (wallet.Op, *wallet.Result, error) {
				return nil, nil, &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.CodeTooFast}
			}, wallet.NotApplied, wallet.CodeTooFast},
			"poison": {func() (wallet.Op, *wallet.Result, error) { return &wallet.Activate{Version: 200}, nil, nil }, wallet.NotApplied, wallet.CodeUnsupportedVersion},
		} {
			_, err := leader.submit(Task{Wallet: id, Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				return tc.prepare()
			}})
			var failed *Error
			var refusal *wallet.Refusal
			switch {
			case errors.As(err, &failed) && failed.Effect == tc.effect && failed.Code == tc.code:
			case errors.As(err, &refusal) && refusal.Effect == tc.effect && refusal.Code == tc.code:
			default:
				t.Errorf("%s: answered %v", name, err)
			}
		}
		// Refused for now: the newer state decides.
		calls := 0
		a := leader.must(Task{Wallet: id, Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			if calls++; calls == 1 {
				return nil, nil, &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: wallet.CodeTooFast}
			}
			return &wallet.Deposit{Cash: cash(id, "d", 5)}, nil, nil
		}})
		if calls != 2 || a.BalanceMinor != 5 {
			t.Errorf("%d calls, balance %d", calls, a.BalanceMinor)
		}
	})
}

// TestGroup_QueueBound: past its bound the queue refuses at once.
func TestGroup_QueueBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 52)
		c.queue = 256
		leader := c.start()
		id := wallet.ID{1, 1}
		leader.must(openWallet(id))
		c.net.Isolate(leader.name)
		codes := make(chan wallet.Code, 6000)
		for i := range 6000 {
			go func() {
				_, err := leader.submit(deposit(wallet.ID{byte(i), byte(i >> 8), 1}, fmt.Sprint(i), 1))
				var failed *Error
				if !errors.As(err, &failed) {
					t.Errorf("answered %v", err)
				}
				if (failed.Code == CodeOverloaded) != (failed.RetryAfter > 0) {
					t.Errorf("%s asks to retry after %s", failed.Code, failed.RetryAfter)
				}
				codes <- failed.Code
			}()
		}
		counts := map[wallet.Code]int{}
		for range 6000 {
			counts[<-codes]++
		}
		// The entries in flight took what waited, a full queue is behind them.
		if n := counts[CodeOverloaded]; n < 6000-2*(maxInFlight+1)*c.queue || n > 6000-c.queue {
			t.Errorf("%v", counts)
		}
	})
}

func openWallet(id wallet.ID) Task {
	return Propose(id, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id})
}

func cash(id wallet.ID, key string, amount int64) wallet.Cash {
	return wallet.Cash{Operator: "acme", Wallet: id, TransactionID: key, AmountMinor: amount, Currency: "EUR"}
}

func deposit(id wallet.ID, key string, amount int64) Task {
	return Propose(id, &wallet.Deposit{Cash: cash(id, key, amount)})
}
