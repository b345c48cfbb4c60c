package consensus

import (
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Priority ranks the tasks of one tenant while a shard is busy.
type Priority uint8

// Priorities, in the order in which tasks are served. They are dropped in the reverse order.
const (
	PriorityHigh Priority = iota
	PriorityNormal
	PriorityLow
)

// fairQueue serves tenants in turn, and each tenant's tasks by priority and then by arrival.
// Priorities never apply across tenants, so a flood of high-priority tasks starves no other
// tenant. The zero value is an empty queue.
type fairQueue struct {
	// tenants holds only those with tasks. There are few, because a tenant is an operator.
	tenants []*tenantQueue
	turn    int // the index of the tenant that is served next
	spare   []*tenantQueue
	count   int
}

type tenantQueue struct {
	name  string
	count int
	// lists holds the sentinel of a circular list for each priority.
	lists [PriorityLow + 1]queueLink
}

// queueLink is a task's position in a fairQueue. It is zero while the task is not in it.
type queueLink struct {
	task       *pending // nil in a sentinel
	tenant     *tenantQueue
	prev, next *queueLink
}

func (q *fairQueue) push(t *pending, link *queueLink, priority Priority) {
	tenant := q.tenant(t.task.Tenant)
	end := &tenant.lists[min(priority, PriorityLow)]
	*link = queueLink{task: t, tenant: tenant, prev: end.prev, next: end}
	end.prev.next, end.prev = link, link
	tenant.count++
	q.count++
}

// tenant returns the named tenant's queue. A new tenant is served after all the others.
func (q *fairQueue) tenant(name string) *tenantQueue {
	for _, tenant := range q.tenants {
		if tenant.name == name {
			return tenant
		}
	}
	var tenant *tenantQueue
	if last := len(q.spare) - 1; last >= 0 {
		tenant, q.spare = q.spare[last], q.spare[:last]
	} else {
		tenant = &tenantQueue{}
		for i := range tenant.lists {
			end := &tenant.lists[i]
			end.prev, end.next = end, end
		}
	}
	tenant.name = name
	q.tenants = slices.Insert(q.tenants, q.turn, tenant)
	q.endTurn()
	return tenant
}

func (q *fairQueue) endTurn() { q.turn = (q.turn + 1) % len(q.tenants) }

func (q *fairQueue) remove(link *queueLink) {
	tenant := link.tenant
	link.prev.next, link.next.prev = link.next, link.prev
	*link = queueLink{}
	q.count--
	if tenant.count--; tenant.count > 0 {
		return
	}
	i := slices.Index(q.tenants, tenant)
	q.tenants, q.spare = slices.Delete(q.tenants, i, i+1), append(q.spare, tenant)
	if i < q.turn {
		q.turn--
	} else if q.turn == len(q.tenants) {
		q.turn = 0
	}
}

// promote gives high priority to a wallet's task, if the queue has one. It searches the queue,
// because an index would make every spin pay for this rare case.
func (q *fairQueue) promote(id wallet.ID) {
	for _, tenant := range q.tenants {
		for priority := PriorityNormal; priority <= PriorityLow; priority++ {
			for link := tenant.lists[priority].next; link.task != nil; link = link.next {
				if t := link.task; t.task.Wallet == id {
					q.remove(link)
					q.push(t, link, PriorityHigh)
					return
				}
			}
		}
	}
}

// peek returns the task to serve next, or nil.
func (q *fairQueue) peek() *pending {
	if q.count > 0 {
		lists := &q.tenants[q.turn].lists
		for i := range lists {
			if t := lists[i].next.task; t != nil {
				return t
			}
		}
	}
	return nil
}

// victim returns the task to drop from a queue that is not empty: the newest one with the
// lowest priority, from the tenant with the most tasks.
func (q *fairQueue) victim() *pending {
	largest := slices.MaxFunc(q.tenants, func(a, b *tenantQueue) int { return a.count - b.count })
	for priority := PriorityLow; ; priority-- {
		if t := largest.lists[priority].prev.task; t != nil {
			return t
		}
	}
}

// oldestWhile returns tasks from the front of every list, for as long as they match.
func (q *fairQueue) oldestWhile(matches func(*pending) bool) (tasks []*pending) {
	for _, tenant := range q.tenants {
		for i := range tenant.lists {
			for link := tenant.lists[i].next; link.task != nil && matches(link.task); link = link.next {
				tasks = append(tasks, link.task)
			}
		}
	}
	return tasks
}
