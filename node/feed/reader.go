package feed

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Limits on the records behind one response.
const (
	batchRecords = 4096
	batchBytes   = 1 << 20
)

// reader is the position of one stream.
type reader struct {
	replica *Replica
	shard   uint32
	// operator is "" if the stream has the events of all operators.
	operator   string
	withOutput bool
	// wantsBalances is set until the last of them is sent. Once they are counted, the stream
	// stops at their record.
	wantsBalances bool
	balances      *balances
	period        *period

	// confirmed is the last record that a response may depend on.
	confirmed uint64
	epochs    lineage
	// seq is the last record that was read. Its hash and time are zero if they are unknown.
	seq    uint64
	hash   wallet.Hash
	timeMS int64
	// openModes has the modes of some rounds that this stream has seen open.
	openModes map[wallet.Ref]string
}

func (r *reader) cursor() *edgereelv1.Cursor {
	epochs := api.EpochsUpTo(r.epochs, r.seq)
	c := &edgereelv1.Cursor{Shard: r.shard, Seq: r.seq, Epoch: lineage(epochs).newest().GetEpoch(), Epochs: epochs}
	if r.period != nil {
		c.Epoch, c.Epochs = 0, nil
	}
	if r.hash != (wallet.Hash{}) {
		c.Hash = r.hash.String()
	}
	return c
}

// seek moves to the request's cursor. If that record was lost in a restore, it moves to where
// the histories part, and returns the rewind.
func (r *reader) seek(req *edgereelv1.FollowRequest, confirmed uint64) (rewind *edgereelv1.Rewind, err error) {
	after := req.GetAfter()
	// A later cursor is served, because a recovery may have lost its operator.
	if name := req.GetOperator(); name != "" && after.GetSeq() == 0 && !r.replica.hasOperator(name) {
		return nil, api.Refuse("unknown_operator", "shard %d has no operator %.64q", r.shard, name)
	}
	if after.GetHash() != "" {
		if r.hash, err = wallet.ParseHash(after.GetHash()); err != nil {
			return nil, api.Refuse("invalid", "the cursor's hash must be 64 hexadecimal digits")
		}
	}
	if b := audit.BoundaryOf(r.replica.Journal); after.GetSeq() != 0 && after.GetSeq() < b.Seq {
		return nil, r.overtaken(after.GetSeq(), b)
	}
	if req.GetSeamless() != nil {
		r.seq, err = r.beginPeriod(req, confirmed)
	} else if r.epochs, err = r.replica.lineage(after, confirmed); err == nil {
		r.seq, err = r.epochs.sharedSeq(after)
	}
	if err != nil {
		return nil, err
	}
	switch now := r.epochs.newest(); {
	case r.seq > confirmed:
		return nil, api.Refuse("unavailable", "the cursor is at sequence %d, but this node's replica of shard %d is only at %d", r.seq, r.shard, confirmed)
	case r.seq < after.GetSeq():
		r.hash = wallet.Hash{}
		rewind = &edgereelv1.Rewind{KeptSeq: r.seq, LostToSeq: after.GetSeq(), Epoch: now.GetEpoch(), Cluster: now.GetCluster()}
	case r.seq == 0 && req.GetFromHead():
		r.seq = confirmed
	}
	if r.seq == 0 {
		return rewind, nil
	}
	rec, err := r.replica.Journal.Get(r.seq)
	if _, missing := errors.AsType[*journal.MissingError](err); missing {
		return rewind, nil // visit checks the hash against the next record
	} else if err != nil {
		return nil, audit.ReadError(r.seq, err)
	}
	if err := r.checkHash(rec.Hash()); err != nil {
		return nil, err
	}
	_, err = r.advance(&rec)
	return rewind, err
}

func (r *reader) checkHash(stored wallet.Hash) error {
	if r.hash != (wallet.Hash{}) && r.hash != stored {
		return api.Refuse("cursor_mismatch", "the cursor's hash differs from that of shard %d at sequence %d", r.shard, r.seq)
	}
	return nil
}

