// Package audit serves the audit API for this node's replicas. It reports each shard's
// head, streams its journal, replays recorded game steps to check their outcomes, exports
// single rounds, and signs checkpoints and proofs.
//
// All responses come from local data, so that an auditor can compare replicas. The
// package never contacts a leader and repairs nothing. Only signing needs the other voters.
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// Limits on one ReadJournal message.
const (
	batchEntries = 256
	batchBytes   = 1 << 20
)

// journalWait limits how long one call waits for journals that are behind their states.
const journalWait = time.Second

// State reads a replica's present state.
type State interface {
	View(fn func(*wallet.Shard))
	// Sums adds up all accounts without blocking the state machine.
	Sums() (wallet.Head, []wallet.Sum, error)
}

// Journal reads a replica's operations.
type Journal interface {
	Get(seq uint64) (journal.Record, error)
	Scan(from, to uint64, fn func(journal.Record) error) error
	Last() (seq uint64, hash [32]byte)
}

// Replica is one shard on this node.
type Replica struct {
	Shard   uint32
	State   State
	Journal Journal
}

// Seeds decrypts the session seeds that are stored in the journal.
type Seeds interface {
	Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([32]byte, error)
}

// Service implements AuditService for this node's replicas.
type Service struct {
	Node    string
	Modules rounds.Modules
	Seeds   Seeds
	// Operator returns the only operator that a call may audit, or "" if it may audit all.
	// It may be nil.
	Operator func(context.Context) string
	// HidesDraws reports whether a module's draws are secret while a round is open. It is
	// required with Operator.
	HidesDraws func(module wallet.Hash) bool
	// Shards returns the node's present replicas, and the cluster's other shards.
	Shards func() (local []Replica, others []uint32)
	// Now, if set, replaces shard time, which stalls while a shard is idle.
	Now func() time.Time
	// WithholdSeeds, if set, reports whether the seeds of earlier epochs must stay sealed whatever
	// the ledger says, for example because a takeover was undone.
	WithholdSeeds func() bool
	// ShardOf returns the shard of a wallet. It may be nil if this node has the cluster's only shard.
	ShardOf func(wallet.ID) uint32
	// Tree returns the Merkle tree of a local replica, or nil. If Tree and Keys are not set, the
	// service signs nothing.
	Tree func(shard uint32) *tree.Tree
	Keys CheckpointKeys
	// Jackpots, if set, returns the pots in this node's replica of the registry, and whether they
	// are still those from before a restore.
	Jackpots func() (accounts []*edgereelv1.JackpotAccount, restoring bool)
}

var _ edgereelv1connect.AuditServiceHandler = (*Service)(nil)

func (s *Service) replica(shard uint32) (Replica, error) {
	local, _ := s.Shards()
	i := slices.IndexFunc(local, func(r Replica) bool { return r.Shard == shard })
	if i < 0 {
		return Replica{}, &relay.NoReplicaError{Shard: shard}
	}
	return local[i], nil
}

// GetShards returns the head and the account totals of each local replica.
func (s *Service) GetShards(ctx context.Context, _ *edgereelv1.GetShardsRequest) (*edgereelv1.GetShardsResponse, error) {
	local, others := s.Shards()
	res := &edgereelv1.GetShardsResponse{Node: s.Node, OtherShards: others}
	if s.Jackpots != nil && !s.scopeOf(ctx, Replica{}).limited() {
		res.Jackpots, res.JackpotsRestoring = s.Jackpots()
	}
	patience := journalWait
	for _, r := range local {
		head, sums, pots, err := sumsAndPots(r.State)
		if err != nil {
			return nil, fmt.Errorf("sum shard %d: %w", r.Shard, err)
		}
		patience = awaitJournal(ctx, r.Journal, head.Seq, patience)
		m := &edgereelv1.ShardHead{
			Shard: r.Shard, Epoch: head.Epoch, ShardSeq: head.Seq, ShardHash: head.Hash.String(),
			Wallets: uint64(head.Wallets), OpenRounds: uint64(head.OpenRounds), Jackpots: jackpot.CounterMessages(pots),
		}
		if last, _ := r.Journal.Last(); last > 0 {
			b := BoundaryOf(r.Journal)
			m.FirstSeq, m.Pruned = b.Seq+1, PrunedHistory(b)
		}
		if s.scopeOf(ctx, r).limited() {
			m.Wallets, m.OpenRounds, m.Jackpots, sums = 0, 0, nil, nil // they include other operators
		}
		if j, ok := r.Journal.(interface{ WrittenOff() journal.Ranges }); ok {
			m.WrittenOff = SequenceRanges(j.WrittenOff())
		}
		for _, sum := range sums {
			m.Sums = append(m.Sums, &edgereelv1.CurrencySum{Currency: sum.Currency, SumMinor: sum.SumMinor})
		}
		res.Shards = append(res.Shards, m)
	}
	return res, nil
}

// awaitJournal waits until a journal has a record, and returns what is left of the patience. A replica
// applies entries before it journals them, and an auditor would take that for a journal that was cut short.
func awaitJournal(ctx context.Context, j Journal, seq uint64, patience time.Duration) time.Duration {
	for ; patience > 0; patience -= time.Millisecond {
		if last, _ := j.Last(); last >= seq || !wait.For(ctx, time.Millisecond) {
			break
		}
	}
	return patience
}

