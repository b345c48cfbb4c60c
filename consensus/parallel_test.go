package consensus

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// overlap records the largest number of tasks that were evaluated at once.
type overlap struct {
	mu            sync.Mutex
	current, peak int
}

func (o *overlap) add(n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.current += n
	o.peak = max(o.peak, o.current)
}

// costing returns a concurrent task whose evaluation takes the given virtual time.
func (o *overlap) costing(cost time.Duration, task Task) Task {
	prepare := task.Prepare
	task.Concurrent = true
	task.Prepare = func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		o.add(1)
		defer o.add(-1)
		settle(cost)
		return prepare(ctx, view)
	}
	return task
}

// submitInOrder holds up the proposer while it queues the tasks, so that they become ready together.
func (n *simNode) submitInOrder(tasks []Task) []answered {
	holding, queued := make(chan struct{}), make(chan struct{})
	hold := func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		close(holding)
		<-queued
		return nil, &wallet.Result{}, nil
	}
	var callers sync.WaitGroup
	callers.Go(func() { _, _ = n.submit(Task{Prepare: hold}) })
	<-holding
	results := make([]answered, len(tasks))
	for i, task := range tasks {
		callers.Go(func() { results[i].a, results[i].err = n.submit(task) })
		synctest.Wait()
	}
	close(queued)
	callers.Wait()
	return results
}

// fourCores returns a leader with four cores and 60 wallets that can play in session 1.
func fourCores(t *testing.T) (*cluster, *simNode, []wallet.ID) {
	c := newCluster(t, 70)
	c.cores = NewCores(4)
	leader := c.start()
	ids := make([]wallet.ID, 60)
	var opened sync.WaitGroup
	for i := range ids {
		id := testWallet(i)
		ids[i] = id
		opened.Go(func() {
			leader.must(openWallet(id))
			leader.must(deposit(id, id.String(), 1000))
			openSession(leader, id, "s")
		})
	}
	opened.Wait()
	return c, leader, ids
}

func requireQueueOrder(t *testing.T, results []answered) {
	t.Helper()
	for i, r := range results {
		if want := results[0].a.Seq + uint64(i); r.err != nil || r.a.Seq != want {
			t.Fatalf("task %d has sequence %d and error %v, want sequence %d", i, r.a.Seq, r.err, want)
		}
	}
}

func TestParallel_UsesFreeCoresAndKeepsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, ids := fourCores(t)
		for step, test := range []struct {
			name           string
			cost           time.Duration
			sequential     bool
			taken, overlap int
		}{
			{name: "cheap game", cost: minParallelCost / 4, overlap: 1},
			{name: "expensive game", cost: 300 * time.Microsecond, overlap: 4},
			{name: "tasks that are not concurrent", cost: 300 * time.Microsecond, sequential: true, overlap: 1},
			{name: "other shards use two cores", cost: 300 * time.Microsecond, taken: 2, overlap: 2},
			{name: "other shards use all cores", cost: 300 * time.Microsecond, taken: 4, overlap: 1},
		} {
			var seen overlap
			var tasks []Task
			for i, id := range ids {
				// Later tasks finish before earlier ones.
				task := seen.costing(test.cost*time.Duration(3-i%3), playTask(id, 1, uint64(step+1)))
				task.Concurrent = !test.sequential
				tasks = append(tasks, task)
			}
			for range test.taken {
				c.cores.acquire(1)
			}
			requireQueueOrder(t, leader.submitInOrder(tasks))
			c.cores.release(test.taken)
			if busy := c.cores.busy.Load(); seen.peak != test.overlap || busy != 0 {
				t.Errorf("%s: %d tasks ran at once, want %d; %d cores are still reserved", test.name, seen.peak, test.overlap, busy)
			}
		}
		c.agree()
	})
}

// Each wallet's tasks must see the results of its earlier ones, whichever core evaluates them.
func TestParallel_RetriesRefusalsAndPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, ids := fourCores(t)
		panics := func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) { panic("bug") }
		var seen overlap
		var tasks []Task
		for _, id := range ids {
			for _, task := range []Task{playTask(id, 1, 1), playTask(id, 1, 1), playTask(id, 1, 3), {Wallet: id, Prepare: panics}, playTask(id, 1, 2)} {
				tasks = append(tasks, seen.costing(200*time.Microsecond, task))
			}
		}
		for r := range slices.Chunk(leader.submitInOrder(tasks), 5) {
			first, retry, early, panicked, second := r[0], r[1], r[2], r[3], r[4]
			if err := errors.Join(first.err, retry.err, second.err); err != nil {
				t.Fatal(err)
			}
			if want := 1000 - 2*stakeMinor + outcome(1) + outcome(2); retry.a.Seq != first.a.Seq || second.a.BalanceMinor != want {
				t.Fatalf("sequence %d, on retry %d; balance %d, want %d", first.a.Seq, retry.a.Seq, second.a.BalanceMinor, want)
			}
			if refusal, ok := errors.AsType[*wallet.Refusal](early.err); !ok || refusal.Code != wallet.CodeFutureStep || panicked.err == nil {
				t.Fatalf("the early step returned %v, and the panic %v", early.err, panicked.err)
			}
		}
		if seen.peak != 4 {
			t.Errorf("%d tasks ran at once, want 4", seen.peak)
		}
		c.agree()
	})
}

func TestParallel_ShardWideTaskRunsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, leader, ids := fourCores(t)
		var seen overlap
		var tasks []Task
		for i, id := range ids {
			task := playTask(id, 1, 1)
			if i == 30 {
				task = Propose(wallet.ID{}, &wallet.Operator{Operator: "rival", Jurisdiction: "test"})
			}
			tasks = append(tasks, seen.costing(200*time.Microsecond, task))
		}
		r := leader.submitInOrder(tasks)
		requireQueueOrder(t, r)
		if seen.peak != 4 || r[30].a.Prepared.Before(r[29].a.Applied) || r[31].a.Prepared.Before(r[30].a.Applied) {
			t.Errorf("with %d tasks at once, the shard-wide task was not alone: %+v", seen.peak, r[29:32])
		}
	})
}

func TestParallel_KeepsTheSizeLimitOfAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, leader, ids := fourCores(t)
		presentation := []byte(strings.Repeat("x", 16<<10))
		var seen overlap
		var tasks []Task
		for _, id := range ids {
			large := func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				op, repeat, err := playTask(id, 1, 1).Prepare(ctx, view)
				op.(*wallet.Play).Presentation = presentation
				return op, repeat, err
			}
			tasks = append(tasks, seen.costing(200*time.Microsecond, Task{Wallet: id, Prepare: large}))
		}
		results := leader.submitInOrder(tasks)
		requireQueueOrder(t, results)
		entries := map[time.Time]int{}
		for _, r := range results {
			if entries[r.a.Proposed]++; entries[r.a.Proposed] > maxEntryBytes/len(presentation) {
				t.Fatalf("an entry has %d large operations", entries[r.a.Proposed])
			}
		}
		if seen.peak != 4 {
			t.Errorf("%d tasks ran at once, want 4", seen.peak)
		}
	})
}
