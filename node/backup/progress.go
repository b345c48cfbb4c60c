package backup

import (
	"io"
	"sync/atomic"
)

// SentBytes returns how much of a group's snapshots and history this writer has passed to the
// target, including unfinished objects.
func (w *Writer) SentBytes(group uint32) uint64 { return w.countOf(group).Load() }

// Progress returns a number that changes while snapshots or history are being uploaded or checked.
func (h Head) Progress() uint64 { return h.SentBytes + h.HistorySeq + h.CheckedSeq }

// counting leaves out entries and keys, whose uploads continue while a snapshot is stalled.
func (w *Writer) counting(to io.Writer, m Manifest) io.Writer {
	if m.Kind == KindEntries || m.Kind == KindKeys {
		return to
	}
	return io.MultiWriter(to, w.countOf(m.Group))
}

func (w *Writer) countOf(group uint32) *sharedCount {
	count, _ := w.sentBytes.LoadOrStore(group, &sharedCount{})
	return count.(*sharedCount)
}

// sharedCount is a byteCount that is safe for concurrent use.
type sharedCount struct{ atomic.Uint64 }

func (n *sharedCount) Write(b []byte) (int, error) {
	n.Add(uint64(len(b)))
	return len(b), nil
}
