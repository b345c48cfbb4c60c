package roll

import (
	"context"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const earlier, later = "1.9.0", "1.10.0"

// fakeCluster is the voters a, b and c, which a leads, and an edge. It lives in a synctest bubble.
type fakeCluster struct {
	Roll

	nodes     map[string]*fakeNode
	restarted []string
	// onRestart is called when a node has its new program.
	onRestart func(n *fakeNode)
	// script has what happens later; the first question after its time brings it about.
	script []event
}

type event struct {
	at time.Time
	do func()
}

type fakeNode struct {
	cluster       *fakeCluster
	name, version string
	held, down    bool
	// pending lists the groups whose version is older than the node's.
	pending []uint32
	// unreached is down for the operator alone.
	unreached bool
	metrics   []*edgereelv1.Metric
	change    func(*edgereelv1.StatusResponse)
}

func newFake(to string) *fakeCluster {
	c := &fakeCluster{nodes: map[string]*fakeNode{}, onRestart: func(*fakeNode) {}}
	c.Roll = Roll{To: to, Pause: 30 * time.Second, Within: 2 * time.Minute, Tell: func(string, ...any) {}}
	for _, name := range []string{"a", "b", "c", "edge"} {
		c.nodes[name] = &fakeNode{cluster: c, name: name, version: earlier}
		c.Nodes = append(c.Nodes, c.nodes[name])
	}
	c.Restart = func(_ context.Context, name string) error {
		n := c.nodes[name]
		n.version, n.down, n.pending, n.metrics = c.To, false, nil, nil
		c.restarted = append(c.restarted, name)
		c.onRestart(n)
		return nil
	}
	return c
}

func (c *fakeCluster) after(d time.Duration, do func()) {
	c.script = append(c.script, event{time.Now().Add(d), do})
}

func (n *fakeNode) count(name, code string, value int64) {
	n.metrics = append(n.metrics, &edgereelv1.Metric{Name: "edgereel_" + name, Labels: map[string]string{"code": code}, Value: value})
}

func (n *fakeNode) answers() error {
	for c := n.cluster; len(c.script) > 0 && !time.Now().Before(c.script[0].at); c.script = c.script[1:] {
		c.script[0].do()
	}
	if n.down || n.unreached {
		return &client.Error{Effect: client.NotAppliedRetryable, Code: client.CodeNoAnswer}
	}
	return nil
}

func (n *fakeNode) Name() string { return n.name }

func (n *fakeNode) Status(context.Context) (*edgereelv1.StatusResponse, error) {
	if err := n.answers(); err != nil {
		return nil, err
	}
	voters := []string{"a", "b", "c"}
	status := &edgereelv1.StatusResponse{
		Node: n.name, Version: n.version, VersionFromSource: true, Held: n.held, Registry: &edgereelv1.RegistryStatus{Voters: voters},
	}
	if slices.Contains(voters, n.name) {
		status.Shards = []*edgereelv1.ShardStatus{{Shard: 1, Leader: "a", ShardSeq: 9, Voters: voters}}
		status.Registry.Leader, status.Registry.RegistrySeq = "a", 4
	}
	for name, other := range n.cluster.nodes {
		if !other.down {
			status.Members = append(status.Members, &edgereelv1.Member{Node: name, State: "alive"})
		}
	}
	if n.change != nil {
		n.change(status)
	}
	return status, nil
}

func (n *fakeNode) Telemetry(context.Context) (*edgereelv1.GetTelemetryResponse, error) {
	err := n.answers()
	return &edgereelv1.GetTelemetryResponse{Metrics: slices.Clone(n.metrics)}, err
}

func (n *fakeNode) HashAt(context.Context, uint32, uint64) (string, error) {
	return "same", n.answers()
}

func (n *fakeNode) Hold(_ context.Context, held bool) ([]uint32, error) {
	err := n.answers()
	if err == nil {
		n.held = held
	}
	return n.pending, err
}

func (n *fakeNode) Activate(ctx context.Context) ([]uint32, error) { return n.Hold(ctx, false) }
