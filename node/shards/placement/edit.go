package placement

import (
	"cmp"
	"slices"
)

// Join lets a node open a replica of the group.
func (s *Shard) Join(node string) {
	if !s.Holds(node) {
		s.Joining = append(s.Joining, node)
	}
}

// Promote lists a node as a voter of the group.
func (s *Shard) Promote(node string) {
	if !s.Votes(node) {
		s.Remove(node)
		s.Voters = append(s.Voters, node)
	}
}

// Remove takes a node out of the group.
func (s *Shard) Remove(node string) {
	is := func(name string) bool { return name == node }
	s.Voters, s.Joining = slices.DeleteFunc(s.Voters, is), slices.DeleteFunc(s.Joining, is)
}

// AddHost adds a host, unless it is listed already.
func (p *Placement) AddHost(node, region string) {
	if i, found := slices.BinarySearchFunc(p.Hosts, node, func(h Host, node string) int { return cmp.Compare(h.Node, node) }); !found {
		p.Hosts = slices.Insert(p.Hosts, i, Host{Node: node, Region: region})
	}
}

// RemoveHost removes a host.
func (p *Placement) RemoveHost(node string) {
	p.Hosts = slices.DeleteFunc(p.Hosts, func(h Host) bool { return h.Node == node })
}

// Cancel marks a running plan as canceled. The current move is then completed or undone.
func (p *Plan) Cancel() {
	if p.Running() {
		p.Moves, p.Canceled = p.Moves[:p.Done+1], true
	}
}
