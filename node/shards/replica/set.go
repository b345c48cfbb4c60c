package replica

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// Set holds a node's open replicas, which change as shards move. It is safe for concurrent
// use, and a nil *Set is empty. A replica may be closed while a caller still has it. Its
// methods then return errors or its last state.
type Set struct {
	mu sync.Mutex
	// open is sorted by shard. A change replaces the slice and closes changed.
	open    []*Replica
	changed chan struct{}
}

// NewSet returns a set of the given replicas.
func NewSet(replicas ...*Replica) *Set {
	s := &Set{changed: make(chan struct{})}
	for _, r := range replicas {
		s.Add(r)
	}
	return s
}

// All returns the replicas in order of shard. Callers must not modify the slice.
func (s *Set) All() []*Replica {
	open, _ := s.Changed()
	return open
}

// Changed is like All, and also returns a channel that is closed with the next change.
func (s *Set) Changed() ([]*Replica, <-chan struct{}) {
	if s == nil {
		return nil, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open, s.changed
}

// Get returns the replica of a shard, or nil if the node has none.
func (s *Set) Get(shard uint32) *Replica {
	open := s.All()
	if i, found := slices.BinarySearchFunc(open, shard, compareShard); found {
		return open[i]
	}
	return nil
}

func compareShard(r *Replica, shard uint32) int { return cmp.Compare(r.Shard, shard) }

// Add adds a replica.
func (s *Set) Add(r *Replica) { s.replace(r.Shard, r) }

// Remove removes a shard's replica without closing it.
func (s *Set) Remove(shard uint32) { s.replace(shard) }

func (s *Set) replace(shard uint32, with ...*Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from, found := slices.BinarySearchFunc(s.open, shard, compareShard)
	to := from
	if found {
		to++
	}
	close(s.changed)
	s.open, s.changed = slices.Concat(s.open[:from], with, s.open[to:]), make(chan struct{})
}

// Each runs a task for every present and future replica, as [Replica.Go] does. It returns
// when ctx is done and all the tasks have returned.
func (s *Set) Each(ctx context.Context, task func(context.Context, *Replica)) {
	var running sync.WaitGroup
	defer running.Wait()
	var started []*Replica
	for {
		open, changed := s.Changed()
		for _, r := range open {
			if slices.Contains(started, r) {
				continue
			}
			running.Add(1)
			if !r.Go(ctx, func(ctx context.Context) { defer running.Done(); task(ctx, r) }) {
				running.Done()
			}
		}
		started = open
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// Route splits a mesh call that starts with a four-byte shard ID. It returns the shard's
// replica and the rest of the body.
func (s *Set) Route(body []byte) (r *Replica, request []byte, err error) {
	if len(body) < 4 {
		return nil, nil, errors.New("the request is truncated")
	}
	shard := binary.BigEndian.Uint32(body)
	if r = s.Get(shard); r == nil {
		return nil, nil, fmt.Errorf("no replica of shard %d", shard)
	}
	return r, body[4:], nil
}
