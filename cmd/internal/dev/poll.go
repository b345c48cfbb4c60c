package dev

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/client"
)

const (
	pollEvery   = 400 * time.Millisecond
	pollTimeout = 700 * time.Millisecond
)

// pollResult is the result of polling all nodes once.
type pollResult struct {
	nodes [len(sites)]nodePoll
	// leads has the shards that each node leads.
	leads map[string]view
}

type nodePoll struct {
	answers, ready bool
	// reason explains why the node is not ready.
	reason string
	pid    int
}

// pollLoop polls the nodes and sends each result until ctx is done.
func (c *cluster) pollLoop(ctx context.Context, looks chan<- pollResult) {
	callers := make([]*client.NodeCaller, len(sites))
	for i, s := range sites {
		// If this fails, callers[i] stays nil, and leader information comes from the
		// other nodes.
		callers[i], _ = c.client.Node(s.node, c.file.OperatorToken)
	}
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		select {
		case looks <- c.pollOnce(ctx, callers):
		case <-ctx.Done():
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// pollOnce polls all nodes concurrently, so that a dead node's timeout does not delay
// the others.
func (c *cluster) pollOnce(ctx context.Context, callers []*client.NodeCaller) pollResult {
	var seen pollResult
	views := make([]view, len(sites))
	var asks sync.WaitGroup
	for i := range sites {
		asks.Go(func() {
			seen.nodes[i] = c.askReady(ctx, i)
			if seen.nodes[i].answers && callers[i] != nil {
				views[i] = askLeads(ctx, callers[i])
			}
		})
	}
	asks.Wait()
	seen.leads = newest(views)
	return seen
}

// view maps each shard to its leader, as reported by one node.
type view map[uint32]leader

type leader struct {
	node string
	term uint64
}

func askLeads(ctx context.Context, caller *client.NodeCaller) view {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	status, err := caller.Status(ctx)
	if err != nil {
		return nil
	}
	v := view{}
	for _, s := range status.GetShards() {
		v[s.GetShard()] = leader{node: s.GetLeader(), term: s.GetTerm()}
	}
	return v
}

// newest returns the shards that each node leads. If the views disagree, the highest
// Raft term wins, because a partitioned node may still report an old leader.
func newest(views []view) map[string]view {
	best := view{}
	for _, v := range views {
		for shard, l := range v {
			if l.node != "" && l.term >= best[shard].term {
				best[shard] = l
			}
		}
	}
	leads := map[string]view{}
	for shard, l := range best {
		if leads[l.node] == nil {
			leads[l.node] = view{}
		}
		leads[l.node][shard] = l
	}
	return leads
}

// askReady queries a node's readiness probe.
func (c *cluster) askReady(ctx context.Context, i int) nodePoll {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.l.admin(i)+"/healthz/ready", nil)
	if err != nil {
		return nodePoll{reason: err.Error()}
	}
	response, err := c.admin.Do(request)
	if err != nil {
		return nodePoll{reason: "does not respond yet"}
	}
	defer response.Body.Close()
	answer := nodePoll{answers: true, ready: response.StatusCode == http.StatusOK, pid: readPID(c.l.pidFile(i))}
	var body struct {
		Reasons []struct{ Reason string }
	}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
		answer.ready, answer.reason = false, "sent an invalid readiness response"
		return answer
	}
	var reasons []string
	for _, r := range body.Reasons {
		reasons = append(reasons, r.Reason)
	}
	answer.reason = strings.Join(reasons, "; ")
	return answer
}
