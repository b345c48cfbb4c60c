package experiment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/peers/reach"
)

// firstStatusLimit is the timeout of a status call that has to connect first.
const firstStatusLimit = 10 * time.Second

// discover finds the nodes that take part in the run, and returns their layout. These are all
// voters, even if they are newer than the cluster file, and the edges that the scenario names.
// Other edges come and go with the load. Every node that takes part must respond.
func (in *existing) discover(ctx context.Context) (scenario.Target, error) {
	all, failures := statuses{}, map[string]error{}
	if err := in.askAll(ctx, in.Nodes, all, failures); err != nil {
		return scenario.Target{}, err
	}
	if len(all) == 0 {
		return scenario.Target{}, fmt.Errorf("get the status of the cluster: %w", errors.Join(slices.Collect(maps.Values(failures))...))
	}
	joined := all.unlistedVoters(in.Nodes)
	if len(joined) > 0 {
		if err := in.askAll(ctx, joined, all, failures); err != nil {
			return scenario.Target{}, err
		}
	}
	var voters, leftOut []string
	for _, g := range all.groups() {
		voters = append(voters, g.voters...)
	}
	known, perRegion := slices.Concat(in.Nodes, joined), map[string]int{}
	for _, n := range known {
		if slices.Contains(voters, n.Name) {
			perRegion[n.Region]++
		}
	}
	var t scenario.Target
	in.Nodes, in.startSeq, in.homeOf = nil, map[uint32]uint64{}, map[uint32]string{}
	for _, n := range known {
		named := slices.ContainsFunc(in.run.cfg.Scenario.Method, func(s scenario.Step) bool {
			return s.Select.Node == n.Name || s.Select.Region == n.Region && perRegion[n.Region] == 0
		})
		if !named && !slices.Contains(voters, n.Name) {
			leftOut = append(leftOut, n.Name)
			continue
		}
		if err := failures[n.Name]; err != nil {
			return t, fmt.Errorf("get the status of %s: %w", n.Name, err)
		}
		if !slices.Contains(t.Regions, n.Region) {
			t.Regions, t.Nodes = append(t.Regions, n.Region), append(t.Nodes, max(perRegion[n.Region], 1))
		}
		in.include(n, all[n.Name])
	}
	for _, voter := range voters {
		if all[voter] == nil {
			return t, fmt.Errorf("the voter %s is down, and not in the cluster file; run `edgereel doctor`", voter)
		}
	}
	if len(in.startSeq) == 0 {
		return t, errors.New("no node in the cluster file replicates a shard")
	}
	if len(leftOut) > 0 {
		in.warn("these nodes do not vote, so they get no test players and no faults unless a step names them: %s", strings.Join(leftOut, ", "))
	}
	t.Shards = int(slices.Max(slices.Collect(maps.Keys(in.startSeq))))
	return t, nil
}

// include adds a node to the run.
func (in *existing) include(n client.Node, status *edgereelv1.StatusResponse) {
	in.Nodes, in.cluster = append(in.Nodes, n), status.GetCluster()
	in.advertised = append(in.advertised, reach.Of(n.Address, status)...)
	if !slices.Contains(in.builds, status.GetVersion()) {
		in.builds = append(in.builds, status.GetVersion())
	}
	for _, s := range status.GetShards() {
		if seq, known := in.startSeq[s.GetShard()]; !known || s.GetShardSeq() < seq {
			in.startSeq[s.GetShard()] = s.GetShardSeq()
		}
		in.homeOf[s.GetShard()] = s.GetHomeRegion()
		if !slices.Contains(in.run.homes, s.GetHomeRegion()) {
			in.run.homes = append(in.run.homes, s.GetHomeRegion())
		}
	}
}

// askAll adds each node to either all or failures.
func (in *existing) askAll(ctx context.Context, nodes []client.Node, all statuses, failures map[string]error) error {
	c, err := client.New(ctx, client.Config{Nodes: nodes, CA: in.Roots})
	if err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	responses, errs := make([]*edgereelv1.StatusResponse, len(nodes)), make([]error, len(nodes))
	err = allAtOnce(len(nodes), func(n int) error {
		responses[n], errs[n] = statusOf(ctx, c, nodes[n].Name, in.Token, firstStatusLimit)
		return ctx.Err()
	})
	for n, node := range nodes {
		if failures[node.Name] = errs[n]; errs[n] == nil {
			all[node.Name] = responses[n]
		}
	}
	return errors.Join(err, c.Close())
}

// unlistedVoters returns the members with the voter role that are not among the given nodes.
func (all statuses) unlistedVoters(listed []client.Node) (found []client.Node) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, m := range all[name].GetMembers() {
			known := slices.ContainsFunc(slices.Concat(listed, found), func(n client.Node) bool { return n.Name == m.GetNode() })
			if !known && m.GetState() == memberAlive && slices.Contains(m.GetRoles(), "voter") {
				found = append(found, client.Node{Name: m.GetNode(), Region: m.GetRegion(), Address: m.GetApiAddress()})
			}
		}
	}
	return found
}
