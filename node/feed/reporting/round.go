package reporting

import (
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	meshrelay "github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// GetRound adds the game's output to each step, so that the database need not store it.
func (r *Relay) GetRound(ctx context.Context, req *edgereelv1.GetRoundRequest) (*edgereelv1.GetRoundResponse, error) {
	res, err := relay(ctx, r, r.service.GetRound, req)
	if err != nil {
		return nil, err
	}
	shard := res.GetRound().GetShard()
	local := r.Replica(shard)
	if local == nil {
		return nil, &meshrelay.NoReplicaError{Shard: shard}
	}
	last, _ := local.Journal.Last()
	for _, step := range res.GetSteps() {
		if step.GetSeq() > last || ctx.Err() != nil {
			return nil, api.Refuse("not_here", "this node has not read record %d of shard %d yet", step.GetSeq(), shard)
		}
		if err := addOutput(local.Journal, res, step); err != nil {
			r.Log.WarnContext(ctx, "cannot read a step of a round", "shard", shard, "seq", step.GetSeq(), "error", err)
		}
	}
	return res, nil
}

func addOutput(journal *journal.Journal, res *edgereelv1.GetRoundResponse, step *edgereelv1.ReportedStep) error {
	record, err := journal.Get(step.GetSeq())
	if err != nil {
		return err
	}
	op, err := wallet.DecodeOp(record.Input)
	if err != nil {
		return err
	}
	result, err := wallet.DecodeResult(record.Result)
	if err != nil {
		return err
	}
	// Just after a restore, the database can name a sequence that another round now has.
	if result.Epoch != step.GetEpoch() || (wallet.Ref{Wallet: result.Wallet, Number: result.Round}).String() != res.GetRound().GetRound() {
		return nil
	}
	switch o := op.(type) {
	case *wallet.Play:
		step.Step, step.Action, step.Choice, step.Output, step.UnitStake = o.Step, o.Action, o.Choice, o.Presentation, o.UnitStake
	case *wallet.PayJackpot:
		step.Kind, step.Jackpot = result.Kind.String(), jackpot.PrizeMessage(result.Jackpot) // the feed calls it a play
	default:
		return nil
	}
	step.RoundWinFraction, step.CarriedMinor = result.Carry.RoundWinFraction, result.Carry.CarriedMinor
	if !result.Casino.Bet.IsZero() {
		res.CasinoRound = result.Casino.Bet.String()
	}
	return nil
}
