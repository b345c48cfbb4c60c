package backup

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"
)

// Heads has the last head that one node wrote for each group.
type Heads map[uint32]Head

// Supersedes reports whether h replaces another node's head of the same group. It ignores
// times, because the nodes' clocks may differ.
func (h Head) Supersedes(other Head) bool {
	return cmp.Or(cmp.Compare(h.Serial, other.Serial), cmp.Compare(other.Rank, h.Rank), cmp.Compare(other.Node, h.Node)) > 0
}

// HeadName returns the name of a group's own head, which version 2 replaces with a marker.
func (s Series) HeadName(group uint32) string { return s.groupPrefix(group) + "head.json" }

// HeadsName returns the name of a node's heads.
func (s Series) HeadsName(node string) string { return s.headsDirectory() + node + manifestSuffix }

func (s Series) headsDirectory() string { return s.prefix() + "heads/" }

// Head returns a group's newest head, or ErrMissingManifest.
func (s Series) Head(ctx context.Context, group uint32) (Head, error) {
	return s.headReader(ctx)(group)
}

// headReader reads the nodes' heads once, and returns a function like Head.
func (s Series) headReader(ctx context.Context) func(group uint32) (Head, error) {
	newest, sharedErr := s.newestHeads(ctx)
	return func(group uint32) (Head, error) {
		if h, found := newest[group]; found || sharedErr != nil {
			return h, sharedErr
		}
		h, marked, err := s.OwnHead(ctx, group)
		if !marked {
			return h, err
		}
		// A running cluster may have moved the head since the first read.
		again, err := s.newestHeads(ctx)
		if h, found := again[group]; found || err != nil {
			return h, err
		}
		return Head{}, ErrMissingManifest.errorf("%s has no head of %s", s.headsDirectory(), path.Base(s.groupPrefix(group)))
	}
}

func (s Series) newestHeads(ctx context.Context) (Heads, error) {
	return s.mergeHeads(ctx, func(err error) error { return err })
}

// mergeHeads skips a node's file if filter returns nil for its error.
func (s Series) mergeHeads(ctx context.Context, filter func(error) error) (Heads, error) {
	nodes, err := s.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	newest := Heads{}
	for heads, err := range inParallel(ctx, nodes, s.HeadsOf) {
		if filter(err) != nil {
			return nil, err
		}
		for group, h := range heads {
			if h.Supersedes(newest[group]) {
				newest[group] = h
			}
		}
	}
	return newest, nil
}

// Nodes returns the nodes that have stored their heads.
func (s Series) Nodes(ctx context.Context) (nodes []string, err error) {
	for o, err := range s.Store.List(ctx, s.headsDirectory(), "") {
		if err != nil {
			return nil, err
		}
		if node, ok := strings.CutSuffix(strings.TrimPrefix(o.Name, s.headsDirectory()), manifestSuffix); ok {
			nodes = append(nodes, node)
		}
	}
	return nodes, nil
}

// HeadsOf returns a node's heads, or nil if the node has never written to the series.
func (s Series) HeadsOf(ctx context.Context, node string) (Heads, error) {
	heads := Heads{}
	if err := getSigned(ctx, s.Store, s.Signer(), s.HeadsName(node), &heads); errors.Is(err, ErrMissingManifest) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, h := range heads {
		s.nameSnapshot(h)
	}
	return heads, nil
}

// OwnHead returns a group's head of version 1, or reports that a marker has replaced it.
func (s Series) OwnHead(ctx context.Context, group uint32) (h Head, marked bool, err error) {
	var stored *Head
	if err := getSigned(ctx, s.Store, s.Signer(), s.HeadName(group), &stored); err != nil || stored == nil {
		return Head{}, err == nil, err
	}
	s.nameSnapshot(*stored)
	return *stored, false, nil
}

func (s Series) nameSnapshot(h Head) {
	if h.Snapshot != nil {
		h.Snapshot.Name = s.NameOf(*h.Snapshot)
	}
}

// PutHeads replaces this node's heads.
func (w *Writer) PutHeads(ctx context.Context, heads Heads) error {
	return w.putShared(ctx, w.HeadsName(w.cfg.Node), heads, nil)
}

// EnsureMarker makes readers of version 1 reject a group. It must precede the group's first
// batch, which they would overlook.
func (w *Writer) EnsureMarker(ctx context.Context, group uint32) error {
	if _, marked, err := w.OwnHead(ctx, group); marked || err != nil && !IsDamage(err) {
		return err
	}
	return w.putShared(ctx, w.HeadName(group), nil, nil)
}
