package raftnet

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"
)

const (
	// piecesInFlight keeps every lane of the pool busy while earlier pieces await their responses.
	piecesInFlight = 48
	// pieceTries lets a transfer survive the failure of one lane of a lossy link.
	pieceTries = 4
	// restoreBytesPerTimeout is the slowest expected rate of restoring a snapshot.
	restoreBytesPerTimeout = 4 << 20
)

// InstallSnapshot sends a snapshot, and waits until the replica has restored it. A large one
// travels in pieces, and a second attempt sends only those that the replica lacks.
func (t *Transport) InstallSnapshot(_ raft.ServerID, target raft.ServerAddress, q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader) error {
	r := t.route(target)
	s, err := t.dial(target, r)
	if err != nil {
		return err
	}
	defer t.drop(s.conn)
	if q.Size > pieceBytes && t.router != nil {
		var digest []byte
		if digest, err = t.sendPieces(s, target, q, data); err == nil {
			// The first stream's connection may have ended while other lanes carried the pieces.
			s, err = t.dial(target, t.route(target))
		}
		if err == nil {
			defer t.drop(s.conn)
			err = s.sendLast(&snapshotEnd{q, digest})
		}
	} else if err = s.send(q); err == nil {
		_, err = io.CopyN(s, data, q.Size)
	}
	if err != nil {
		return fmt.Errorf("send snapshot: %w", err)
	}
	_, err = s.receive(a, t.cfg.StallTimeout+t.cfg.Timeout*time.Duration(q.Size/restoreBytesPerTimeout))
	return err
}

// sendPieces offers a snapshot on s, sends the missing pieces, and returns the digest.
func (t *Transport) sendPieces(s *stream, target raft.ServerAddress, q *raft.InstallSnapshotRequest, data io.Reader) ([]byte, error) {
	var stored storedPieces
	if err := s.sendLast(&snapshotOffer{q}); err != nil {
		return nil, err
	}
	if _, err := s.receive(&stored, t.cfg.StallTimeout); err != nil {
		return nil, err
	}
	id, digest, r := idOf(q), sha256.New(), t.route(target)
	if int64(len(stored)) != id.pieces() {
		return nil, fmt.Errorf("the replica expects %d pieces instead of %d", len(stored), id.pieces())
	}
	sends, ctx := errgroup.WithContext(t.ctx)
	sends.SetLimit(1 + piecesInFlight)
	sends.Go(func() error {
		for number := int64(0); number < id.pieces() && ctx.Err() == nil; number++ {
			piece := &snapshotPiece{id, number, make([]byte, id.pieceSize(number))}
			if _, err := io.ReadFull(data, piece.data); err != nil {
				return fmt.Errorf("read piece %d: %w", number, err)
			}
			if digest.Write(piece.data); stored[number] == 0 {
				addPending(data, len(piece.data))
				sends.Go(func() error {
					defer addPending(data, -len(piece.data))
					return t.sendPiece(ctx, target, r, piece)
				})
			}
		}
		return ctx.Err()
	})
	if err := sends.Wait(); err != nil {
		return nil, err //nolint:wrapcheck // the first error of the functions above
	}
	return digest.Sum(nil), nil
}

// addPending tells a reader that measures progress about the bytes that are read but not delivered.
func addPending(data io.Reader, bytes int) {
	if progress, ok := data.(interface{ AddPending(bytes int) }); ok {
		progress.AddPending(bytes)
	}
}

func (t *Transport) sendPiece(ctx context.Context, target raft.ServerAddress, r route, piece *snapshotPiece) (err error) {
	for range pieceTries {
		err = t.callPooled(ctx, target, r, piece, new(storedPieces))
		// A dead peer has no connection, and so is not distant.
		if err == nil || errors.As(err, new(refusal)) || !t.route(target).distant {
			break
		}
	}
	return err
}