// BoundaryOf returns the end of a journal's pruned records.
func BoundaryOf(j Journal) journal.Boundary {
	if j, ok := j.(interface{ Boundary() journal.Boundary }); ok {
		return j.Boundary()
	}
	return journal.Boundary{}
}

// PrunedHistory converts a boundary to its API form, which is nil if nothing has been pruned.
func PrunedHistory(b journal.Boundary) *edgereelv1.PrunedHistory {
	if b.Seq == 0 {
		return nil
	}
	return &edgereelv1.PrunedHistory{ToSeq: b.Seq, Hash: wallet.Hash(b.Hash).String(), BeginsMs: b.BeginsMS}
}

// SequenceRanges converts ranges to their API form.
func SequenceRanges(ranges journal.Ranges) (converted []*edgereelv1.SequenceRange) {
	for _, r := range ranges {
		converted = append(converted, &edgereelv1.SequenceRange{FromSeq: r.First, ToSeq: r.Last})
	}
	return converted
}

// HashAt returns the value of the journal's hash chain after the record with the
// requested sequence number.
func (s *Service) HashAt(_ context.Context, req *edgereelv1.HashAtRequest) (*edgereelv1.HashAtResponse, error) {
	r, err := s.replica(req.GetShard())
	if err != nil {
		return nil, err
	}
	if pruned := PrunedHistory(BoundaryOf(r.Journal)); pruned != nil && pruned.GetToSeq() == req.GetShardSeq() {
		return &edgereelv1.HashAtResponse{ShardHash: pruned.GetHash()}, nil
	}
	rec, err := r.Journal.Get(req.GetShardSeq())
	if errors.Is(err, journal.ErrNotFound) {
		last, _ := r.Journal.Last()
		return nil, api.Refuse("unknown_seq", "the journal of shard %d ends at %d", req.GetShard(), last)
	}
	if err != nil {
		return nil, fmt.Errorf("read sequence %d: %w", req.GetShardSeq(), ReadError(req.GetShardSeq(), err))
	}
	return &edgereelv1.HashAtResponse{ShardHash: wallet.ChainHash(rec.Prev, rec.Leaf).String()}, nil
}

// ReadJournal streams the stored operations of a range.
func (s *Service) ReadJournal(ctx context.Context, req *edgereelv1.ReadJournalRequest, stream edgereelv1connect.AuditServiceReadJournalServerStream) error {
	r, err := s.replica(req.GetShard())
	if err != nil {
		return err
	}
	from, to := bounds(r.Journal, req.GetFromSeq(), req.GetToSeq())
	scope, seeds := s.scopeOf(ctx, r), revealer{service: s, state: r.State}
	batch, size := &edgereelv1.ReadJournalResponse{}, 0
	err = scan(r.Journal, from, to, func(rec journal.Record) error {
		batch.Entries = append(batch.Entries, seeds.reveal(scope.entry(&rec)))
		size += len(rec.Input) + len(rec.Result) + 128
		if len(batch.Entries) < batchEntries && size < batchBytes {
			return ctx.Err()
		}
		err := stream.Send(batch)
		batch, size = &edgereelv1.ReadJournalResponse{}, 0
		return err
	})
	if err == nil && len(batch.Entries) > 0 {
		err = stream.Send(batch)
	}
	if err != nil {
		return fmt.Errorf("stream the journal of shard %d: %w", req.GetShard(), err)
	}
	return nil
}

// scan calls Journal.Scan and adds an API error code to read errors, so that the
// gateway shows them to the client. An error from visit is returned unchanged.
func scan(j Journal, from, to uint64, visit func(journal.Record) error) error {
	next := from
	var visitErr error
	err := j.Scan(from, to, func(rec journal.Record) error {
		next, visitErr = rec.Seq+1, visit(rec)
		return visitErr
	})
	if visitErr != nil {
		return err
	}
	return ReadError(next, err)
}

// ReadError adds an error code to a failure to read the record at seq. The gateway hides
// the text of an error that has no code.
func ReadError(seq uint64, err error) error {
	var missing *journal.MissingError
	switch {
	case errors.As(err, &missing) && missing.Pruned:
		return api.Refuse("pruned", "%w", missing)
	case missing != nil:
		return api.Refuse("history_missing", "%w", missing)
	case errors.Is(err, journal.ErrArchived):
		return api.Refuse("archived", "%w", err)
	case storage.IsDamage(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, io.EOF):
		return api.Refuse("journal_corrupt", "the segment that holds sequence %d is corrupt or missing: %w", seq, err)
	}
	return err
}

// bounds clamps a range of sequence numbers to those in the journal. An upper bound of
// 0 means the end of the journal, and a lower bound of 0 its first record that is not pruned.
func bounds(j Journal, from, to uint64) (uint64, uint64) {
	last, _ := j.Last()
	if to == 0 || to > last {
		to = last
	}
	return cmp.Or(from, BoundaryOf(j).Seq+1), to
}
