package seglog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// zeroBytes is how much of a new segment is written per sync. Syncing a whole segment
// at once would delay commits by tens of milliseconds.
const zeroBytes = 1 << 20

// zeros is the read-only source buffer for fill. Linux caches a file in units as large as the
// writes that created it, and each commit then marks and scans a whole unit. So it is small.
var zeros [16 << 10]byte

// segment is one file of the log.
type segment struct {
	head segmentHead
	file disk.File
	size int64 // file size; owned by the writer
	live int64 // bytes of records that are still in use; owned by the writer

	// guarded by Log.mu
	readers int
	gone    bool // the last reader closes the file
}

func (s *segment) id() uint32   { return uint32(s.head.number) }
func (s *segment) name() string { return segmentName(s.head.number) }

// prepare runs the preparer goroutine. It keeps one zero-filled segment ready, so that
// the writer does not have to wait for a new file. It also deletes segments that are
// no longer needed.
func (l *Log) prepare() error {
	for {
		if len(l.spares) == 0 {
			s, err := l.makeSegment()
			if disk.IsFull(err) {
				if more, err := l.awaitRoom(err); err != nil || !more {
					return err
				}
				continue
			}
			if err != nil {
				return err
			}
			l.spares = append(l.spares, s)
			l.full = false
		}
		select {
		case l.spare <- l.spares[0]:
			l.spares = l.spares[1:]
			l.awaited.Store(false) // clear before preparing the next segment
		case <-l.sweepWake:
			if err := l.removeDead(); err != nil {
				return err
			}
		case <-l.stopped:
			return nil
		}
	}
}

// roomPause is the preparer's retry interval on a full disk.
const roomPause = time.Second

// awaitRoom pauses after a disk-full error and then removes obsolete segments to free
// space. Meanwhile the writer can use the rest of its current segment. more is false
// if the writer has stopped.
func (l *Log) awaitRoom(cause error) (more bool, err error) {
	l.lag.Full()
	if !l.full {
		l.full = true
		l.cfg.Logger.Error("the disk is full: cannot preallocate the next log segment", "error", cause)
	}
	var none chan *segment
	if l.shut.Load() { // send the writer nil, so that Close does not wait for disk space
		none = l.spare
	}
	pause := time.NewTimer(roomPause)
	defer pause.Stop()
	select {
	case none <- nil:
	case <-pause.C:
	case <-l.sweepWake:
	case <-l.stopped:
		return false, nil
	}
	return true, l.removeDead()
}

