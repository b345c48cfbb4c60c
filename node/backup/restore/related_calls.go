package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// A related cluster has paid out money that the restored one still has in its wallets. This file
// treats its payments and decisions as undone (PROTOCOL 47 and 63).

// relatedCall is an operation of a related cluster.
type relatedCall struct {
	cluster string
	op      wallet.Op
	res     *wallet.Result
}

// loadRelated loads a related cluster's shard, and notes its calls. It cannot after a recovery from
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
	return state, r.readRelatedCalls(ctx, from, r.shardByID(id), journal, state.Shard.Head().Seq)
}

// readRelatedCalls reads a related shard's journal backwards, until it reaches operations that this
// restore or an earlier one has from another backup.
func (r *run) readRelatedCalls(ctx context.Context, from *source, s *shard, journal *journal.Journal, lastSeq uint64) error {
	knownSeq, records := r.relatives.merged[from.Cluster][s.Shard], from.segmentRecords()
	if from.Cluster == r.cfg.Cluster {
		knownSeq = s.newest.Head().Seq
	}
	var found []relatedCall
	visit := decoded(ctx, func(op wallet.Op, res *wallet.Result) error {
		if o, ok := op.(*wallet.NewEpoch); ok && o.Cluster == from.Cluster && !r.relatives.tree.IsAreaEpoch(o.Cluster, o.Epoch) {
			// A recovery can have started from more than its parent had uploaded.
			knownSeq = min(res.Seq, r.backedUpSeq(r.relatives.tree.Of(from.Cluster).Parent, s))
		} else if _, isPayment := wallet.PaymentOf(op); isPayment || isDecision(op) {
			found = append(found, relatedCall{from.Cluster, op, res})
		}
		return nil
	})
	for lastSeq > knownSeq {
		first := lastSeq - (lastSeq-1)%records
		err := fetchSegment(ctx, from, s.Shard, journal, first)
		if err == nil {
			err = journal.Scan(max(first, knownSeq+1), lastSeq, visit)
		}
		if backup.DefectOf(err) != "" {
			r.relatives.noteUnread("shard %d of cluster %s has unreadable operations up to sequence %d, so any payments among them are not reserved", s.Shard, from.Cluster, lastSeq)
			break
		}
		if err != nil {
			return err
		}
		lastSeq = first - 1
	}
	s.relatedCalls = append(s.relatedCalls, slices.DeleteFunc(found, func(c relatedCall) bool { return c.res.Seq <= knownSeq })...)
	return nil
}

// backedUpSeq returns where a cluster's backup of a shard ends, or the highest sequence if this
// restore does not read it.
func (r *run) backedUpSeq(cluster string, s *shard) (seq uint64) {
	if cluster == r.cfg.Cluster {
		seq = s.newest.Head().Seq
	}
	for _, from := range r.related {
		if from.Cluster == cluster {
			seq = max(seq, from.ends()[s.Shard])
		}
	}
	return cmp.Or(seq, math.MaxUint64)
}

// fetchSegment gives a journal the segment that starts at a sequence, unless it has those records.
func fetchSegment(ctx context.Context, from *source, shard uint32, journal *journal.Journal, first uint64) error {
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

// dropUntrustedCalls only reports the calls of a cluster that may have been a test without a role,
// because repeating its payments would move real money.
func (r *run) dropUntrustedCalls() {
	for _, from := range r.related {
		origin := r.relatives.tree.Of(from.Cluster)
		isRecovered := origin.Parent != "" && len(origin.Earlier) == 0
		if isRecovered || r.relatives.precedes(from.Cluster) || r.succeeds(from.Cluster) {
			continue
		}
		for _, s := range r.shards {
			count := len(s.relatedCalls)
			if s.relatedCalls = slices.DeleteFunc(s.relatedCalls, func(c relatedCall) bool { return c.cluster == from.Cluster }); len(s.relatedCalls) < count {
				r.relatives.noteUnread("cluster %s ran alongside this one without taking over, so its payments are not reserved", from.Cluster)
			}
		}
	}
}

// carryRelatedCalls skips the wallets that only the related cluster has, and the calls that it has
// repeated from this one's history.
func (r *run) carryRelatedCalls(s *shard, carried *decisions) error {
	if len(s.relatedCalls) == 0 {
		return nil
	}
	slices.SortFunc(s.relatedCalls, func(a, b relatedCall) int {
		return cmp.Or(cmp.Compare(a.res.Epoch, b.res.Epoch), cmp.Compare(a.res.Seq, b.res.Seq))
	})
	sh, checks, byKey := s.state.Shard, make([]*wallet.KeyCheck, len(s.relatedCalls)), map[wallet.ID][]*wallet.KeyCheck{}
	for i, c := range s.relatedCalls {
		checks[i] = sh.CheckKeys(c.op)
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
	for i, c := range s.relatedCalls {
		_, hasWallet := s.newest.WalletBlock(c.res.Wallet)
		booked, conflict := sh.WithCheck(checks[i]).DecidedCash(c.op)
		isKnown := booked != nil || conflict != nil || c.op.Kind() == wallet.KindSetLimits && len(checks[i].Unused) == 0
		if !hasWallet || isKnown {
			continue
		}
		if err := errors.Join(r.reservePayment(s, c.op, c.res, checks[i]), carried.add(c.op, c.res)); err != nil {
			return fmt.Errorf("carry over a call of cluster %s: %w", c.cluster, err)
		}
	}
	return nil
}
