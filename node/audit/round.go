package audit

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// maxRoundBytes keeps a response within the limit of a relayed call.
const maxRoundBytes = 3 << 20

// ExportRound returns the records of one round, and a proof of them if the request asks for one.
func (s *Service) ExportRound(ctx context.Context, req *edgereelv1.ExportRoundRequest) (*edgereelv1.ExportRoundResponse, error) {
	ref, err := wallet.ParseRef(req.GetRound())
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	r, err := s.replica(s.shardOf(ref.Wallet))
	if err != nil {
		return nil, err
	}
	in := s.scopeOf(ctx, r)
	head, round, err := findRound(ctx, r, in, ref)
	res := &edgereelv1.ExportRoundResponse{Shard: r.Shard, Epoch: head.Epoch, HeadSeq: head.Seq}
	switch {
	case needsScan(err) && !req.GetWithProof():
		res.NeedsScan = err.Error()
		return res, nil
	case err != nil:
		return nil, searchError(ref, err)
	case round == nil:
		return res, nil
	case in.withholds(round.steps[0].rec.Seq, round.steps[0].op):
		return nil, api.RefuseWithHint("round_open", "Export it once it has closed. The wallet's statement shows its steps so far.",
			"round %s is still open, and its records would reveal its hidden draws", ref)
	}
	seeds := revealer{service: s, state: r.State}
	var seed []byte
	for _, o := range round.all() {
		entry := scope{}.entry(&o.rec)
		if o == round.opening && round.closing == nil {
			seed = seeds.reveal(entry).GetSeed()
		}
		res.Entries = append(res.Entries, entry)
	}
	if req.GetWithProof() {
		if res.ProofJson, err = s.prove(ctx, r, ref, round, seed); err != nil {
			return nil, err
		}
	}
	switch {
	case proto.Size(res) <= maxRoundBytes:
	case req.GetWithProof():
		return nil, tooLarge(ref)
	default:
		res.Entries, res.NeedsScan = nil, "the round is too large for one response"
	}
	return res, nil
}

func (s *Service) shardOf(id wallet.ID) uint32 {
	if s.ShardOf == nil {
		local, _ := s.Shards()
		return local[0].Shard
	}
	return s.ShardOf(id)
}

// findRound returns no records for a round that does not exist or is outside the scope.
func findRound(ctx context.Context, r Replica, in scope, ref wallet.Ref) (head wallet.Head, _ *roundRecords, _ error) {
	var v wallet.View
	var exists bool
	r.State.View(func(sh *wallet.Shard) {
		head = sh.Head()
		v, exists = sh.View(ref.Wallet)
	})
	if !exists || !in.hasWallet(ref.Wallet) {
		return head, nil, nil
	}
	if err := tree.AwaitRecord(ctx, r.Journal, v.LastSeq); err != nil {
		return head, nil, api.Refuse("unavailable", "%s", err)
	}
	h, err := newHistory(ctx, r.Journal, v.LastSeq)
	if err != nil {
		return head, nil, err
	}
	round, err := h.round(ref.Number, v.Sessions)
	return head, round, err
}

// needsScan reports whether no replica's links can lead to the records that a search needs.
func needsScan(err error) bool {
	missing, _ := errors.AsType[*journal.MissingError](err)
	return errors.Is(err, errUnlinked) || errors.Is(err, errCommitmentUnlinked) || missing != nil && missing.WrittenOff
}

func searchError(ref wallet.Ref, err error) error {
	if needsScan(err) {
		return api.Refuse("no_proof", "round %s has no proof: %s", ref, err)
	}
	if missing, ok := errors.AsType[*journal.MissingError](err); ok && missing.Pruned {
		return api.Refuse("pruned", "round %s or its session precedes the history that is kept: %w", ref, missing)
	}
	if unread, ok := errors.AsType[*unreadError](err); ok {
		err = ReadError(unread.seq, unread.err)
	}
	return fmt.Errorf("find round %s: %w", ref, err)
}

func tooLarge(ref wallet.Ref) error {
	return api.Refuse("no_proof", "round %s has no proof, because the file would exceed %d MiB", ref, maxRoundBytes>>20)
}
