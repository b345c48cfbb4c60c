package parquetsink

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	completeDir = "complete/"
	// markersAtOnce bounds how long a shard writes markers instead of events.
	markersAtOnce = 64
)

// marker says that a date has all its events, and in which files.
type marker struct {
	Schema int      `json:"schema"`
	Date   string   `json:"date"`
	Files  []string `json:"files"`
}

func dateOf(timeMS int64) string    { return time.UnixMilli(timeMS).UTC().Format(time.DateOnly) }
func dateDir(date string) string    { return eventsDir + "date=" + date + "/" }
func markerName(date string) string { return completeDir + date + ".json" }

// dates returns the dates that have a directory, in order.
func (s *Sink) dates(ctx context.Context) (dates []string, _ error) {
	dirs, err := s.store.Dirs(ctx, eventsDir)
	for _, dir := range dirs {
		if day, err := time.Parse("date="+time.DateOnly, dir); err == nil {
			dates = append(dates, day.Format(time.DateOnly))
		}
	}
	return dates, err
}

// takeMarkers waits until no other shard of this instance is changing markers.
func (s *Sink) takeMarkers(ctx context.Context) (release func(), _ error) {
	select {
	case s.marking <- struct{}{}:
		return func() { <-s.marking }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// reopen withdraws the shard's word for a date and all later ones, and deletes their markers.
// It must precede any change to the rows of that date.
func (s *Sink) reopen(ctx context.Context, shard uint32, date string) error {
	if _, err := s.updateProgress(ctx, shard, func(p *progress) bool {
		finished := p.CompleteBefore > date
		p.CompleteBefore, p.MergedBefore = min(p.CompleteBefore, date), min(p.MergedBefore, date)
		return finished
	}); err != nil {
		return err
	}
	release, err := s.takeMarkers(ctx)
	if err != nil {
		return err
	}
	defer release()
	return s.unmark(ctx, date)
}

// unmark deletes the markers from a date on.
func (s *Sink) unmark(ctx context.Context, date string) error {
	markers, err := s.list(ctx, completeDir, completeDir+date)
	for _, m := range markers {
		if err == nil {
			err = s.store.Delete(ctx, m.Name)
		}
	}
	return err
}

// finished returns the dates between which every shard has all its events. before is "" while the
// shards disagree, because some have yet to see a restore or an added shard.
func (s *Sink) finished(ctx context.Context) (after, before string, _ error) {
	var dates, clusters []string
	for shard := range s.shards {
		p, err := s.loadProgress(ctx, shard)
		if err != nil || p.Shards != len(s.shards) {
			return "", "", err
		}
		after = max(after, p.PrunedThrough)
		if dates, clusters = append(dates, p.CompleteBefore), append(clusters, p.Cluster); s.compacts || p.Merge != nil {
			dates = append(dates, p.MergedBefore)
		}
	}
	if len(slices.Compact(clusters)) != 1 {
		return "", "", nil
	}
	return after, slices.Min(dates), nil
}

// markDates writes the missing markers, also for the dates without events after the first one.
func (s *Sink) markDates(ctx context.Context) error {
	release, err := s.takeMarkers(ctx)
	if err != nil {
		return err
	}
	defer release()
	if time.Since(s.marked) < maintenanceInterval/2 {
		return nil
	}
	s.marked = time.Now()
	after, before, err := s.finished(ctx)
	if err != nil {
		return err
	}
	missing, err := s.unmarkedDates(ctx, after, before)
	if err != nil || len(missing) == 0 {
		return err
	}
	for _, date := range missing {
		if err := s.mark(ctx, date); err != nil {
			return err
		}
	}
	// Another instance may have reopened a date in the meantime.
	if _, now, err := s.finished(ctx); err != nil || now >= before {
		return err
	}
	return s.unmark(ctx, missing[0])
}

func (s *Sink) unmarkedDates(ctx context.Context, after, before string) (missing []string, _ error) {
	dates, err := s.dates(ctx)
	if err != nil || len(dates) == 0 {
		return nil, err
	}
	markers, err := s.list(ctx, completeDir, completeDir+dates[0])
	if err != nil {
		return nil, err
	}
	day, err := time.Parse(time.DateOnly, dates[0])
	for ; err == nil && day.Format(time.DateOnly) < before && len(missing) < markersAtOnce; day = day.AddDate(0, 0, 1) {
		date := day.Format(time.DateOnly)
		if _, found := slices.BinarySearchFunc(markers, markerName(date), func(o objectstore.Object, name string) int { return strings.Compare(o.Name, name) }); !found && date > after {
			missing = append(missing, date)
		}
	}
	return missing, err
}

func (s *Sink) mark(ctx context.Context, date string) error {
	objects, err := s.list(ctx, dateDir(date), "")
	if err != nil {
		return err
	}
	m := marker{Schema: 1, Date: date, Files: []string{}}
	for _, object := range objects {
		if strings.HasSuffix(object.Name, ".parquet") {
			m.Files = append(m.Files, object.Name)
		}
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return s.store.Put(ctx, markerName(date), bytes.NewReader(append(text, '\n')))
}
