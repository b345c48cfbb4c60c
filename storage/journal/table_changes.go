package journal

// replace makes the table describe the found files. It returns the indexed segments that are
// neither local nor archived.
func (t *segmentTable) replace(found foundFiles) (missing Ranges) {
	t.mu.Lock()
	defer t.mu.Unlock()
	v, end := found.inventory, t.shape.end(found.indexed)
	sealedEnd := t.shape.end(found.indexed + uint64(len(found.sealed)))
	v.unarchived = v.unarchived.upTo(end)
	missing = v.unarchived.Without(found.local...)
	v.corrupt = v.corrupt.upTo(end).With(t.corrupt.upTo(sealedEnd)...).Without(missing...)
	t.inventory, t.indexed, t.indexedHash, t.local, t.sealedBytes = v, found.indexed, found.indexedHash, found.local, found.localBytes
	t.loose, t.packs, t.worn = found.loose, found.packs, t.worn.Within(found.local...)
	for _, s := range found.sealed {
		t.sealedBytes += s.ref.Bytes
	}
	t.sealed, t.pruning = found.sealed, found.pruning
	t.forgetPrunedLocked()
	return missing
}

func (t *segmentTable) addSealed(s sealedSegment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sealed = append(t.sealed, s)
	t.sealedBytes += s.ref.Bytes
}

// markIndexed records that s, the oldest segment after the index, has been added to it.
func (t *segmentTable) markIndexed(s sealedSegment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	span := s.ref.span()
	t.indexed, t.indexedHash, t.sealed = t.indexed+1, s.after, t.sealed[1:]
	t.local, t.loose, t.unarchived = t.local.With(span), t.loose.With(span), t.unarchived.With(span)
}

func (t *segmentTable) markArchived(found ...Range) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unarchived = t.unarchived.Without(found...)
}

// forgetLocal stops counting span as local. If no other segment needs its pack, it also
// forgets that pack and returns it as spent.
func (t *segmentTable) forgetLocal(span Range) (p packFile, spent bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	pack := t.shape.packOf(span.First)
	t.local = t.local.Without(span)
	p, packed := t.packs[pack.First]
	if spent = packed && len(t.localRangesLocked().Within(pack)) == 0; spent {
		delete(t.packs, p.first)
		t.worn, t.sealedBytes = t.worn.Without(pack), t.sealedBytes-p.size
	}
	return p, spent
}

// addLoose records that an indexed segment has its own file. It ignores newer segments, which
// always have one.
func (t *segmentTable) addLoose(ref SegmentRef) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.shape.number(ref.First) < t.indexed && !t.loose.Contains(ref.First) {
		t.local, t.loose, t.sealedBytes = t.local.With(ref.span()), t.loose.With(ref.span()), t.sealedBytes+ref.Bytes
	}
}

func (t *segmentTable) forgetLoose(ref SegmentRef) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.loose.Contains(ref.First) {
		t.loose, t.sealedBytes = t.loose.Without(ref.span()), t.sealedBytes-ref.Bytes
	}
}

// addPack records an intact pack, and returns the one that it replaces.
func (t *segmentTable) addPack(p packFile) (old packFile, replaces bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	span := t.shape.packOf(p.first)
	old, replaces = t.packs[p.first]
	t.packs[p.first], t.sealedBytes = p, t.sealedBytes+p.size-old.size
	t.worn, t.corrupt = t.worn.Without(span), t.corrupt.Without(span)
	return old, replaces
}

func (t *segmentTable) forgetPack(p packFile) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.packs[p.first] == p {
		delete(t.packs, p.first)
		t.worn, t.sealedBytes = t.worn.Without(t.shape.packOf(p.first)), t.sealedBytes-p.size
	}
}

// markWorn makes Pack rewrite a local pack.
func (t *segmentTable) markWorn(span Range) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.worn = t.worn.With(span)
}

// addCorrupt marks the sealed segment that holds seq, and reports whether the mark is new.
func (t *segmentTable) addCorrupt(seq uint64) (news bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	span := t.shape.rangeOf(seq)
	switch {
	case t.shape.number(seq) >= t.sealedCountLocked():
	case t.doubted != nil: // a running reset may have removed the file
		t.doubted[span.First] = true
	case !t.corrupt.Contains(seq):
		t.corrupt, news = t.corrupt.With(span), true
	}
	return news
}

func (t *segmentTable) markRepaired(ref SegmentRef) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.corrupt = t.corrupt.Without(ref.span())
}

func (t *segmentTable) forgetCorruptFrom(first uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.corrupt = t.corrupt.upTo(first - 1)
}

// beginDoubts makes addCorrupt collect segments for endDoubts instead of marking them.
func (t *segmentTable) beginDoubts() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.doubted = map[uint64]bool{}
}

func (t *segmentTable) endDoubts() map[uint64]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	doubted := t.doubted
	t.doubted = nil
	return doubted
}

// setScrubbed sets the position of ScrubArchived, which is part of the inventory.
func (t *segmentTable) setScrubbed(seq uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.scrubbed = seq
}

func (t *segmentTable) setBoundary(b Boundary) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.boundary = b
	t.forgetPrunedLocked()
}

func (t *segmentTable) forgetPrunedLocked() {
	pruned := t.prunedLocked()
	t.local, t.corrupt = t.local.Without(pruned), t.corrupt.Without(pruned)
}

func (t *segmentTable) setDiskCleared(end uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.diskCleared = end
}

// setArchiveCleared records progress and returns true, unless the boundary has moved or a late
// upload has finished since before was read.
func (t *segmentTable) setArchiveCleared(before pruning, end uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	current := t.boundary == before.boundary && t.lateUploads == before.lateUploads
	if current {
		t.archiveCleared = end
	}
	return current
}

// noteUpload makes DeletePruned look at a part of the archive again, if the boundary has passed it
// while it was being written.
func (t *segmentTable) noteUpload(first uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if first <= t.boundary.Seq {
		t.archiveCleared, t.lateUploads = min(t.archiveCleared, first-1), t.lateUploads+1
	}
}
