package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/cluster/keyfiles"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// A related cluster has paid out money that the restored one still has in its wallets. This file
// treats its payments as undone (PROTOCOL 47).

// booking is an operation with its result.
type booking struct {
	op  wallet.Op
	res *wallet.Result
}

// loadRelated loads a related cluster's shard, and notes its payments. It cannot after a recovery from
// quorum loss, because nothing says where the predecessor's own operations begin.
func (r *run) loadRelated(ctx context.Context, from *source, id uint32) (_ *consensus.Offline, err error) {
	_, isMerged := r.relatives.merged[from.Cluster][id]
	isRecovered := !isMerged && from.Cluster != r.cfg.Cluster && r.relatives.precedes(from.Cluster)
	if r.workDir == "" || r.area != nil || r.shardByID(id) == nil || isRecovered {
		return r.loadShard(ctx, from, id, nil, 0)
	}
	journal, err := r.openJournal(fmt.Sprint("related-", slices.Index(r.related, from)), id)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, journal.Close()) }()
	state, err := r.loadShard(ctx, from, id, journal, 0)
	if err != nil {
		return nil, err
	}
	return state, r.readRelatedPayments(ctx, from, r.shardByID(id), journal, state.Shard.Head().Seq)
}

// readRelatedPayments reads a related shard's journal backwards, up to the operations that an earlier
// restore has read, or to the beginning of that cluster.
func (r *run) readRelatedPayments(ctx context.Context, from *source, s *shard, journal *storage.Journal, lastSeq uint64) error {
	knownSeq, records := r.relatives.merged[from.Cluster][s.Shard], from.segmentRecords()
	if from.Cluster == r.cfg.Cluster {
		knownSeq = s.newest.Head().Seq
	}
	for began := false; lastSeq > knownSeq && !began; {
		first := lastSeq - (lastSeq-1)%records
		var found []booking
		err := fetchSegment(ctx, from, s.Shard, journal, first)
		if err == nil {
			err = journal.Scan(max(first, knownSeq+1), lastSeq, decoded(ctx, func(op wallet.Op, res *wallet.Result) error {
				if o, ok := op.(*wallet.NewEpoch); ok && o.Cluster == from.Cluster && !r.relatives.tree.IsAreaEpoch(o.Cluster, o.Epoch) {
					found, began = nil, true
				} else if _, isPayment := wallet.PaymentOf(op); isPayment {
					found = append(found, booking{op, res})
				}
				return nil
			}))
		}
		if backup.DefectOf(err) != "" {
			r.relatives.noteUnread("shard %d of cluster %s has unreadable operations up to sequence %d, so any payments among them are not reserved", s.Shard, from.Cluster, lastSeq)
			break
		}
		if err != nil {
			return err
		}
		s.relatedPayments, lastSeq = append(s.relatedPayments, found...), first-1
	}
	return nil
}

// fetchSegment gives a journal the segment that starts at a sequence, unless it has those records.
func fetchSegment(ctx context.Context, from *source, shard uint32, journal *storage.Journal, first uint64) error {
	if _, err := journal.Get(first); !isAbsent(err) {
		return err
	}
	m, err := from.Manifest(ctx, from.NameOf(backup.Manifest{Kind: backup.KindSegment, Group: shard, First: first}))
	if err != nil {
		return err
	}
	content, err := from.ReadAll(ctx, m)
	if err != nil {
		return err
	}
	return journal.InstallSegment(m.Segment(), bytes.NewReader(content))
}

// reserveRelatedPayments skips the wallets that only the related cluster has, and the payments that
// it has repeated from this one's history.
func (r *run) reserveRelatedPayments(s *shard) error {
	if len(s.relatedPayments) == 0 {
		return nil
	}
	sh, checks, byKey := s.state.Shard, make([]*wallet.KeyCheck, len(s.relatedPayments)), map[wallet.ID][]*wallet.KeyCheck{}
	for i, p := range s.relatedPayments {
		checks[i] = sh.CheckKeys(p.op)
		for _, key := range checks[i].Unused {
			byKey[key] = append(byKey[key], checks[i])
		}
	}
	for _, f := range sh.KeyFiles() {
		content, _ := keyfiles.DirOf(r.workDir, s.Shard).Read(f) // loadKeyFiles has reported a missing one
		for _, record := range wallet.KeyRecords(content) {
			for _, check := range byKey[record.Key] {
				check.Use(record)
			}
		}
	}
	for i, p := range s.relatedPayments {
		_, hasWallet := s.newest.WalletBlock(p.res.Wallet)
		if booked, conflict := sh.WithCheck(checks[i]).DecidedCash(p.op); !hasWallet || booked != nil || conflict != nil {
			continue
		}
		if err := r.reservePayment(s, p.op, p.res); err != nil {
			return fmt.Errorf("reserve a payment of a related cluster: %w", err)
		}
	}
	return nil
}
