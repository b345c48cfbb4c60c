package fence

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
)

// This file finds out whether each group's history includes the end of its backup.

// MethodEnd is the mesh call that asks a group's leader about the end of a backup.
const MethodEnd = "backup-end"

const (
	askTimeout = 3 * time.Second
	askEvery   = 50 * time.Millisecond
)

// doubt is the state of an end that the cluster is not known to include. It only rises, until
// the end is dropped.
type doubt int

const (
	// suspected ends were found while the node was serving, and stop nothing.
	suspected doubt = iota + 1
	// awaited ends were read at the start, and writes wait for their verdicts.
	awaited
	// missing ends prove that the cluster is behind.
	missing
)

type endRequest struct {
	End backup.End `json:"end"`
	// Spread makes the receiver ask the leader itself. It does not take the sender's word, so that
	// one voter with a wrong disk cannot stop the others.
	Spread bool `json:"spread,omitzero"`
}

// readEnds reads the target until it succeeds, and calls tried after each attempt.
func (f *Fence) readEnds(ctx context.Context, tried func()) {
	for pause := f.cfg.Interval / 32; ; pause = min(2*pause, f.cfg.Interval/8) {
		attempt, cancel := context.WithTimeout(ctx, targetTimeout)
		ends, err := f.cfg.Ends(attempt)
		cancel()
		level := awaited
		if slices.ContainsFunc(ends, f.isServed) {
			level = suspected
		}
		for _, end := range ends {
			f.raise(end, level)
		}
		if err == nil && !slices.ContainsFunc(ends, isOfShard) {
			f.limitHold()
		}
		f.update(func(s *State) { s.unread = err })
		if tried(); err == nil || !wait.For(ctx, pause) {
			return
		}
	}
}

func isOfShard(end backup.End) bool { return end.Group != backup.Registry }

func (f *Fence) isServed(end backup.End) bool {
	r := f.cfg.Replica(end.Group)
	return isOfShard(end) && r != nil && r.Leader() != ""
}

// Suspect has the group's leader judge an end that the local replica does not continue. It waits
// briefly for the verdict, and returns an error if this node's area is behind.
func (f *Fence) Suspect(ctx context.Context, end backup.End) error {
	if f.State().doubtOf(end.Group) == 0 {
		f.raise(end, suspected)
		f.await(ctx, func(s State) bool { return f.stopsNode(s) || s.doubts[end] != suspected })
	}
	if s := f.State(); f.stopsNode(s) {
		return f.uploadErr(s)
	}
	return nil
}

// raise records a doubt, and starts to resolve it if it is new.
func (f *Fence) raise(end backup.End, level doubt) {
	f.changeDoubt(end, func(old doubt) doubt { return max(old, level) })
	select {
	case f.raised <- struct{}{}:
	default:
	}
}

// changeDoubt drops the end if change returns 0.
func (f *Fence) changeDoubt(end backup.End, change func(doubt) doubt) {
	f.update(func(s *State) {
		s.doubts = maps.Clone(s.doubts)
		if s.doubts[end] = change(s.doubts[end]); s.doubts[end] == 0 {
			delete(s.doubts, end)
		}
		s.Behind = describe(s.missing())
	})
}

// resolveDoubts gives each end its own goroutine, because a group may have no leader for long.
func (f *Fence) resolveDoubts(ctx context.Context) {
	running, finished := map[backup.End]bool{}, make(chan backup.End)
	for ctx.Err() == nil {
		for end := range f.State().doubts {
			if !running[end] {
				running[end] = true
				go func() {
					f.resolve(ctx, end)
					finished <- end
				}()
			}
		}
		select {
		case end := <-finished:
			delete(running, end)
		case <-f.raised:
		case <-ctx.Done():
		}
	}
	for range running {
		<-finished
	}
}

// resolve keeps asking about a missing end too, because the right disks may return.
func (f *Fence) resolve(ctx context.Context, end backup.End) {
	for attempt := 0; ; attempt++ {
		v, pause := f.ask(ctx, end, attempt), askEvery
		if v != undecided {
			f.changeDoubt(end, func(old doubt) doubt {
				if v == lacks || v == passed && old == missing {
					return missing
				}
				return 0
			})
			if isOfShard(end) {
				f.limitHold()
			}
		}
		switch level := f.State().doubts[end]; {
		case level == 0:
			return
		case level == missing && v != undecided:
			f.spread(ctx, end)
			pause = f.cfg.Interval
		case f.cfg.Replica(end.Group) == nil:
			pause = min(time.Duration(attempt+1)*askEvery, peerInterval)
		}
		if !wait.For(ctx, pause) {
			return
		}
	}
}

// ask consults the local replica, and then the group's leader.
func (f *Fence) ask(ctx context.Context, end backup.End, attempt int) verdict {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var leader string
	if r := f.cfg.Replica(end.Group); r != nil {
		if v := judge(ctx, r, end); v != undecided || r.Leads() {
			return v
		}
		leader = r.Leader()
	} else if leader = f.cfg.LeaderOf(end.Group); leader == "" || attempt%2 == 1 { // the hint may be outdated
		if peers := slices.Sorted(slices.Values(f.cfg.Peers())); len(peers) > 0 {
			leader = peers[attempt/2%len(peers)]
		}
	}
	if leader == "" {
		return undecided
	}
	response, err := f.call(ctx, leader, endRequest{End: end})
	if v := verdict(response); err == nil && (v == includes || v == lacks || v == passed) {
		return v
	}
	return undecided
}

// spread reaches the voters that cannot read the target.
func (f *Fence) spread(ctx context.Context, end backup.End) {
	ctx, cancel := context.WithTimeout(ctx, peerInterval)
	defer cancel()
	var calls sync.WaitGroup
	for _, peer := range f.cfg.Peers() {
		calls.Go(func() { _, _ = f.call(ctx, peer, endRequest{End: end, Spread: true}) }) // it is repeated
	}
	calls.Wait()
}

func (f *Fence) call(ctx context.Context, node string, req endRequest) ([]byte, error) {
	body, _ := json.Marshal(req) // these types always encode
	return f.cfg.Mesh.Call(ctx, node, MethodEnd, body)
}

// ServeEnd handles MethodEnd. The caller must be a voter.
func (f *Fence) ServeEnd(ctx context.Context, body []byte) ([]byte, error) {
	var req endRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("decode the end of a backup: %w", err)
	}
	if f == nil {
		return nil, nil
	}
	if req.Spread {
		f.raise(req.End, suspected)
		return nil, nil
	}
	r := f.cfg.Replica(req.End.Group)
	if r == nil || !r.Leads() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	v := judge(ctx, r, req.End)
	if v == lacks || v == passed && f.State().doubts[req.End] == missing {
		f.raise(req.End, missing)
		v = lacks
	}
	return []byte(v), nil
}
