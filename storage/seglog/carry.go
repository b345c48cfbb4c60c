package seglog

import "fmt"

const (
	// The oldest segment is compacted when the log, excluding its newest spareSegments
	// segments, is more than garbageFactor times the size of its live records.
	garbageFactor = 4
	spareSegments = 4
	// carryBytes limits the size of one compaction batch, so that it does not delay
	// appends for long.
	carryBytes = 256 << 10
)

// carry runs the carrier goroutine, which copies live entries from the oldest segment
// to the end of the log. Otherwise a few entries of an idle group would prevent the
// removal of that segment and all later ones.
func (l *Log) carry() error {
	for {
		select {
		case <-l.carryWake:
		case <-l.stopped:
			return nil
		}
		for more := true; more; {
			var err error
			if more, err = l.carrySlice(); err != nil {
				return err
			}
		}
	}
}

// carrySlice copies one batch of live entries out of l.carrySegment and reports
// whether more may remain.
func (l *Log) carrySlice() (more bool, err error) {
	l.mu.Lock()
	target := l.carrySegment
	groups := make([]*Group, 0, len(l.groups))
	for _, g := range l.groups {
		groups = append(groups, g)
	}
	l.mu.Unlock()
	if target == 0 {
		return false, nil
	}
	for _, g := range groups {
		r := g.liveIn(target)
		if r == nil {
			continue
		}
		ok, err := l.readRecords(r, target)
		if err != nil || !ok {
			return false, err
		}
		more := l.enqueue(r) == nil && l.await(r.ticket) == nil
		return more, nil // an error here means that the log is closed or has failed
	}
	return false, nil
}

// liveIn returns a request to copy the group's first live entries in a segment, or nil
// if there are none. readRecords fills in their data.
func (g *Group) liveIn(segment uint32) *request {
	g.mu.Lock()
	defer g.mu.Unlock()
	var r *request
	size := 0
	for i, p := range g.index.locs {
		if p.segment != segment {
			continue
		}
		if r == nil {
			r = &request{kind: opCarry, group: g}
		}
		r.indexes = append(r.indexes, g.index.first+uint64(i))
		r.from = append(r.from, p)
		r.places = append(r.places, loc{offset: uint32(size), length: p.length})
		if size += int(p.length); size >= carryBytes {
			break
		}
	}
	return r
}

// readRecords reads the entries that r is to copy from the segment into r.records. ok
// is false if the segment has been removed.
func (l *Log) readRecords(r *request, segment uint32) (ok bool, err error) {
	s := l.hold(segment)
	if s == nil {
		return false, nil
	}
	defer l.letGo(s)
	for i, p := range r.from {
		at := len(r.records)
		r.records = append(r.records, make([]byte, p.length)...)
		if _, err := s.read(r.records[at:], p, r.group.id, r.indexes[i]); err != nil {
			return false, fmt.Errorf("carry entries of group %d: %w", r.group.id, err)
		}
	}
	return true, nil
}

// keepLive removes from the copy request the log entries that were truncated,
// overwritten or moved since the request was created. It reports whether entries
// remain to be copied. It runs on the writer goroutine, and no other goroutine changes
// entry locations.
func (r *request) keepLive() bool {
	now := r.group.index.extent()
	at, kept, n := 0, 0, 0
	for i, p := range r.from {
		size := int(p.length)
		if now.has(r.indexes[i]) && r.group.index.at(r.indexes[i]) == p {
			copy(r.records[kept:], r.records[at:at+size])
			r.indexes[n], r.places[n] = r.indexes[i], loc{offset: uint32(kept), length: p.length}
			kept += size
			n++
		}
		at += size
	}
	r.records, r.indexes, r.places = r.records[:kept], r.indexes[:n], r.places[:n]
	r.after = now
	return n > 0
}
