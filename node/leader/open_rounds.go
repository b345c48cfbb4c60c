package leader

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// listOpenRounds scans a frozen view of the open rounds while the shard keeps running.
// Only one search runs at a time, because each uses memory and a CPU core.
func (s *Service) listOpenRounds(ctx context.Context, call *Call, req *edgereelv1.ListOpenRoundsRequest) (proto.Message, error) {
	if s.cfg.Freeze == nil {
		return nil, refuse("unknown_procedure", "this shard does not support listing rounds")
	}
	select {
	case s.searching <- struct{}{}:
		defer func() { <-s.searching }()
	case <-ctx.Done():
		return nil, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDeadline, Err: errors.New("timed out waiting for another search")}
	}
	state := s.cfg.Freeze()
	defer state.Release()
	rounds, total, err := state.OpenRounds(call.Principal.GetOperator(), req.GetMinAgeSeconds()*1000, int(req.GetLimit()))
	if err != nil {
		return nil, err
	}
	head := state.Head()
	res := &edgereelv1.ListOpenRoundsResponse{Total: uint64(total), Positions: []*edgereelv1.Position{{
		Shard: s.cfg.Shard, Epoch: head.Epoch, ShardSeq: head.Seq, ShardHash: head.Hash.String(), ShardTimeMs: head.TimeMS, Node: s.cfg.Node,
	}}}
	for i := range rounds {
		r := &rounds[i]
		res.Rounds = append(res.Rounds, &edgereelv1.OpenRound{
			Wallet: r.Wallet.String(), Currency: r.Currency.Code, Exponent: uint32(r.Currency.Exponent), Session: ref(r.Wallet, r.Session),
			Game: r.Game, Round: roundMessage(r.Wallet, &r.RoundView), HeldMinor: r.HeldMinor, SessionOpenedAtMs: r.OpenedMS,
			Abandoned: r.Abandoned, Approver: r.Approver,
		})
	}
	return res, nil
}
