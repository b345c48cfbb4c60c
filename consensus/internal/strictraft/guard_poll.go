package strictraft

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// This file contains the part of Guard that asks the other voters what they have seen
// of this replica, to detect whether it has lost state.

// Timeouts and intervals of the guard.
const (
	minAskTimeout = 750 * time.Millisecond
	firstAsk      = 50 * time.Millisecond
	longestAsk    = time.Second
	storeEvery    = time.Second
	waitingNoted  = 10 * time.Second
)

// run polls the voters until they confirm that this replica has lost no state. After
// that it persists the members' progress about once a second if it has changed. A
// leader also sends that progress to the other members, because only the leader sees
// all acknowledgements.
func (g *Guard) run() {
	began, noted := time.Now(), time.Now()
	for pause := firstAsk; !g.opened.Load(); {
		err := g.hear(true)
		if err == nil {
			err = g.raiseFloor(g.latestLog)
		}
		switch {
		case err == nil:
			if !g.cfg.Gate.pass(g.ctx, g) {
				return
			}
			g.opened.Store(true)
			g.log.Info("a majority has been heard: this replica takes part", "took_ms", time.Since(began).Milliseconds())
			continue
		case g.final(err):
			g.cfg.Gate.refuse()
			g.refuse(err)
			return
		case time.Since(noted) > waitingNoted:
			noted = time.Now()
			g.log.Warn("this replica waits to take part", "error", err)
		}
		if pause = g.waitToAsk(pause); pause == 0 {
			return
		}
	}
	tick := time.NewTimer(wait.UntilNext(storeEvery))
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			tick.Reset(wait.UntilNext(storeEvery))
			g.store()
			if err := g.hear(false); g.final(err) {
				g.opened.Store(false)
				g.refuse(err)
				return
			}
		case <-g.wake:
			g.store()
		case <-g.ctx.Done():
			g.store()
			return
		}
	}
}

// waitToAsk sleeps for the given backoff delay. It wakes early if a Hello arrives from
// a node that has not yet responded to a poll. It returns the next delay, or 0 if the
// guard is stopping.
func (g *Guard) waitToAsk(pause time.Duration) (next time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	for {
		select {
		case <-g.ctx.Done():
			return 0
		case <-timer.C:
			return min(2*pause, longestAsk)
		case <-g.siblingPassed:
			g.siblingPassed = nil
			return firstAsk
		case <-g.greeted:
			if !g.newPeerGreeted() {
				continue
			}
			if !wait.For(g.ctx, firstAsk) {
				return 0
			}
			return firstAsk
		}
	}
}

// newPeerGreeted reports whether a Hello has arrived from a node that has not yet
// responded to this replica's polls. It clears g.greeters.
func (g *Guard) newPeerGreeted() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	came := slices.ContainsFunc(g.greeters, func(node string) bool { return !g.heard[node] })
	g.greeters = nil
	return came
}

// refusedError means that a peer has seen state from this replica that the replica no
// longer has.
type refusedError struct{ err error }

func (e *refusedError) Error() string { return e.err.Error() }
func (e *refusedError) Unwrap() error { return e.err }

// final reports whether err excludes this replica permanently.
//
// An empty replica that is joining is never excluded. It may be reusing the name of a
// removed member, and voters that have not yet seen the removal still report that
// member's progress. The replica keeps waiting for them, which is safe because it does
// not participate meanwhile.
func (g *Guard) final(err error) bool {
	var refused *refusedError
	if !errors.As(err, &refused) {
		return false
	}
	_, last := g.own()
	return !g.joins || last.index > 0
}

// hear polls the voters and returns nil if this replica may participate. It skips
// voters that have already responded, unless all is true or this replica is the
// leader.
func (g *Guard) hear(all bool) error {
	others, votes := g.others()
	leads := g.raft.Load().State() == raft.Leader
	var asked []string
	for _, v := range others {
		if all || leads || !g.heard[v] {
			asked = append(asked, v)
		}
	}
	if leads {
		asked = append(asked, g.learners()...)
	}
	g.mu.Lock()
	known := maps.Clone(g.progress.Marks)
	g.mu.Unlock()
	answers := g.askEach(asked)
	g.takeAll(asked, answers)
	if !g.opened.Load() {
		g.discountRolledBack(asked, answers, known)
	}
	if err := g.judge(g.own()); err != nil {
		return err
	}
	if g.raft.Load().LastIndex() == 0 {
		// The floor must come from the current voters, and a response may have named newer ones.
		others, votes = g.others()
	}
	heard := 0
	for _, v := range others {
		if g.heard[v] {
			heard++
		}
	}
	return g.enough(heard, len(others), votes)
}

// learners returns the members that do not vote.
func (g *Guard) learners() (names []string) {
	for _, s := range g.raft.Load().GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter && string(s.ID) != g.node {
			names = append(names, string(s.ID))
		}
	}
	return names
}

// enough returns an error unless a majority of the voters has responded.
//
// If the group looks new, all voters must respond. A majority that lost its disks
// together would also look like a new group, and only the remaining voters could
// reveal the loss. The group is known not to be new if a voter that has log entries
// recognizes this replica's data directory.
func (g *Guard) enough(heard, others int, votes bool) error {
	_, last := g.own()
	self := 0
	if votes {
		self = 1
	}
	switch {
	case !g.joins && !g.founded && last.index <= founding && heard < others:
		return fmt.Errorf("a new group needs all of its %d voters, but only %d responded: start the others", others+1, heard+1)
	case 2*(heard+self) <= others+self:
		return fmt.Errorf("%d of %d voters answered: start the others", heard+self, others+self)
	}
	return nil
}

