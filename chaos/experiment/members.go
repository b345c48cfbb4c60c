package experiment

import (
	"context"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// officeEvery is how often each node is asked what it leads. A shard that nobody
// spoke for during a few of these was without a leader.
const (
	officeEvery = 50 * time.Millisecond
	silence     = 5 * officeEvery
)

// look follows who leads until ctx ends. Each node is asked on its own, so that one
// that is gone keeps nobody waiting.
func (r *run) look(ctx context.Context) {
	var asking sync.WaitGroup
	for _, name := range r.names() {
		asking.Go(func() {
			for wait.For(ctx, officeEvery) {
				r.ask(name)
			}
		})
	}
	asking.Wait()
}

// status asks a node how it is, and waits for statusLimit at most.
func (r *run) status(ctx context.Context, name string) (*edgereelv1.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()
	node, err := r.client.Node(name, r.token)
	if err != nil {
		return nil, err
	}
	return node.Status(ctx)
}

// ask asks a node where it stands and writes down what is new of leaders; nil where
// it does not answer.
func (r *run) ask(name string) *edgereelv1.StatusResponse {
	asked := time.Now()
	status, err := r.status(context.Background(), name)
	if err != nil {
		return nil
	}
	for _, e := range r.learn(name, asked, status.GetShards()) {
		r.event(e)
	}
	return status
}

// learn takes in what a node says of leaders. A node that was cut off still names
// the leader of its day, so that only a later term and the leader itself count.
func (r *run) learn(name string, asked time.Time, shards []*edgereelv1.ShardStatus) (changes []Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range shards {
		known, named := r.leaders[s.GetShard()], s.GetLeader()
		changed := named != "" && (known.node == "" || s.GetTerm() > known.term)
		if !changed && (named != name || known.node != name || s.GetTerm() != known.term) {
			continue
		}
		without := asked.Sub(known.said)
		if known.said.IsZero() || without < 0 {
			without = 0
		}
		if changed || without > silence {
			changes = append(changes, Event{Kind: EventLeader, Shard: s.GetShard(), Term: s.GetTerm(), Nodes: []string{named}, LeaderlessNS: int64(without)})
		}
		if asked.After(known.said) {
			known.said = asked
		}
		r.leaders[s.GetShard()] = leader{node: named, term: s.GetTerm(), said: known.said}
	}
	return changes
}

// members asks every node where it stands, all at once. A node that does not
// answer keeps what was known of it.
func (r *run) members() []scenario.Member {
	answers := make([]*edgereelv1.StatusResponse, len(r.names()))
	var asking sync.WaitGroup
	for i, name := range r.names() {
		asking.Go(func() { answers[i] = r.ask(name) })
	}
	asking.Wait()
	votes := map[string][]uint32{}
	for _, a := range answers {
		for _, s := range a.GetShards() {
			for _, v := range s.GetVoters() {
				if !slices.Contains(votes[v], s.GetShard()) {
					votes[v] = append(votes[v], s.GetShard())
				}
			}
		}
	}
	answered := r.meter.answered()
	r.mu.Lock()
	defer r.mu.Unlock()
	var members []scenario.Member
	for _, n := range r.access.Nodes {
		m := scenario.Member{Node: n.Name, Region: n.Region, Votes: votes[n.Name], Answered: answered[n.Name]}
		for _, old := range r.seen {
			if old.Node == n.Name && m.Votes == nil {
				m.Votes = old.Votes
			}
		}
		for shard, l := range r.leaders {
			if l.node == n.Name {
				m.Leads = append(m.Leads, shard)
			}
		}
		slices.Sort(m.Leads)
		members = append(members, m)
	}
	r.seen = members
	return members
}