// advance moves to a record and returns its result.
func (r *reader) advance(rec *journal.Record) (*wallet.Result, error) {
	res, err := wallet.DecodeResult(rec.Result)
	if err != nil {
		return nil, fmt.Errorf("decode record %d of shard %d: %w", rec.Seq, r.shard, err)
	}
	res.Hash = rec.Hash()
	r.seq, r.hash, r.timeMS = rec.Seq, res.Hash, res.TimeMS
	return res, nil
}

var errBatchFull = errors.New("the batch is full")

// read fills res with the next events up to sequence to, or with the gap that comes next.
func (r *reader) read(res *edgereelv1.FollowResponse, to uint64) error {
	from, size := r.seq+1, 0
	var failed error
	err := r.replica.Journal.Scan(from, to, func(rec journal.Record) error {
		if failed = r.visit(res, &rec); failed != nil {
			return failed
		}
		if size += len(rec.Input) + len(rec.Result); size >= batchBytes || r.period.endsBatchAt(r.timeMS) {
			return errBatchFull
		}
		return nil
	})
	if failed != nil || r.seq >= from {
		return failed // a read error recurs at the start of the next batch
	}
	if journal.IsPruned(err) {
		b := audit.BoundaryOf(r.replica.Journal)
		if r.seq != 0 {
			return r.overtaken(r.seq, b)
		}
		res.Gap, res.Pruned = &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: b.Seq}, audit.PrunedHistory(b)
		r.seq, r.hash = b.Seq, b.Hash
		return nil
	}
	if last, ok := writtenOff(err); ok {
		res.Gap = &edgereelv1.SequenceRange{FromSeq: from, ToSeq: last}
		r.seq, r.hash, r.timeMS = last, wallet.Hash{}, 0
		return nil
	}
	return audit.ReadError(from, err)
}

// overtaken returns the error for a cursor whose next events have been pruned.
func (r *reader) overtaken(seq uint64, b journal.Boundary) error {
	return api.RefuseWithHint("pruned", "Start again without a cursor. The events in between can no longer be delivered.",
		"the cursor is at sequence %d, but shard %d has deleted its history up to %d after the retention term", seq, r.shard, b.Seq)
}

// visit moves to the next record, and adds its event to the response if the caller may see it.
func (r *reader) visit(response *edgereelv1.FollowResponse, rec *journal.Record) error {
	if rec.Epoch > r.epochs.newest().GetEpoch() {
		return errCatchingUp()
	}
	if err := r.checkHash(rec.Prev); err != nil {
		return err
	}
	watermarkMS := r.timeMS
	res, err := r.advance(rec)
	if err != nil {
		return err
	}
	if r.period != nil {
		return r.addSeamless(rec.Input, res)
	}
	if res.Kind == wallet.KindUndonePayment {
		return r.addVoided(response, rec)
	}
	audience, setBack := audienceOf(res), res.TimeMS < watermarkMS
	if setBack {
		audience = everyone
	}
	hasWallet := res.Wallet != wallet.ID{}
	if audience == nobody || audience == walletOwner && !hasWallet {
		return nil
	}
	var operator string
	var currency wallet.Currency
	if hasWallet {
		r.replica.Group.View(func(s *wallet.Shard) { operator, currency, hasWallet = s.Owner(res.Wallet) })
		if !hasWallet {
			return errCatchingUp() // a snapshot is being installed
		}
		if !r.selects(operator) {
			return nil
		}
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return fmt.Errorf("decode record %d of shard %d: %w", rec.Seq, r.shard, err)
	}
	e := eventOf(op, res, operator)
	e.Shard, e.Exponent = r.shard, uint32(currency.Exponent)
	r.addMode(e, res)
	if err := addJackpot(e, op, res); err != nil {
		return fmt.Errorf("decode the jackpot in record %d of shard %d: %w", rec.Seq, r.shard, err)
	}
	if res.Kind == wallet.KindNewEpoch {
		if err := r.addLostInterval(e, watermarkMS); err != nil {
			return err
		}
	}
	if setBack {
		e.Kind = "clock_set_back"
	}
	if !r.withOutput {
		e.Output = nil
	}
	if !r.selects(e.GetOperator()) {
		if audience != everyone {
			return nil
		}
		e.Actor = "" // it may name another operator's staff
	}
	response.Events = append(response.Events, e)
	return nil
}

func (r *reader) selects(operator string) bool { return r.operator == "" || r.operator == operator }
