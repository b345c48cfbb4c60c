package verify

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// seedOrder scans a shard's journal and determines for each session whether the hash
// of its server seed was recorded before the client seed was known.
type seedOrder struct {
	version uint8
	// next holds, for each wallet, the commitment (hash) of the server seed that its
	// next session should use.
	next map[wallet.ID]committed

	// partial is true if operations were skipped, which may have included commitments.
	partial bool

	first, late, unshown, unknown int
}

// committed is a seed commitment. It is part of a checkpoint.
type committed struct {
	Seq, Session uint64
	Epoch        uint32
	AtMS         int64
	Commitment   wallet.Hash
}

// opening records when a session's server seed and client seed entered the ledger.
type opening struct {
	version uint8
	// committed and opened are the shard sequence numbers at which the server seed's
	// hash was recorded and the session was opened. committed is 0 if the server seed
	// was drawn after the client seed was known.
	committed, opened uint64
	// fault is set if the session used a different seed from the committed one.
	fault string
	// seed is set if the node has revealed it with the opening, because the epoch has ended.
	seed []byte
}

// follow processes the next journal record. If the record opens a session, follow
// returns when that session's seeds entered the ledger. Otherwise it returns nil.
func (s *seedOrder) follow(seq uint64, op wallet.Op, result []byte) (*opening, error) {
	switch o := op.(type) {
	case *wallet.Activate:
		s.version = max(s.version, o.Version)
	case *wallet.NewEpoch:
		s.version = max(s.version, wallet.VersionOf(o))
	case *wallet.CommitSeed:
		res, err := wallet.DecodeResult(result)
		if err != nil {
			return nil, fmt.Errorf("record %d: %w", seq, err)
		}
		if s.next == nil {
			s.next = map[wallet.ID]committed{}
		}
		s.next[o.Wallet] = committed{seq, o.Session, o.Epoch, res.TimeMS, o.Commitment}
	case *wallet.OpenSession:
		res, err := wallet.DecodeResult(result)
		if err != nil {
			return nil, fmt.Errorf("record %d: %w", seq, err)
		}
		found := s.open(seq, o, res.TimeMS)
		return &found, nil
	}
	return nil, nil
}

func (s *seedOrder) open(seq uint64, o *wallet.OpenSession, nowMS int64) opening {
	next, standing := s.next[o.Wallet]
	delete(s.next, o.Wallet)
	found := opening{version: max(s.version, 1), opened: seq}
	standing = standing && next.Session == o.Session && next.Epoch == o.Epoch
	switch age := nowMS - next.AtMS; {
	case standing && next.Commitment == o.Commitment:
		found.committed = next.Seq
	case standing && age >= 0 && age < (24*time.Hour).Milliseconds(): // older commitments have expired
		found.fault = fmt.Sprintf("the session took another seed than the one committed for it at %d", next.Seq)
	}
	switch {
	case found.committed != 0:
		s.first++
	case s.partial:
		s.unknown++
	case found.version < record.CommittedSince:
		s.unshown++
	default:
		s.late++
	}
	return found
}
