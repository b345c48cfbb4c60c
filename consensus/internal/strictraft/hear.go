package strictraft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/wait"
)

// How a guard hears what the others remember. It goes with guard.go.

// Times of the guard.
const (
	// askTimeout is how long one round of questions waits for all answers; a
	// node that is down makes a start that much slower.
	askTimeout   = 750 * time.Millisecond
	firstAsk     = 50 * time.Millisecond
	longestAsk   = time.Second
	storeEvery   = time.Second
	waitingNoted = 10 * time.Second
)

// run hears the voters, opens the guard, and then keeps the marks: about once a
// second what is new is stored, and a leader, which alone hears everybody's
// acknowledgements, tells the others.
func (g *Guard) run() {
	began, noted := time.Now(), time.Now()
	for pause := firstAsk; !g.opened.Load(); {
		err := g.hear(true)
		switch {
		case err == nil:
			g.opened.Store(true)
			g.log.Info("a majority has been heard: this replica takes part", "took_ms", time.Since(began).Milliseconds())
			continue
		case g.final(err):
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
	tick := time.NewTicker(storeEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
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

// waitToAsk returns after a while, or soon after a voter that has not answered yet said
// hello, and gives the next while; 0 where the guard ends.
func (g *Guard) waitToAsk(pause time.Duration) (next time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	for {
		select {
		case <-g.ctx.Done():
			return 0
		case <-timer.C:
			return min(2*pause, longestAsk)
		case <-g.greeted:
			if !g.somebodyCame() {
				continue
			}
			if !wait.For(g.ctx, firstAsk) {
				return 0
			}
			return firstAsk
		}
	}
}

// somebodyCame says whether one of the greeters has not answered yet, and forgets them.
func (g *Guard) somebodyCame() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	came := slices.ContainsFunc(g.greeters, func(node string) bool { return !g.heard[node] })
	g.greeters = nil
	return came
}

// refusedError is a contradiction between this replica and what is remembered.
type refusedError struct{ err error }

func (e *refusedError) Error() string { return e.err.Error() }
func (e *refusedError) Unwrap() error { return e.err }

// final tells a contradiction that lasts from one that time resolves: a replica
// that joins under a name that was removed may meet voters which have not heard
// of the removal yet, and harms nobody while it waits.
func (g *Guard) final(err error) bool {
	var refused *refusedError
	if !errors.As(err, &refused) {
		return false
	}
	_, last := g.own()
	return !g.joins || last.index > 0
}

// hear says hello to those not heard yet, a leader to all, and judges what is
// known then; nil when this replica may take part. all asks each voter.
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
	g.takeAll(asked, g.askEach(asked))
	if err := g.judge(g.own()); err != nil {
		return err
	}
	heard := 0
	for _, v := range others {
		if g.heard[v] {
			heard++
		}
	}
	return g.enough(heard, len(others), votes)
}

// learners are the members that do not vote.
func (g *Guard) learners() (names []string) {
	for _, s := range g.raft.Load().GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter && string(s.ID) != g.node {
			names = append(names, string(s.ID))
		}
	}
	return names
}

// enough says whether a majority was heard. A group is founded by all of its
// voters: several that lost their disks at once look just as new, and without
// the others nobody would remember. Where a voter with a log remembers this
// very folder, the group has been founded with it.
func (g *Guard) enough(heard, others int, votes bool) error {
	_, last := g.own()
	self := 0
	if votes {
		self = 1
	}
	switch {
	case !g.joins && !g.founded && last.index <= founding && heard < others:
		return fmt.Errorf("a group is founded by all of its %d voters, %d answered: start the others", others+1, heard+1)
	case 2*(heard+self) <= others+self:
		return fmt.Errorf("%d of %d voters answered: start the others", heard+self, others+self)
	}
	return nil
}

// askEach says hello to all at once; nil stands for no answer.
func (g *Guard) askEach(nodes []string) []*Hello {
	ctx, cancel := context.WithTimeout(g.ctx, askTimeout)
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

// takeAll notes the answers of nodes; nil stands for none. What each remembers is known
// before any is judged: of two voters one may have lost its disk, and the other tells.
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

// take judges an answer. One of a voter of which more is remembered than it has does not
// count: that voter will be refused itself.
func (g *Guard) take(node string, answer *Hello) {
	g.mu.Lock()
	known := g.progress.Marks[node]
	g.mu.Unlock()
	if err := known.contradicts(answer.Life); err != nil {
		g.log.Warn("a voter is not the one it was: its answer does not count", "voter", node, "error", err)
		delete(g.heard, node)
		return
	}
	g.heard[node] = true
	delete(g.evidence, node)
	if m, ok := answer.Marks[g.node]; ok {
		g.evidence[node] = m
		g.founded = g.founded || answer.Founded && m.Folder == g.cfg.Life.Folder
	}
}

// judge compares this replica with what the voters said of it. Of several
// memberships under this name the last one counts.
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
				"where the node does not see to it itself, use `edgereel cluster decommission %s`", node, g.node, err, g.node)}
		}
		if err != nil {
			return &refusedError{fmt.Errorf("%s remembers more of node %s (start %d, term %d, log to %d of term %d) than this data folder holds "+
				"(start %d, term %d, log to %d of term %d): %w. It must not vote: remove it with `edgereel cluster decommission %s`, empty its data folder, "+
				"and bring it back as a new member with `edgereel cluster join`",
				node, g.node, m.Boot, m.Term, m.Index, m.LogTerm, g.cfg.Life.Boot, term, last.index, last.term, err, g.node)}
		}
	}
	return nil
}

// store writes what is new. A failure shows in the store itself, which takes no
// more writes then.
func (g *Guard) store() {
	g.mu.Lock()
	dirty := g.dirty
	g.dirty = false
	value, err := g.progress.encode()
	g.mu.Unlock()
	if !dirty {
		return
	}
	if err == nil {
		err = g.cfg.Store.SetMarks(map[string][]byte{g.cfg.Key: value})
	}
	if err != nil && g.ctx.Err() == nil {
		g.log.Warn("marks are not stored", "error", err)
	}
}
