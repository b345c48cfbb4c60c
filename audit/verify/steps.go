package verify

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

const (
	// stepHeaderBytes is the size of the three big-endian numbers that precede a stored
	// operation: its sequence number, and the offset and size of its predecessor.
	stepHeaderBytes = 3 * 8
	// minGarbageBytes is the least disk space that is worth a compaction.
	minGarbageBytes = 64 << 20
)

// stepLog stores the steps of open sessions until their seeds are revealed. They cannot
// stay in memory, because many players never close their sessions. The steps of a session
// are linked from the newest to the oldest.
type stepLog struct {
	spool
	garbageBytes int64
}

// stepLink locates a stored step. The zero value ends a list.
type stepLink struct{ Offset, Bytes int64 }

// withCost prefixes a step that has a jackpot draw with its cost, which only its result records.
// No operation begins with a zero byte.
func withCost(input []byte, costMinor int64) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{0}, uint64(costMinor)), input...)
}

// cutCost reverses withCost, and returns other steps unchanged.
func cutCost(b []byte) (input []byte, costMinor int64) {
	const prefixBytes = 1 + 8
	if len(b) < prefixBytes || b[0] != 0 {
		return b, 0
	}
	return b[prefixBytes:], int64(binary.BigEndian.Uint64(b[1:]))
}

// storedStep is an encoded operation.
type storedStep struct {
	seq   uint64
	input []byte
}

// push adds a step to the list that ends at newest.
func (l *stepLog) push(newest *stepLink, step storedStep) error {
	b := make([]byte, 0, stepHeaderBytes+len(step.input))
	for _, n := range []uint64{step.seq, uint64(newest.Offset), uint64(newest.Bytes)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = append(b, step.input...)
	*newest = stepLink{l.size(), int64(len(b))}
	_, err := l.Write(b)
	return err
}

// take removes a list and returns its steps, the oldest first.
func (l *stepLog) take(at stepLink) ([]storedStep, error) {
	var steps []storedStep
	for end := l.size(); at != (stepLink{}); {
		if at.Offset < 0 || at.Bytes < stepHeaderBytes || at.Bytes > end-at.Offset {
			return nil, errors.New("the stored steps of a session are corrupt")
		}
		b := make([]byte, at.Bytes)
		if _, err := l.ReadAt(b, at.Offset); err != nil {
			return nil, err
		}
		l.garbageBytes += at.Bytes
		steps = append(steps, storedStep{binary.BigEndian.Uint64(b), b[stepHeaderBytes:]})
		end, at = at.Offset, stepLink{int64(binary.BigEndian.Uint64(b[8:])), int64(binary.BigEndian.Uint64(b[16:]))}
	}
	slices.Reverse(steps)
	return steps, nil
}

// wasteful reports whether most of a large log belongs to closed sessions.
func (l *stepLog) wasteful() bool { return l.garbageBytes > max(minGarbageBytes, l.size()/2) }

// compact rewrites the log with only the steps of the given sessions.
func (l *stepLog) compact(sessions map[wallet.Ref]*session) error {
	old := *l
	defer old.close()
	*l = stepLog{spool: spool{dir: old.dir}}
	for _, s := range sessions {
		steps, err := old.take(s.Newest)
		if err != nil {
			return err
		}
		s.Newest = stepLink{}
		for _, step := range steps {
			if err := l.push(&s.Newest, step); err != nil {
				return err
			}
		}
	}
	return nil
}
