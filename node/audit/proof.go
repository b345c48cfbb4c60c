package audit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/note"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// maxOldSizes limits GetCheckpointRequest.old_sizes, because each can cost a segment read.
const maxOldSizes = 16

// CheckpointKeys holds the keys that sign checkpoints.
type CheckpointKeys interface {
	// CheckpointSigner returns this node's key, once CheckpointKeys lists it.
	CheckpointSigner(ctx context.Context) (note.Signer, error)
	// CheckpointKeys returns the verifier keys of all present and former voters.
	CheckpointKeys() []string
}

// signedTree is a confirmed position of a shard. It must be closed.
type signedTree struct {
	*tree.View

	checkpoint checkpoint.Checkpoint
	note       string
}

// sign signs a shard's newest confirmed position, which is at least minSeq (PROTOCOL 51).
func (s *Service) sign(ctx context.Context, r Replica, minSeq uint64) (*signedTree, error) {
	var t *tree.Tree
	if s.Tree != nil {
		t = s.Tree(r.Shard)
	}
	if t == nil {
		return nil, api.Refuse("not_here", "this node has no Merkle tree of shard %d", r.Shard)
	}
	signer, err := s.Keys.CheckpointSigner(ctx)
	if err != nil {
		return nil, fmt.Errorf("get the checkpoint key: %w", err)
	}
	var head wallet.Head
	r.State.View(func(sh *wallet.Shard) { head = sh.Head() })
	view, err := t.Confirmed(ctx, minSeq)
	if err != nil {
		return nil, treeError(err)
	}
	signed := &signedTree{View: view, checkpoint: checkpoint.Checkpoint{
		Origin: checkpoint.Origin{Cluster: head.Cluster, Shard: r.Shard, Epoch: head.Epoch}, Size: view.Size, Root: view.Root,
	}}
	if view.Epoch != head.Epoch {
		err = api.Refuse("unavailable", "this node's replica of shard %d is still catching up", r.Shard)
	} else {
		signed.note, err = signed.checkpoint.Sign(signer)
	}
	if err != nil {
		view.Close()
		return nil, err
	}
	return signed, nil
}

func treeError(err error) error {
	if errors.Is(err, tree.ErrNotReady) {
		return api.Refuse("unavailable", "%w", err)
	}
	if errors.Is(err, tree.ErrInGap) {
		return api.Refuse("no_proof", "%w", err)
	}
	if unread, ok := errors.AsType[*tree.ReadError](err); ok {
		return ReadError(unread.Seq, err)
	}
	return err
}

// GetCheckpoint signs a shard's position, and proves that it extends earlier ones.
func (s *Service) GetCheckpoint(ctx context.Context, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
	if len(req.GetOldSizes()) > maxOldSizes || slices.Contains(req.GetOldSizes(), 0) {
		return nil, api.Refuse("invalid", "old_sizes may have at most %d entries, and none may be 0", maxOldSizes)
	}
	r, err := s.replica(req.GetShard())
	if err != nil {
		return nil, err
	}
	signed, err := s.sign(ctx, r, 0)
	if err != nil {
		return nil, err
	}
	defer signed.Close()
	res := &edgereelv1.GetCheckpointResponse{Checkpoint: signed.note, Keys: s.Keys.CheckpointKeys()}
	for _, size := range req.GetOldSizes() {
		proof := &edgereelv1.ConsistencyProof{}
		if size < uint64(signed.Size) {
			hashes, err := signed.Consistency(ctx, int64(size))
			if journal.IsPruned(err) {
				return nil, api.RefuseWithHint("pruned", "Move that checkpoint out of the directory, and keep it elsewhere.",
					"the checkpoint of %d records ends in history that was deleted after the retention term", size)
			}
			if err != nil {
				return nil, treeError(err)
			}
			proof.Hashes = checkpoint.Bytes(hashes)
		}
		res.Proofs = append(res.Proofs, proof)
	}
	return res, nil
}

// prove returns the proof file of a round. It refuses an open round, whose state can hold
// outcomes that the player has not seen yet.
func (s *Service) prove(ctx context.Context, r Replica, ref wallet.Ref, round *roundRecords, seed []byte) (string, error) {
	if !round.ended() {
		return "", api.Refuse("round_open", "round %s has no proof yet, because it is still open", ref)
	}
	records := round.all()
	signed, err := s.sign(ctx, r, records[len(records)-1].rec.Seq)
	if err != nil {
		return "", err
	}
	defer signed.Close()
	file := roundproof.File{Schema: roundproof.Schema, Kind: roundproof.Kind, Round: ref.String(), Checkpoint: signed.note, Seed: seed}
	for _, o := range records {
		path, err := signed.Inclusion(ctx, o.rec.Seq)
		if err != nil {
			return "", treeError(err)
		}
		file.Records = append(file.Records, roundproof.Record{
			Epoch: o.rec.Epoch, ShardSeq: o.rec.Seq, Salt: o.rec.Salt[:], Input: o.rec.Input, Result: o.rec.Result, Path: checkpoint.Bytes(path),
		})
	}
	if err := file.CheckPaths(signed.checkpoint); err != nil {
		return "", api.Refuse("journal_corrupt", "round %s has no proof on this node: %s", ref, err)
	}
	text, err := json.Marshal(file)
	switch {
	case err != nil:
		return "", fmt.Errorf("encode the proof: %w", err)
	case len(text) > maxRoundBytes:
		return "", tooLarge(ref)
	}
	return string(text) + "\n", nil
}
