package history

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/storage/journal"
)

// WriteOff records that a range of segments is lost, once every voter has confirmed it.
func (s *Service) WriteOff(ctx context.Context, req *edgereelv1.WriteOffRequest) (*edgereelv1.WriteOffResponse, error) {
	lost := journal.Range{First: req.GetSequences().GetFromSeq(), Last: req.GetSequences().GetToSeq()}
	voters := s.Voters(req.GetShard())
	switch {
	case strings.TrimSpace(req.GetReason()) == "":
		return nil, api.Refuse("invalid", "a write-off needs a reason")
	case len(voters) == 0:
		return nil, api.Refuse("unknown_shard", "there is no shard %d", req.GetShard())
	case s.Journal(req.GetShard()) == nil: // its list of voters could be out of date
		return nil, &relay.NoReplicaError{Shard: req.GetShard()}
	}
	var digest [32]byte
	var refusal error
	s.askEach(ctx, voters, question{Shard: req.GetShard(), ConfirmLost: &lost}, func(r response) bool {
		switch {
		case r.err != nil:
			refusal = api.Refuse("not_lost", "voter %s could not be asked for sequences %s: %s", r.voter, lost, r.err)
		case r.Objection != "":
			refusal = api.Refuse("not_lost", "voter %s does not confirm the loss of sequences %s: %s", r.voter, lost, r.Objection)
		}
		digest = cmp.Or(digest, r.Digest)
		return refusal == nil
	})
	if refusal != nil {
		return nil, refusal
	}
	return &edgereelv1.WriteOffResponse{}, s.Record(ctx, req, digest)
}

// ConfirmRootless returns nil only if every voter responds that it has neither a segment in the
// range nor the Merkle root of one. No voter can then have signed a checkpoint over them.
func (s *Service) ConfirmRootless(ctx context.Context, shard uint32, lost journal.Range) (objection error) {
	voters := s.Voters(shard)
	if len(voters) == 0 {
		return fmt.Errorf("the voters of shard %d are unknown", shard)
	}
	s.askEach(ctx, voters, question{Shard: shard, Roots: true}, func(r response) bool {
		switch {
		case r.err != nil:
			objection = fmt.Errorf("voter %s could not be asked for the root: %w", r.voter, r.err)
		case r.RootsSeq >= lost.First || len(r.held().Within(lost)) > 0:
			objection = fmt.Errorf("voter %s may still supply the root", r.voter)
		}
		return objection == nil
	})
	return objection
}
