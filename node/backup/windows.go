package backup

import (
	"context"
	"slices"
)

// Window is a period to any time of which a group can be restored.
type Window struct {
	FromMS int64 `json:"from_ms"`
	ToMS   int64 `json:"to_ms"`
}

// Windows returns a group's restorable periods, oldest first. There are several if the
// cluster recorded gaps. It does not look for defects.
func (s Series) Windows(ctx context.Context, group uint32, head Head) (windows []Window, err error) {
	var snapshots []string
	for name, err := range s.names(ctx, KindSnapshot, group, 0) {
		if err != nil {
			return nil, err
		}
		snapshots = append(snapshots, name)
	}
	since, toMS := head.Since, head.RestorePointMS
	for {
		if i := slices.IndexFunc(snapshots, func(name string) bool { return numbersIn(name)[0] >= since }); i >= 0 {
			fromMS := takenMS(snapshots[i])
			if j := slices.IndexFunc(snapshots[i:], func(name string) bool { return takenMS(name) <= toMS }); j > 0 {
				fromMS = takenMS(snapshots[i+j]) // those before it have a future date
			}
			windows, snapshots = append(windows, Window{fromMS, max(fromMS, toMS)}), snapshots[:i]
		}
		if len(snapshots) == 0 {
			slices.Reverse(windows)
			return windows, nil
		}
		last, err := s.lastBefore(ctx, group, snapshots[len(snapshots)-1], since)
		if err != nil {
			return nil, err
		}
		since, toMS = min(last.Since, numbersIn(snapshots[len(snapshots)-1])[0]), last.RestorePointMS
	}
}

// lastBefore returns the last manifest that connects to a snapshot, up to an index.
func (s Series) lastBefore(ctx context.Context, group uint32, snapshot string, limit uint64) (Manifest, error) {
	last := snapshot
	for name, err := range s.names(ctx, KindEntries, group, numbersIn(snapshot)[0]+1) {
		if err != nil {
			return Manifest{}, err
		}
		if numbersIn(name)[0] > limit {
			break
		}
		if numbersIn(name)[1] <= numbersIn(last)[0]+1 {
			last = name
		}
	}
	return s.Manifest(ctx, last)
}
