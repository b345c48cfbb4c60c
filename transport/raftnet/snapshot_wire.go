package raftnet

import (
	"errors"
	"math"

	"github.com/hashicorp/raft"
)

const (
	// pieceBytes is the size of every piece of a snapshot but the last.
	pieceBytes = 128 << 10
	// maxPieces keeps the list of stored pieces within one frame. It allows 4 TiB.
	maxPieces = maxFrame / 2
)

// snapshotID names a snapshot while it is sent in pieces.
type snapshotID struct {
	index, term uint64
	size        int64
}

func idOf(q *raft.InstallSnapshotRequest) snapshotID {
	return snapshotID{q.LastLogIndex, q.LastLogTerm, q.Size}
}

func (id snapshotID) pieces() int64 { return (id.size + pieceBytes - 1) / pieceBytes }

func (id snapshotID) pieceSize(number int64) int64 {
	return min(pieceBytes, id.size-number*pieceBytes)
}

// snapshotOffer begins or resumes a transfer. Its response is a storedPieces.
type snapshotOffer struct{ *raft.InstallSnapshotRequest }

// storedPieces has a byte for each piece, which is 1 if the receiver has it.
type storedPieces []byte

// snapshotPiece carries one piece. Its response is an empty storedPieces.
type snapshotPiece struct {
	id     snapshotID
	number int64
	data   []byte
}

// snapshotEnd installs the pieces if they have the given SHA-256 digest.
type snapshotEnd struct {
	*raft.InstallSnapshotRequest
	digest []byte
}

func (m *message) snapshot(q *raft.InstallSnapshotRequest) {
	m.header(q.RPCHeader)
	m.uint(uint64(q.SnapshotVersion))
	m.uint(q.Term)
	m.uint(q.LastLogIndex)
	m.uint(q.LastLogTerm)
	m.bytes(q.Configuration)
	m.uint(q.ConfigurationIndex)
	m.uint(uint64(q.Size))
}

func (r *body) snapshot() *raft.InstallSnapshotRequest {
	return &raft.InstallSnapshotRequest{
		RPCHeader: r.header(), SnapshotVersion: raft.SnapshotVersion(r.uint()), Term: r.uint(),
		LastLogIndex: r.uint(), LastLogTerm: r.uint(), Configuration: r.bytes(), ConfigurationIndex: r.uint(), Size: r.size(),
	}
}

func (m *message) piece(p *snapshotPiece) {
	m.uint(p.id.index)
	m.uint(p.id.term)
	m.uint(uint64(p.id.size))
	m.uint(uint64(p.number))
	m.bytes(p.data)
}

func (r *body) piece() *snapshotPiece {
	return &snapshotPiece{snapshotID{r.uint(), r.uint(), r.size()}, r.size(), r.bytes()}
}

func (r *body) size() int64 {
	n := r.uint()
	if n > math.MaxInt64 {
		r.fail(errors.New("snapshot of negative size"))
	}
	return int64(n)
}
