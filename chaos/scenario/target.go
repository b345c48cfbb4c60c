package scenario

import "fmt"

// maxVoters is the maximum number of voters per shard in a spawned cluster (2+2+1 in
// three regions).
const maxVoters = 5

// NodeName returns the name of a node in a spawned cluster. Numbers start at 1.
func NodeName(region string, number int) string { return fmt.Sprintf("%s-%d", region, number) }

// Members returns the nodes of the cluster that the runner would start for t.
func (t Target) Members() []Member {
	var members []Member
	for i, region := range t.Regions[:min(len(t.Regions), len(t.Nodes))] {
		for n := range t.Nodes[i] {
			members = append(members, Member{Node: NodeName(region, n+1), Region: region, Area: t.AreaOf(region)})
		}
	}
	return members
}

// Spares returns the nodes that the fault "grow" adds, one per region.
func (t Target) Spares() []Member {
	var spares []Member
	for i, region := range t.Regions[:min(len(t.Regions), len(t.Nodes))] {
		spares = append(spares, Member{Node: NodeName(region, t.Nodes[i]+1), Region: region})
	}
	return spares
}

// ShardVoters returns the voters of a shard. Shards are numbered from 1.
func (t Target) ShardVoters(shard int) []string {
	var voters []string
	if len(t.Areas) > 0 {
		for _, region := range t.Areas[t.AreaOf(t.Regions[(shard-1)%len(t.Regions)])] {
			voters = append(voters, NodeName(region, 1))
		}
		return voters
	}
	if !t.Spread {
		return t.Voters()
	}
	for i, region := range t.Regions {
		voters = append(voters, NodeName(region, (shard-1)%t.Nodes[i]+1))
	}
	return voters[:len(voters)-1+len(voters)%2]
}

// Voters returns an odd number of voters, picked from the regions round-robin.
func (t Target) Voters() []string {
	var voters []string
	for turn := 0; len(voters) < min(len(t.Members()), maxVoters); turn++ {
		for i, region := range t.Regions {
			if turn < t.Nodes[i] && len(voters) < maxVoters {
				voters = append(voters, NodeName(region, turn+1))
			}
		}
	}
	if len(voters) > 0 && len(voters)%2 == 0 {
		voters = voters[:len(voters)-1]
	}
	return voters
}
