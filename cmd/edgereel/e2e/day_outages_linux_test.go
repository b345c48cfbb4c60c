package e2e

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/edgereel/edgereel/client"
)

// closeForwarder stops a leader's load balancer. The node can still call its peers.
func (d *day) closeForwarder() {
	node := d.leaderOf(1)
	d.forwarders[node].Close()
	d.workWithout(node)
	d.startForwarder(node)
}

// muteForwarder makes a leader's load balancer drop all traffic silently.
func (d *day) muteForwarder() {
	node := d.leaderOf(2)
	d.forwarders[node].muted.Store(true)
	d.workWithout(node)
	d.forwarders[node].muted.Store(false)
}

// killRegion kills a leader, which is its region's only node, and its load balancer.
func (d *day) killRegion() {
	node := d.leaderOf(3)
	d.forwarders[node].muted.Store(true)
	d.stopNode(node, syscall.SIGKILL)
	d.workWithout(node)
	d.forwarders[node].Close()
	d.startForwarder(node)
	d.startNode(node)
}

func (d *day) leaderOf(shard uint32) (leader string) {
	d.t.Helper()
	d.await("a leader", func() error {
		for _, node := range d.voters {
			for _, s := range d.awaitStatus(node).GetShards() {
				if s.GetShard() == shard && s.GetLeader() == node {
					leader = node
					return nil
				}
			}
		}
		return errors.New("no voter leads the shard")
	})
	return leader
}

func (d *day) votersExcept(node string) []string {
	return slices.DeleteFunc(slices.Clone(d.voters), func(voter string) bool { return voter == node })
}

// workWithout checks that payments and play continue while a voter is unreachable. The
// payments start before the other voters have taken over.
func (d *day) workWithout(node string) {
	d.t.Helper()
	d.forEach(d.sample(31), func(op *client.Operator, a *account) error { return d.credit(op, a, d.act, 25) })
	survivors := d.votersExcept(node)
	d.await("the other voters to lead", func() error {
		witnesses := survivors[:1]
		if d.hasAreas() { // no voter has every shard
			witnesses = survivors
		}
		for _, witness := range witnesses {
			for _, group := range raftGroups(d.awaitStatus(witness)) {
				if !slices.Contains(survivors, group.GetLeader()) {
					return fmt.Errorf("at %s, group %d has leader %q", witness, group.GetShard(), group.GetLeader())
				}
			}
		}
		return nil
	})
	if _, err := d.statusOf(node); err == nil {
		d.t.Fatalf("%s: %s is still reachable", d.act, node)
	}
	d.awaitPlay()
}

// restartNodes restarts the nodes gracefully, one at a time.
func (d *day) restartNodes() {
	for _, node := range d.members() {
		d.restartNode(node, syscall.SIGTERM)
	}
}

// crashNodes kills all nodes at once and starts them again, while the players keep retrying.
func (d *day) crashNodes() {
	d.killNodes()
	for _, node := range d.members() {
		d.startNode(node)
	}
}

func (d *day) killNodes() {
	for _, node := range d.members() {
		d.stopNode(node, syscall.SIGKILL)
	}
}
