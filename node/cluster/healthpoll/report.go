package healthpoll

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/shards/health"
)

// maxPendingWrite is how long a write may wait for a healthy disk.
const maxPendingWrite = 2 * time.Second

// slowDisk is the trouble of every replica on a disk that exceeds maxPendingWrite.
var slowDisk = fmt.Sprintf("a write has waited more than %s for the disk", maxPendingWrite)

// notInitialized is the trouble of a replica that has applied nothing.
const notInitialized = "the shard is not initialized yet"

// report is what a node says about itself.
type report struct {
	// Replicas has the registry as group 0.
	Replicas map[uint32]health.Replica `json:"replicas"`
	// Reached lists the voters that responded to the node's last poll.
	Reached  []string `json:"reached"`
	Draining bool     `json:"draining,omitempty"`
	NowMS    int64    `json:"now_ms"`
	// DeadLinks lists the voters that only others reach. LinkedMS is how long it has been empty, but
	// at least 1.
	DeadLinks []string `json:"dead_links,omitempty"`
	LinkedMS  int64    `json:"linked_ms,omitempty"`
}

// state is the state of a local replica at one moment.
type state struct {
	health.Replica

	commitIndex uint64
}

// hasOwnFault is false for a stall, which may be the network's fault.
func (st state) hasOwnFault() bool {
	return st.Trouble != "" && !strings.HasPrefix(st.Trouble, health.Stalled)
}

type sample map[uint32]state

// Serve handles Method.
func (s *Service) Serve() ([]byte, error) { return json.Marshal(s.report(s.lastPoll(), s.sample())) }

func (s *Service) report(p *poll, now sample) report {
	self, _ := s.Roster.Gossip.Member(s.Roster.Config.Node)
	r := report{Replicas: map[uint32]health.Replica{}, Draining: self.Draining, NowMS: s.Now().UnixMilli(), DeadLinks: p.links.dead, LinkedMS: 1}
	if len(r.DeadLinks) == 0 && !p.links.linkedAt.IsZero() {
		r.LinkedMS = max(time.Since(p.links.linkedAt).Milliseconds(), 1)
	}
	for group, st := range now {
		st.DueIndex = p.own[0][group].commitIndex
		st.Leader = cmp.Or(st.Leader, p.own[len(p.own)-1][group].Leader) // a leadership transfer is no fault
		// A disk whose writes are all slow would otherwise look healthy at the start of each one.
		if !st.hasOwnFault() && slices.ContainsFunc(p.own, func(earlier sample) bool { return earlier[group].Trouble == slowDisk }) {
			st.Trouble = slowDisk
		}
		r.Replicas[group] = st.Replica
	}
	for name, other := range p.peers {
		if other.responded {
			r.Reached = append(r.Reached, name)
		}
	}
	return r
}

func (s *Service) sample() sample {
	all := sample{0: s.state(0)}
	for _, r := range s.Roster.Replicas.All() {
		all[r.Shard] = s.state(r.Shard)
	}
	return all
}

func (s *Service) state(group uint32) (st state) {
	switch r := s.Roster.Replicas.Get(group); {
	case group == 0 && s.Roster.RegistryLog != nil:
		raft := s.Roster.RegistryLog.Status()
		st.Leader, st.AppliedIndex, st.commitIndex = raft.Leader, raft.AppliedIndex, raft.CommitIndex
	case r != nil:
		raft := r.Group.Status()
		st.Leader, st.AppliedIndex, st.commitIndex = raft.Leader, raft.AppliedIndex, raft.CommitIndex
		st.LastIndex, st.Trouble = raft.LastIndex, s.Roster.Trouble(group)
		if raft.Leader != "" && raft.Head.Epoch == 0 {
			st.Trouble = cmp.Or(st.Trouble, notInitialized)
		}
	}
	if pending, _ := s.DiskLag(); pending > maxPendingWrite && !st.hasOwnFault() {
		st.Trouble = slowDisk
	}
	return st
}
