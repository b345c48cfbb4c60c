// Package healthpoll exchanges health reports between voters. Every voter polls the others, so a
// new leader can judge them at once, and a leader learns whether its followers reach each other.
package healthpoll

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
)

// Method is the mesh call that returns a node's report as JSON.
const Method = "health"

// These times are multiples of Service.Interval.
const (
	callIntervals = 2
	// dueIntervals is how long a replica may take to apply a committed entry.
	dueIntervals = 3
	// validIntervals is how long the result of a poll counts.
	validIntervals = 3 * callIntervals
	// handoverIntervals is how long a replica stays ready while its leader is behind a dead link.
	handoverIntervals = 15
)

// Service polls the other voters and judges them. It is safe for concurrent use.
type Service struct {
	Roster *members.Roster
	Mesh   meshcall.Mesh
	// DiskLag returns the age of the oldest pending write first.
	DiskLag func() (oldest, p99 time.Duration)
	// Snapshot describes the snapshot that this node is sending to another. Its size is 0 if there is none.
	Snapshot func(group uint32, node string) (sizeBytes, remainingBytes uint64)
	// RTT returns false if this node has no open connection to another.
	RTT      func(node string) (time.Duration, bool)
	Interval time.Duration
	Now      func() time.Time

	last atomic.Pointer[poll]
}

// poll is the result of calling every other voter once. It is immutable.
type poll struct {
	began time.Time
	// own holds the state of this node's replicas before the recent polls, oldest first.
	own   []sample
	peers map[string]peer
	lags  map[replicaID]lagHistory
	links linkState
	// readyAt is when each of this node's replicas was last healthy.
	readyAt map[uint32]time.Time
}

// peer is what is known about another voter.
type peer struct {
	// report is the last one that arrived, perhaps in an earlier poll.
	report
	// responded is true if it arrived in this poll, and known if one has ever arrived.
	responded, known bool
	// clockOffset is the least by which the voter's clock differs from this node's.
	clockOffset time.Duration
}

func (s *Service) lastPoll() *poll {
	if p := s.last.Load(); p != nil {
		return p
	}
	return &poll{own: []sample{nil}}
}

// Run polls until ctx is done.
func (s *Service) Run(ctx context.Context) {
	tick := time.NewTicker(s.Interval)
	defer tick.Stop()
	for {
		s.last.Store(s.poll(ctx, s.lastPoll()))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (s *Service) poll(ctx context.Context, before *poll) *poll {
	kept := before.own[max(len(before.own)-dueIntervals, 0):]
	p := &poll{began: time.Now(), own: append(slices.Clone(kept), s.sample()), peers: map[string]peer{}}
	ctx, cancel := context.WithTimeout(ctx, callIntervals*s.Interval)
	defer cancel()
	names := s.otherVoters(before)
	results := make([]peer, len(names))
	var calls sync.WaitGroup
	for i, name := range names {
		calls.Go(func() {
			var err error
			if results[i], err = s.ask(ctx, name); err != nil {
				results[i] = peer{report: before.peers[name].report, known: before.peers[name].known}
			}
		})
	}
	calls.Wait()
	for i, name := range names {
		p.peers[name] = results[i]
	}
	p.lags, p.links, p.readyAt = s.trackLags(before, p), s.trackLinks(before.links, p), s.trackReadiness(before, p)
	s.logLinks(before.links, p.links)
	return p
}

// otherVoters returns the nodes to poll. They include the running voters that share no group with
// this node, because those also forward calls to it.
func (s *Service) otherVoters(before *poll) []string {
	names := s.Roster.RaftVoters()
	if len(names) == 0 {
		return nil
	}
	for _, m := range members.TrustedMembers(s.Roster.Gossip, s.Roster.Trusts) {
		runs := m.State == membership.StateAlive || before.othersReach(m.Node)
		if runs && slices.Contains(m.Roles, string(config.RoleVoter)) && !slices.Contains(names, m.Node) {
			names = append(names, m.Node)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == s.Roster.Config.Node })
}

func (s *Service) ask(ctx context.Context, name string) (p peer, err error) {
	sent := s.Now()
	body, err := s.Mesh.Call(ctx, name, Method, nil)
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(body, &p.report); err != nil {
		return p, fmt.Errorf("read a health report: %w", err)
	}
	theirs := time.UnixMilli(p.NowMS)
	p.responded, p.known, p.clockOffset = true, true, max(sent.Sub(theirs), theirs.Sub(s.Now()))
	return p, nil
}
