package trust

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/cluster/keystore"
	"github.com/edgereel/edgereel/storage"
)

// maxWriteOffs keeps write-offs from filling the trust record.
const maxWriteOffs = 1000

var errAlreadyWrittenOff = errors.New("the range is already written off")

// RecordWriteOff adds a confirmed loss of journal segments to the trust record and the
// audit log. digest is that of the last segment.
func (s *Service) RecordWriteOff(ctx context.Context, req *edgereelv1.WriteOffRequest, digest [32]byte) error {
	lost := storage.Range{First: req.GetSequences().GetFromSeq(), Last: req.GetSequences().GetToSeq()}
	e := eventOf(ctx, req)
	e.Action, e.About = "history written off", fmt.Sprintf("sequences %s of shard %d", lost, req.GetShard())
	err := s.changeAsked(ctx, e, func(_ *keystore.View, next *keystore.Record) error {
		switch {
		case !s.Registry.State().AtLedger6():
			return api.Refuse("not_activated", "the cluster still follows the rules of an earlier release")
		case slices.Contains(next.WriteOffsOf(req.GetShard()), storage.WriteOff{Range: lost, Digest: digest}):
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
