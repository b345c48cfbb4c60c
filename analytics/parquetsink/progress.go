package parquetsink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// keptGenerations leaves a slow reader of the progress time to fetch what it has listed.
const keptGenerations = 8

// progress says which dates a shard has finished. Each change creates an object with the next
// generation as its name, so that of two instances that change the same one, only one succeeds.
type progress struct {
	generation uint64

	// Cursor is a position up to which every event is stored, even if its file has been merged.
	Cursor string `json:"cursor"`
	// CompleteBefore is the first date that can get more events, and MergedBefore the first
	// one whose files may need merging.
	CompleteBefore string `json:"complete_before"`
	MergedBefore   string `json:"merged_before"`
	// PrunedThrough is the last date that can lack events which were pruned before they were copied.
	PrunedThrough string `json:"pruned_through,omitempty"`
	// Cluster and Shards describe the cluster for which CompleteBefore holds.
	Cluster string `json:"cluster"`
	Shards  int    `json:"shards"`
	// Merge has been decided, and must be finished before the shard's older files change again.
	Merge *merge `json:"merge,omitempty"`
}

func (p *progress) cursor() *edgereelv1.Cursor {
	c, _ := api.ParseCursor(p.Cursor) // nil covers nothing
	return c
}

// covers reports whether the history up to c includes a sequence of the history with these epochs.
func covers(c *edgereelv1.Cursor, seq uint64, epochs []*edgereelv1.EpochStart) bool {
	ours, theirs := api.EpochsUpTo(c.GetEpochs(), seq), api.EpochsUpTo(epochs, seq)
	return seq <= c.GetSeq() && len(ours) > 0 && len(theirs) > 0 && api.SameEpoch(ours[len(ours)-1], theirs[len(theirs)-1])
}

func progressDir(shard uint32) string { return fmt.Sprintf("cursors/progress/%d/", shard) }

func (s *Sink) list(ctx context.Context, prefix, after string) (objects []objectstore.Object, _ error) {
	for object, err := range s.store.List(ctx, prefix, after) {
		if err != nil {
			return nil, err
		}
		objects = append(objects, object)
	}
	return objects, nil
}

func (s *Sink) loadProgress(ctx context.Context, shard uint32) (p progress, _ error) {
	objects, err := s.list(ctx, progressDir(shard), "")
	if err != nil || len(objects) == 0 {
		return p, err
	}
	name := objects[len(objects)-1].Name
	text, err := objectstore.ReadAll(ctx, s.store, name)
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err == nil {
		p.generation, err = strconv.ParseUint(path.Base(name), 10, 64)
	}
	if err != nil {
		return p, fmt.Errorf("read %s: %w", name, err)
	}
	return p, nil
}

// saveProgress returns ErrCursorMoved unless p is the only change to the generation that it was
// loaded from. It may have been saved even then.
func (s *Sink) saveProgress(ctx context.Context, shard uint32, p *progress) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	p.generation++
	name := fmt.Sprintf("%s%016d", progressDir(shard), p.generation)
	if err := s.store.Create(ctx, name, text); errors.Is(err, objectstore.ErrExists) {
		return analytics.ErrCursorMoved
	} else if err != nil {
		return err
	}
	objects, err := s.list(ctx, progressDir(shard), "")
	if err != nil {
		return err
	}
	if len(objects) == 0 || objects[len(objects)-1].Name != name {
		return analytics.ErrCursorMoved // the name may have been free because it was so old
	}
	for _, old := range objects[:max(0, len(objects)-keptGenerations)] {
		if err := s.store.Delete(ctx, old.Name); err != nil {
			return err
		}
	}
	return nil
}

// updateProgress applies change until it has been saved, or reports that it has nothing to change.
func (s *Sink) updateProgress(ctx context.Context, shard uint32, change func(*progress) bool) (progress, error) {
	for {
		p, err := s.loadProgress(ctx, shard)
		if err == nil && change(&p) {
			err = s.saveProgress(ctx, shard, &p)
		}
		if !errors.Is(err, analytics.ErrCursorMoved) {
			return p, err
		}
	}
}
