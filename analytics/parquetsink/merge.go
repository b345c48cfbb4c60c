package parquetsink

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Limits on the inputs of one merge, which is built in memory. A file of half the size is left alone.
const (
	mergeBytes = 64 << 20
	mergeFiles = 1000
)

// merge replaces some files of one shard, epoch and date with one that has been staged outside
// eventsDir. The inputs are deleted before the output appears under a new name, so no reader
// can get a row twice. The date has no marker while rows are missing.
type merge struct {
	Date   string   `json:"date"`
	Inputs []string `json:"inputs"`
	Staged string   `json:"staged"`
	Output string   `json:"output"`
}

func stagingDir(shard uint32) string { return fmt.Sprintf("cursors/staged/%d/", shard) }

// planMerge stages the next merge if there is one, and saves it in p together with the dates
// that need none. Any change to the files since p was loaded makes that fail.
func (s *Sink) planMerge(ctx context.Context, shard uint32, p *progress) error {
	dates, err := s.dates(ctx)
	if err != nil {
		return err
	}
	from := p.MergedBefore
	p.MergedBefore = p.CompleteBefore
	for _, date := range dates {
		if date < from || date >= p.CompleteBefore {
			continue
		}
		objects, err := s.list(ctx, fmt.Sprintf("%s%d-", dateDir(date), shard), "")
		if err != nil {
			return err
		}
		if inputs := firstGroup(objects); len(inputs) > 1 {
			p.MergedBefore = date
			p.Merge = &merge{Date: date, Inputs: inputs, Staged: fmt.Sprintf("%s%016d-%s", stagingDir(shard), p.generation, rand.Text())}
			if err := s.stage(ctx, p.Merge); err != nil {
				return err
			}
			break
		}
	}
	if err := s.saveProgress(ctx, shard, p); err != nil {
		return err
	}
	return s.deleteAbandoned(ctx, shard, p)
}

// firstGroup returns the first small neighbours that fit into one file.
func firstGroup(objects []objectstore.Object) (names []string) {
	var size int64
	var epoch int32
	for _, object := range objects {
		first, _, ours := parseName(object.Name)
		mergeable := ours && object.Size < mergeBytes/2
		if !mergeable || first.Epoch != epoch || size+object.Size > mergeBytes || len(names) == mergeFiles {
			if len(names) > 1 {
				return names
			}
			names, size = nil, 0
		}
		if mergeable {
			names, size, epoch = append(names, object.Name), size+object.Size, first.Epoch
		}
	}
	return names
}

// stage writes the merged file, and sets m.Output.
func (s *Sink) stage(ctx context.Context, m *merge) error {
	var d *draft
	var epochs []*edgereelv1.EpochStart
	for _, name := range m.Inputs {
		file, cursor, err := s.readFile(ctx, name)
		if errors.Is(err, objectstore.ErrNotFound) {
			return analytics.ErrCursorMoved // another instance is merging it
		} else if err != nil {
			return err
		}
		epochs = cursor.GetEpochs()
		if err := eachRow(file, func(r row) (err error) {
			d, err = extend(d, r)
			return err
		}); err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
	}
	if _, err := d.finish(epochs); err != nil {
		return err
	}
	m.Output = fmt.Sprintf("%s%s-%016d-%.8s.parquet", eventsDir, strings.TrimSuffix(d.name(), ".parquet"), d.last.Seq, rand.Text())
	return s.store.Put(ctx, m.Staged, &d.data)
}

// deleteAbandoned deletes the files that were staged for earlier generations and never used.
func (s *Sink) deleteAbandoned(ctx context.Context, shard uint32, p *progress) error {
	objects, err := s.list(ctx, stagingDir(shard), "")
	for _, object := range objects {
		if err == nil && object.Name < fmt.Sprintf("%s%016d", stagingDir(shard), p.generation) && (p.Merge == nil || object.Name != p.Merge.Staged) {
			err = s.store.Delete(ctx, object.Name)
		}
	}
	return err
}

// finishMerge can be repeated, and several instances can run it at once.
func (s *Sink) finishMerge(ctx context.Context, shard uint32, m *merge) error {
	data, err := objectstore.ReadAll(ctx, s.store, m.Staged)
	if err == nil {
		err = s.swap(ctx, m, data)
	} else if errors.Is(err, objectstore.ErrNotFound) {
		err = nil // only the last step is left
	}
	if err != nil {
		return err
	}
	_, err = s.updateProgress(ctx, shard, func(p *progress) bool {
		pending := p.Merge != nil && p.Merge.Staged == m.Staged
		if pending {
			p.Merge = nil
		}
		return pending
	})
	return err
}

func (s *Sink) swap(ctx context.Context, m *merge, data []byte) error {
	for _, name := range append([]string{markerName(m.Date)}, m.Inputs...) {
		if err := s.store.Delete(ctx, name); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if _, err := s.store.Stat(ctx, m.Staged); errors.Is(err, objectstore.ErrNotFound) {
		return nil // another instance has finished, and the output may have been merged again
	} else if err != nil {
		return err
	}
	if err := s.store.Create(ctx, m.Output, data); err != nil && !errors.Is(err, objectstore.ErrExists) {
		return err
	}
	return s.store.Delete(ctx, m.Staged)
}
