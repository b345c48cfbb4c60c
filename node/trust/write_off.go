package trust

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage/journal"
)

// maxWriteOffs keeps write-offs from filling the trust record.
const maxWriteOffs = 1000

var errAlreadyWrittenOff = errors.New("the range is already written off")

// RecordWriteOff adds a confirmed loss of journal segments to the trust record and the
// audit log. digest is that of the last segment.
func (s *Service) RecordWriteOff(ctx context.Context, req *edgereelv1.WriteOffRequest, digest [32]byte) error {
	lost := journal.Range{First: req.GetSequences().GetFromSeq(), Last: req.GetSequences().GetToSeq()}
	e := eventOf(ctx, req)
	e.Action, e.About = "history written off", fmt.Sprintf("sequences %s of shard %d", lost, req.GetShard())
	err := s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		switch {
		case slices.Contains(next.WriteOffsOf(req.GetShard()), journal.WriteOff{Range: lost, Digest: digest}):
			return errAlreadyWrittenOff
		case len(next.WriteOffs) >= maxWriteOffs:
			return api.Refuse("invalid", "the cluster has reached its limit of %d write-offs", maxWriteOffs)
		}
		next.WriteOffs = append(next.WriteOffs, keystore.WriteOff{Shard: req.GetShard(), FromSeq: lost.First, ToSeq: lost.Last, Digest: digest[:]})
		return nil
	})
	if errors.Is(err, errAlreadyWrittenOff) {
		return nil
	}
	return err
}

// PublishPlaceholder adds a placeholder to the trust record, once every voter has confirmed it.
func (s *Service) PublishPlaceholder(ctx context.Context, p keystore.Placeholder) error {
	return s.publish(ctx, "a placeholder", question{Placeholder: &p}, func() bool { return s.Store.View().Record().HasPlaceholder(p) })
}

func (s *Service) recordPlaceholder(ctx context.Context, peer string, p keystore.Placeholder) error {
	if peer != s.Store.Config().Node && !s.Trusts(peer) {
		return access.Forbidden(peer, "a placeholder")
	}
	lost := journal.Range{First: p.FromSeq, Last: p.ToSeq}
	e := keystore.Event{By: "node " + peer, Action: "history left out of checkpoints", About: fmt.Sprintf("sequences %s of shard %d", lost, p.Shard)}
	err := s.change(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		kept := journal.Ranges{}.With(lost)
		for _, w := range next.WriteOffsOf(p.Shard) {
			kept = kept.Without(w.Range)
		}
		switch {
		case next.HasPlaceholder(p):
			return errAlreadyWrittenOff
		case p.ToSeq < p.FromSeq || len(kept) > 0 || len(p.Chain) != sha256.Size:
			return fmt.Errorf("%s are not written off", e.About)
		case len(next.Placeholders) >= maxWriteOffs:
			return fmt.Errorf("the cluster has reached its limit of %d placeholders", maxWriteOffs)
		}
		next.Placeholders = append(next.Placeholders, p)
		return nil
	})
	if errors.Is(err, errAlreadyWrittenOff) {
		return nil
	}
	return err
}
