package seglog

// place sets the index range of a group's log, and records places[i] as the file
// location of entry first+i. It is called during recovery, and by the writer goroutine
// with g.mu held.
func (l *Log) place(g *Group, after extent, first uint64, places []loc) {
	g.index.resize(after, l.release)
	for i, p := range places {
		l.move(g, first+uint64(i), p)
	}
}

// move sets the location of entry i and updates the live byte counts.
func (l *Log) move(g *Group, i uint64, p loc) {
	g.index.put(i, p, l.release)
	if s := l.segments[p.segment]; s != nil {
		s.live += int64(p.length)
		l.live += int64(p.length)
	}
}

// release subtracts an obsolete record from the live byte counts.
func (l *Log) release(p loc) {
	if p.length == 0 {
		return
	}
	if s := l.segments[p.segment]; s != nil {
		s.live -= int64(p.length)
		l.live -= int64(p.length)
	}
}