// makeSegment creates a segment under a temporary name and renames it once it is
// durable, so an invalid header always means corruption. It writes zeros instead of
// using fallocate, so that later syncs have no metadata to update.
func (l *Log) makeSegment() (*segment, error) {
	head := segmentHead{number: l.next, size: uint64(l.nextBytes), owner: l.owner}
	var salt [8]byte
	if _, err := io.ReadFull(l.cfg.Rand, salt[:]); err != nil {
		return nil, fmt.Errorf("generate salt: %w", err)
	}
	head.salt = binary.BigEndian.Uint64(salt[:])
	name := segmentName(l.next)
	f, err := l.cfg.FS.Open(name+newSuffix, true)
	if err != nil {
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	err = l.fillInPortions(f, l.nextBytes)
	if err == nil {
		_, err = f.WriteAt(head.encode(), 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = l.cfg.FS.Rename(name+newSuffix, name)
	}
	if err == nil {
		err = l.cfg.FS.SyncDir()
	}
	if err != nil {
		_ = f.Close()
		if disk.IsFull(err) { // free the space; the retry starts from scratch
			if rerr := l.cfg.FS.Remove(name + newSuffix); rerr != nil {
				return nil, rerr
			}
		}
		return nil, fmt.Errorf("create %s: %w", name, err)
	}
	l.next++
	l.nextBytes = min(2*l.nextBytes, l.cfg.SegmentBytes)
	return &segment{head: head, file: f, size: int64(head.size)}, nil
}

// fillInPortions zeroes a new file and syncs between portions. The caller syncs the
// last portion. The intermediate syncs are skipped if the writer or Close is already
// waiting for the file.
func (l *Log) fillInPortions(f disk.File, size int64) error {
	at := int64(0)
	for ; size-at > zeroBytes; at += zeroBytes {
		if err := l.fill(f, at, at+zeroBytes); err != nil {
			return err
		}
		if l.awaited.Load() || l.shut.Load() {
			continue
		}
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return l.fill(f, at, size)
}

// fill writes zeros, and stops when the log is abandoned.
func (l *Log) fill(f disk.File, from, to int64) error {
	for at := from; at < to; at += int64(len(zeros)) {
		select {
		case <-l.abandoned:
			return disk.ErrClosed
		default:
		}
		if _, err := f.WriteAt(zeros[:min(int64(len(zeros)), to-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom ensures that span bytes fit at the tail, switching to the next segment if
// necessary. It extends that segment if the batch is larger than the segment.
func (l *Log) makeRoom(span int64) error {
	s := l.order[len(l.order)-1]
	if l.tail+span <= s.size {
		return nil
	}
	if l.tail > sectorBytes {
		var err error
		if s, err = l.takeSpare(); err != nil {
			return err
		}
		l.adopt(s)
		l.tail = sectorBytes
	}
	if l.tail+span <= s.size {
		return nil
	}
	err := disk.WhenFull(l.abandoned, func() error {
		err := l.fill(s.file, s.size, l.tail+span)
		if disk.IsFull(err) {
			l.lag.Full()
		}
		return err
	})
	if err == nil {
		err = s.file.Sync()
	}
	if err != nil {
		return fmt.Errorf("grow %s: %w", s.name(), err)
	}
	s.size = l.tail + span
	return nil
}

// takeSpare waits for the preparer's next segment.
func (l *Log) takeSpare() (*segment, error) {
	l.awaited.Store(true)
	wait := time.NewTimer(disk.FullWait)
	defer wait.Stop()
	select {
	case s := <-l.spare:
		if s == nil {
			return nil, fmt.Errorf("no disk space for the next segment: %w", syscall.ENOSPC)
		}
		return s, nil
	case <-wait.C:
		return nil, fmt.Errorf("timed out waiting for disk space for the next segment: %w", syscall.ENOSPC)
	case <-l.broken:
		return nil, errors.New("there is no next segment")
	case <-l.abandoned:
		return nil, disk.ErrClosed
	}
}

// adopt makes s the last segment.
func (l *Log) adopt(s *segment) {
	l.order = append(l.order, s)
	l.mu.Lock()
	l.segments[s.id()] = s
	l.mu.Unlock()
}

// reclaim schedules the oldest segments for deletion if none of their entries is still
// in use. This loses no state, because every segment starts with the index ranges of
// all logs. If a few live entries keep too many old segments from being deleted,
// reclaim asks the carry goroutine to copy the oldest segment's live entries to the
// end of the log.
func (l *Log) reclaim() {
	n := 0
	for n < len(l.order)-1 && l.order[n].live == 0 {
		n++
	}
	target := uint32(0)
	if rest := l.order[n:]; len(rest) > spareSegments {
		size := int64(0)
		for _, s := range rest[:len(rest)-spareSegments] {
			size += s.size
		}
		if size > garbageFactor*l.live {
			target = rest[0].id()
		}
	}
	l.mu.Lock()
	for _, s := range l.order[:n] {
		delete(l.segments, s.id())
	}
	l.dead = append(l.dead, l.order[:n]...)
	wake := target != 0 && l.carrySegment != target
	l.carrySegment = target
	l.mu.Unlock()
	if n > 0 {
		l.order = append([]*segment(nil), l.order[n:]...)
		kick(l.sweepWake)
	}
	if wake {
		kick(l.carryWake)
	}
}

// removeDead removes obsolete segments, oldest first, and syncs after each one.
// Recovery would treat a gap in the numbering as a lost segment.
func (l *Log) removeDead() error {
	l.mu.Lock()
	dead := l.dead
	l.dead = nil
	l.mu.Unlock()
	for i, s := range dead {
		if err := l.remove(s); err != nil {
			l.mu.Lock()
			l.dead = append(dead[i+1:], l.dead...)
			l.mu.Unlock()
			return fmt.Errorf("remove %s: %w", s.name(), err)
		}
	}
	return nil
}

func (l *Log) remove(s *segment) error {
	l.mu.Lock()
	s.gone = true
	idle := s.readers == 0
	l.mu.Unlock()
	var err error
	if idle {
		err = s.file.Close()
	}
	select {
	case <-l.abandoned:
		return disk.ErrClosed
	default:
	}
	if rerr := l.cfg.FS.Remove(s.name()); rerr != nil {
		return rerr
	}
	if serr := l.cfg.FS.SyncDir(); serr != nil {
		return serr
	}
	return err
}

// hold returns a segment and keeps its file open until letGo. It returns nil if the
// segment has been removed.
func (l *Log) hold(id uint32) *segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[id]
	if s != nil {
		s.readers++
	}
	return s
}

func (l *Log) letGo(s *segment) {
	l.mu.Lock()
	s.readers--
	last := s.gone && s.readers == 0
	l.mu.Unlock()
	if last {
		_ = s.file.Close()
	}
}