// askTimeout limits one round of polling, so a node that is down delays startup by this much.
// Half a heartbeat timeout is two round trips (PROTOCOL 21).
func (g *Guard) askTimeout() time.Duration {
	r := g.raft.Load()
	if r == nil {
		return minAskTimeout
	}
	return min(max(r.ReloadableConfig().HeartbeatTimeout/2, minAskTimeout), 2*minAskTimeout)
}

// askEach sends a Hello to all nodes concurrently. The result is nil for each node
// that did not respond.
func (g *Guard) askEach(nodes []string) []*Hello {
	ctx, cancel := context.WithTimeout(g.ctx, g.askTimeout())
	defer cancel()
	g.mu.Lock()
	hello := g.helloLocked()
	g.mu.Unlock()
	answers := make([]*Hello, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			answer, err := g.cfg.Ask(ctx, node, hello)
			if err == nil {
				answers[i] = &answer
			}
		})
	}
	asking.Wait()
	return answers
}

// takeAll records the non-nil responses. It merges the progress reported in all of
// them before it validates any, because one voter's report may reveal that another
// voter has lost its disk.
func (g *Guard) takeAll(nodes []string, answers []*Hello) {
	g.mu.Lock()
	for _, answer := range answers {
		if answer != nil {
			g.learnLocked(*answer)
		}
	}
	g.mu.Unlock()
	for i, answer := range answers {
		if answer != nil {
			g.take(nodes[i], answer)
		}
	}
}

// take records one voter's response. It ignores the response if that voter's data
// directory has been replaced, because the voter will itself be
// excluded.
func (g *Guard) take(node string, answer *Hello) {
	g.mu.Lock()
	known := g.progress.Marks[node]
	g.mu.Unlock()
	if err := known.contradicts(answer.Life); err != nil {
		g.log.Warn("ignoring a voter whose data directory was replaced", "voter", node, "error", err)
		delete(g.heard, node)
		return
	}
	g.heard[node] = true
	last := logPosition{answer.LastTerm, answer.LastIndex}
	if g.latestLog.before(last) {
		g.latestLog = last
	}
	delete(g.evidence, node)
	if m, ok := answer.Marks[g.node]; ok && !g.predatesFloor(last, m) {
		g.evidence[node] = m
		g.founded = g.founded || answer.Founded && m.Folder == g.cfg.Life.Folder
	}
}

// discountRolledBack does not count a voter toward the majority if its log ends before what it
// had acknowledged, because it may have forgotten this replica's progress too. known must predate
// the poll, because a later record can be ahead of a healthy voter's response.
func (g *Guard) discountRolledBack(nodes []string, answers []*Hello, known map[string]Mark) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, answer := range answers {
		m := known[nodes[i]]
		if answer == nil || answer.LastIndex == 0 || m.Since != g.progress.Marks[nodes[i]].Since {
			continue // it has reported no position, or has joined again since
		}
		if (logPosition{answer.LastTerm, answer.LastIndex}).before(logPosition{m.LogTerm, m.Index}) {
			g.log.Warn("ignoring a voter whose log ends before what it acknowledged", "voter", nodes[i])
			delete(g.heard, nodes[i])
		}
	}
}

// judge returns an error if a voter has seen state from this replica that the replica
// no longer has. If this node's name was removed from the group and added again,
// records from before it was added again are ignored.
func (g *Guard) judge(term uint64, last logPosition) error {
	g.mu.Lock()
	since := g.progress.Marks[g.node].Since
	g.mu.Unlock()
	for _, m := range g.evidence {
		since = max(since, m.Since)
	}
	for node, m := range g.evidence {
		if m.Since < since {
			continue
		}
		err := m.exceeds(g.cfg.Life, term, last)
		if err != nil && g.joins && last.index == 0 {
			return &refusedError{fmt.Errorf("%s still remembers the replica that node %s had before: %w. It waits until that one has left the group; "+
				"if that does not happen automatically, run `edgereel cluster decommission %s`", node, g.node, err, g.node)}
		}
		if err != nil {
			return &refusedError{fmt.Errorf("%s remembers more of node %s (term %d, log to %d of term %d) than this data directory holds "+
				"(term %d, log to %d of term %d): %w. It must not vote. If the wrong volume is mounted, or the node has also run on another host, "+
				"start it only on its newest data directory. If that is lost and the other voters have a quorum, remove it with `edgereel cluster decommission %s`, "+
				"move this directory aside, and bring it back as a new member with `edgereel cluster join`",
				node, g.node, m.Term, m.Index, m.LogTerm, term, last.index, last.term, err, g.node)}
		}
	}
	return nil
}

// store persists the members' progress if it has changed. A failure is logged and not
// retried, because the store rejects all writes after a failed one.
func (g *Guard) store() {
	if err := g.persist(); err != nil && g.ctx.Err() == nil {
		g.log.Warn("failed to store the voters' progress", "error", err)
	}
}

func (g *Guard) persist() error {
	g.persisting <- struct{}{}
	defer func() { <-g.persisting }()
	g.mu.Lock()
	if !g.dirty {
		g.mu.Unlock()
		return nil
	}
	g.dirty = false
	value, err := g.progress.encode()
	g.mu.Unlock()
	if err != nil {
		return err
	}
	return g.cfg.Store.SetMarks(map[string][]byte{g.cfg.Key: value}) //nolint:wrapcheck // the store's own error
}
