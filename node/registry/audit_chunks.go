package registry

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/internal/zstdblock"
)

// chunkEvents is part of the snapshot format.
const chunkEvents = 512

var errChunk = errors.New("its events are malformed")

// packedEvents is a Zstandard frame with chunkEvents events of the audit log. An event is the
// difference of AtMS from the one before it as a varint, TrustSeq as a uvarint, and its texts, each
// after its length as a uvarint.
type packedEvents []byte

func (e *Event) texts() [8]*string {
	return [...]*string{&e.Actor, &e.Person, &e.Action, &e.About, &e.Reason, &e.Operator, &e.Outcome, &e.Node}
}

func pack(events []Event) packedEvents {
	var plain []byte
	var lastMS int64
	for _, e := range events {
		plain, lastMS = binary.AppendUvarint(binary.AppendVarint(plain, e.AtMS-lastMS), e.TrustSeq), e.AtMS
		for _, text := range e.texts() {
			plain = append(binary.AppendUvarint(plain, uint64(len(*text))), *text...)
		}
	}
	return zstdblock.Compress(plain)
}

// unpack returns the events of the chunk with the given index. Their texts share one allocation.
func (p packedEvents) unpack(index int) ([]Event, error) {
	plain, err := zstdblock.Decompress(p)
	all, at := string(plain), 0
	number := func() uint64 {
		value, size := binary.Uvarint(plain[at:])
		if size <= 0 && err == nil {
			err = errChunk
		}
		at += max(size, 0)
		return value
	}
	events := make([]Event, chunkEvents)
	var lastMS int64
	for i := range events {
		zigzag, e := number(), &events[i]
		lastMS += int64(zigzag>>1) ^ -int64(zigzag&1)
		e.Seq, e.AtMS, e.TrustSeq = uint64(index*chunkEvents+i+1), lastMS, number()
		for _, text := range e.texts() {
			if size := number(); size <= uint64(len(all)-at) {
				*text, at = all[at:at+int(size)], at+int(size)
			} else {
				err = errChunk
			}
		}
	}
	if err == nil && at != len(all) {
		err = errChunk
	}
	if err != nil {
		return nil, fmt.Errorf("chunk %d of the audit log: %w", index, err)
	}
	return events, nil
}

// storedLog returns the audit log in a form that every voter can read.
func (s *State) storedLog() (packed []packedEvents, rest []Event) {
	if s.rules < roomRules {
		return nil, slices.Collect(s.Events(0))
	}
	return s.log.full, s.log.tail
}

func (s *State) restoreLog(packed []packedEvents, rest []Event) error {
	for index, chunk := range packed {
		if _, err := chunk.unpack(index); err != nil {
			return err
		}
	}
	s.log = auditLog{full: packed}.with(rest...)
	return nil
}
