package raftnet

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"slices"
	"time"
)

const (
	// keepPartial is how long an interrupted transfer can be resumed.
	keepPartial = 10 * time.Minute
	// keepInstalled lets a leader that missed the response ask again without sending anything.
	keepInstalled = 30 * time.Second
)

var (
	errOtherSnapshot = errors.New("the replica is not receiving this snapshot")
	errDigest        = errors.New("the received snapshot differs from the leader's")
)

// spool collects a snapshot's pieces in a temporary file. Raft gets only a complete snapshot,
// because its main loop cannot vote while it reads one.
//
// turn is the lock for the fields below it, and is held across I/O.
type spool struct {
	dir  string
	room func() error
	turn chan struct{}

	file       *os.File // nil if there is no transfer
	id         snapshotID
	leaderTerm uint64
	stored     storedPieces
	readers    int
	expiry     *time.Timer
}

func (s *spool) lock() (unlock func()) {
	s.turn <- struct{}{}
	return func() { <-s.turn }
}

// offer returns the pieces that are stored already. Another snapshot replaces the present one,
// unless it comes from a deposed leader.
func (s *spool) offer(q *snapshotOffer) (*storedPieces, error) {
	defer s.lock()()
	if id := idOf(q.InstallSnapshotRequest); s.file == nil || id != s.id {
		if s.readers > 0 || s.file != nil && q.Term < s.leaderTerm || id.size > maxPieces*pieceBytes {
			return new(storedPieces), errOtherSnapshot
		}
		s.discard()
		file, err := os.CreateTemp(s.dir, "incoming-*")
		if err != nil {
			return new(storedPieces), fmt.Errorf("store a snapshot: %w", err)
		}
		_ = os.Remove(file.Name()) // so that a crash leaves nothing behind
		s.file, s.id, s.stored = file, id, make(storedPieces, id.pieces())
		s.expiry = time.AfterFunc(keepPartial, s.expire)
	}
	s.leaderTerm = q.Term
	s.expiry.Reset(keepPartial)
	return new(slices.Clone(s.stored)), nil
}

func (s *spool) store(p *snapshotPiece) error {
	defer s.lock()()
	if s.file == nil || p.id != s.id || p.number >= s.id.pieces() || int64(len(p.data)) != s.id.pieceSize(p.number) {
		return errOtherSnapshot
	}
	var err error
	if s.room != nil {
		err = s.room()
	}
	if err == nil {
		_, err = s.file.WriteAt(p.data, p.number*pieceBytes)
	}
	if err != nil {
		s.discard() // the log needs the space more
		return fmt.Errorf("store a snapshot: %w", err)
	}
	s.stored[p.number] = 1
	s.expiry.Reset(keepPartial)
	return nil
}

// open returns the complete snapshot. The caller must call done when Raft has responded.
func (s *spool) open(q *snapshotEnd) (*verified, error) {
	defer s.lock()()
	if s.file == nil || idOf(q.InstallSnapshotRequest) != s.id || slices.Contains(s.stored, 0) {
		return nil, errOtherSnapshot
	}
	s.readers++
	return &verified{from: io.NewSectionReader(s.file, 0, s.id.size), left: s.id.size, got: sha256.New(), want: q.digest}, nil
}

func (s *spool) done(read *verified) {
	defer s.lock()()
	s.readers--
	if read.err != nil {
		s.discard()
	} else if s.file != nil {
		s.expiry.Reset(keepInstalled)
	}
}

func (s *spool) expire() {
	defer s.lock()()
	if s.readers == 0 {
		s.discard()
	}
}

func (s *spool) close() {
	defer s.lock()()
	s.discard()
}

func (s *spool) discard() {
	if s.file != nil {
		s.expiry.Stop()
		_ = s.file.Close()
		_ = os.Remove(s.file.Name()) // Windows cannot remove an open file
		s.file, s.stored = nil, nil
	}
}

// verified reads a snapshot, and fails instead of returning its end if the digest is wrong.
type verified struct {
	from io.Reader
	left int64
	got  hash.Hash
	want []byte
	err  error
}

func (v *verified) Read(b []byte) (n int, err error) {
	if v.err != nil {
		return 0, v.err
	}
	if v.left == 0 {
		return 0, io.EOF
	}
	n, v.err = io.ReadFull(v.from, b[:min(int64(len(b)), v.left)])
	v.got.Write(b[:n])
	if v.left -= int64(n); v.left == 0 && !bytes.Equal(v.got.Sum(nil), v.want) {
		n, v.err = 0, errDigest
	}
	return n, v.err
}
