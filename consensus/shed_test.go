package consensus

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// Tasks pile up behind a busy proposer. The test checks which are evaluated, and in which order.
func TestGroup_ShedsInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 52)
		c.queue = 7
		leader := c.start()
		leader.must(openWallet(wallet.ID{1, 1}))
		var mu sync.Mutex
		var work sync.WaitGroup
		var evaluated, shed []string
		resume, wallets := make(chan struct{}), byte(0)
		submit := func(name, tenant string, priority Priority, maxWait time.Duration) {
			wallets++
			task := openWallet(wallet.ID{2, wallets})
			prepare := task.Prepare
			task.Tenant, task.Priority, task.MaxWait = tenant, priority, maxWait
			task.Prepare = func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
				<-resume
				evaluated = append(evaluated, name)
				return prepare(ctx, view)
			}
			work.Go(func() {
				_, err := leader.submit(task)
				if failed, ok := errors.AsType[*Error](err); ok && failed.Code == CodeOverloaded && failed.Effect == wallet.NotAppliedRetryable && failed.RetryAfter > 0 {
					mu.Lock()
					defer mu.Unlock()
					shed = append(shed, name)
				} else if err != nil {
					t.Errorf("%s: %v", name, err)
				}
			})
			synctest.Wait()
		}
		submit("busy", "acme", PriorityLow, 0)
		<-time.After(10 * time.Millisecond) // pacing may delay the first task
		submit("stale", "acme", PriorityLow, 10*time.Millisecond)
		for _, name := range []string{"spin1", "spin2", "spin3", "spin4"} {
			submit(name, "acme", PriorityLow, time.Second)
		}
		submit("deposit", "acme", PriorityNormal, 0)
		submit("payout", "acme", PriorityHigh, 0)
		submit("rival1", "rival", PriorityLow, 0)
		submit("rival2", "rival", PriorityLow, 0)
		time.AfterFunc(20*time.Millisecond, func() { close(resume) })
		work.Wait()
		if got, want := strings.Join(evaluated, " "), "busy payout rival1 deposit rival2 spin1 spin2"; got != want {
			t.Errorf("evaluated %q, want %q", got, want)
		}
		if slices.Sort(shed); strings.Join(shed, " ") != "spin3 spin4 stale" {
			t.Errorf("shed %v", shed)
		}
	})
}

// Whatever is shed, each wallet has at most one task in flight, and its tasks keep their order.
func TestWalletQueues_SheddingKeepsWalletOrder(t *testing.T) {
	random, q := rand.New(rand.NewPCG(1, 2)), newWalletQueues()
	model, inFlight := map[wallet.ID][]*pending{}, map[wallet.ID]bool{}
	count, served, dropped := 0, 0, 0
	forget := func(task *pending) {
		count--
		model[task.task.Wallet] = slices.DeleteFunc(model[task.task.Wallet], func(other *pending) bool { return other == task })
	}
	for range 50_000 {
		id := wallet.ID{byte(random.IntN(12))}
		switch next, action := q.peek(), random.IntN(300); {
		case action == 0:
			for _, task := range q.clear() {
				forget(task)
			}
		case action < 100:
			task := &pending{task: Task{Wallet: id, Tenant: string(rune('a' + random.IntN(4))), Priority: Priority(random.IntN(3))}}
			q.add(task)
			model[id], count = append(model[id], task), count+1
		case action < 200 && next != nil:
			if id = next.task.Wallet; inFlight[id] || model[id][0] != next {
				t.Fatal("a task overtook an earlier one of its wallet")
			}
			q.pop()
			forget(next)
			inFlight[id], served = true, served+1
		case inFlight[id]:
			q.free(id)
			delete(inFlight, id)
		}
		if q.count > 16 {
			victim := q.all.victim()
			q.drop(victim)
			forget(victim)
			dropped++
		}
		ready := 0
		for id, tasks := range model {
			if len(tasks) > 0 && !inFlight[id] {
				ready++
			}
		}
		if q.count != count || q.all.count != count || q.readyCount() != ready {
			t.Fatalf("%d tasks (%d listed) with %d ready, want %d with %d ready", q.count, q.all.count, q.readyCount(), count, ready)
		}
	}
	if served < 100 || dropped < 100 {
		t.Errorf("only %d tasks were served and %d dropped", served, dropped)
	}
}

// A player who keeps spinning must not delay their own block, or keep it out of the queue.
func TestWalletQueues_ExpeditedTaskIsNotHeldUpByItsWallet(t *testing.T) {
	q, player := newWalletQueues(), wallet.ID{1}
	q.add(&pending{task: Task{Wallet: wallet.ID{2}, Priority: PriorityLow}})
	var tasks []*pending
	for range 1 + maxHeldPerWallet {
		tasks = append(tasks, &pending{task: Task{Wallet: player, Priority: PriorityLow}})
	}
	tasks = append(tasks, &pending{task: Task{Wallet: player, Expedite: true}})
	for i, task := range tasks {
		if !q.add(task) {
			t.Errorf("task %d was refused", i)
		}
	}
	for i, task := range tasks {
		if q.peek() != task {
			t.Fatalf("task %d waits for another wallet's spin", i)
		}
		q.pop()
		q.free(player)
	}
}

// Between distant regions, one commit takes longer than MaxWait. That is not overload.
func TestGroup_IdleShardShedsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 53)
		c.distance(25 * time.Millisecond)
		leader := c.start()
		leader.must(openWallet(wallet.ID{1, 1}))
		var work sync.WaitGroup
		for range 2 {
			work.Go(func() {
				task := openWallet(wallet.ID{1, 2})
				task.MaxWait = 30 * time.Millisecond
				if _, err := leader.submit(task); err != nil {
					t.Error(err)
				}
			})
		}
		work.Wait()
	})
}
