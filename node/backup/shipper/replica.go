package shipper

import (
	"context"
	"errors"
	"sync"
)

var errWithdrawn = errors.New("the replica has been closed")

// replica lends a Source to the shipper until withdrawn is done.
type replica struct {
	source    Source
	withdrawn context.Context

	mu    sync.Mutex // orders the last addition to users before the wait for them
	users sync.WaitGroup
}

// use calls f, unless the replica is withdrawn. A withdrawal cancels f's context.
func (r *replica) use(ctx context.Context, f func(context.Context, Source) error) error {
	if !r.enter() {
		return errWithdrawn
	}
	defer r.users.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.withdrawn, cancel)()
	return f(ctx, r.source)
}

func (r *replica) enter() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.withdrawn.Err() != nil {
		return false
	}
	r.users.Add(1)
	return true
}

// Offer lets Run upload from a local replica until ctx is done. When it returns, the
// source is no longer in use.
func (s *Shipper) Offer(ctx context.Context, group uint32, source Source) {
	if s.cfg.AwaitTime(ctx) != nil {
		return
	}
	r, g := &replica{source: source, withdrawn: ctx}, s.group(group)
	g.offered.Store(r)
	s.asked.Store(true) // another node may have taken over during the wait
	<-ctx.Done()
	r.mu.Lock()
	g.offered.CompareAndSwap(r, nil)
	r.mu.Unlock()
	r.users.Wait()
}
