package experiment

import (
	"context"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// Each node is asked which shards it leads once per leaderPollInterval. A shard counts
// as leaderless if no node has claimed to lead it for five intervals.
const (
	leaderPollInterval = 50 * time.Millisecond
	silence            = 5 * leaderPollInterval
)

// look tracks the shards' leaders until ctx is canceled. Each node is polled in its
// own goroutine, so an unresponsive node does not delay the others.
func (r *run) look(ctx context.Context) {
	var asking sync.WaitGroup
	for _, n := range r.access.Nodes {
		asking.Go(func() {
			for wait.For(ctx, leaderPollInterval) {
				if !r.isAbsent(n.Name) {
					r.ask(n.Name)
				}
			}
		})
	}
	asking.Wait()
}

// distantStatusLimit replaces statusLimit on an existing cluster, whose nodes may be on another continent.
const distantStatusLimit = time.Second

// status returns a node's status, with a short timeout.
func (r *run) status(ctx context.Context, name string) (*edgereelv1.StatusResponse, error) {
	if r.existing() != nil {
		return r.statusWithin(ctx, name, distantStatusLimit)
	}
	return r.statusWithin(ctx, name, statusLimit)
}

func (r *run) statusWithin(ctx context.Context, name string, limit time.Duration) (*edgereelv1.StatusResponse, error) {
	return statusOf(ctx, r.client, name, r.token, limit)
}

func statusOf(ctx context.Context, c *client.Client, name, token string, limit time.Duration) (*edgereelv1.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	node, err := c.Node(name, token)
	if err != nil {
		return nil, err
	}
	return node.Status(ctx)
}

// ask fetches a node's status and records any leader changes. It returns nil if the
// node does not respond.
func (r *run) ask(name string) *edgereelv1.StatusResponse {
	asked := time.Now()
	status, err := r.status(context.Background(), name)
	if err != nil {
		return nil
	}
	r.remember(name, status)
	for _, e := range r.learn(name, asked, status.GetShards()) {
		r.event(e)
	}
	return status
}

// learn updates the known leaders from a node's status and returns the changes. A
// partitioned node may report an outdated leader. learn therefore ignores a report
// unless it has a higher Raft term or comes from the known leader itself.
func (r *run) learn(name string, asked time.Time, shards []*edgereelv1.ShardStatus) (changes []Event) {
	confirmed := asked
	if r.existing() != nil {
		confirmed = time.Now() // the round trip to a distant leader is no time without one
	}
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
		if confirmed.After(known.said) {
			known.said = confirmed
		}
		r.leaders[s.GetShard()] = leader{node: named, term: s.GetTerm(), said: known.said}
	}
	return changes
}

// members queries all nodes concurrently and returns the shards that each node leads
// and votes in. It falls back on the last known values where the responses give none.
func (r *run) members() []scenario.Member {
	answers := make([]*edgereelv1.StatusResponse, len(r.names()))
	var asking sync.WaitGroup
	for i, name := range r.names() {
		asking.Go(func() { answers[i] = r.ask(name) })
	}
	asking.Wait()
	votes := map[string][]uint32{}
	registryVotes := map[string]int{}
	for _, a := range answers {
		registryVotes[a.GetRegistry().GetLeader()]++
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
		if r.isAbsent(n.Name) {
			continue
		}
		m := scenario.Member{Node: n.Name, Region: n.Region, Area: r.cfg.Scenario.Target.AreaOf(n.Region), Votes: votes[n.Name], Answered: answered[n.Name]}
		m.LeadsRegistry = registryVotes[n.Name] > len(answers)/2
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
