package leader

import (
	"context"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/telemetry/spans"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// position returns a result's position in the ledger.
func (s *Service) position(r *wallet.Result) *edgereelv1.Position {
	return &edgereelv1.Position{
		Shard: s.cfg.Shard, Epoch: r.Epoch, ShardSeq: r.Seq, ShardHash: r.Hash.String(), WalletSeq: r.WalletSeq,
		ShardTimeMs: r.TimeMS, ReceiptSalt: r.Salt.String(), Node: s.cfg.Node,
	}
}

// WalletMessage converts a wallet view to its API message.
func WalletMessage(v *wallet.View) *edgereelv1.Wallet {
	w := &edgereelv1.Wallet{
		Wallet: v.Wallet.String(), Currency: v.Currency.Code, Exponent: uint32(v.Currency.Exponent),
		BalanceMinor: v.BalanceMinor, HeldMinor: v.HeldMinor, DebtMinor: v.DebtMinor, WalletSeq: v.Seq,
	}
	w.FreeRounds, w.EndedFreeRounds = playersGrants(v)
	w.CarryFraction, w.Seamless, w.ReservedMinor = v.CarryFraction, v.Seamless, v.ReservedMinor
	w.Limits, w.RealityCheck = limitMessages(v.Limits), realityMessage(v.Reality)
	if !v.NextCommitment.IsZero() {
		w.NextCommitment = v.NextCommitment.String()
	}
	for _, ses := range v.Sessions {
		m := &edgereelv1.Session{
			Session: ref(v.Wallet, ses.Session), Game: ses.Game, Commitment: ses.Commitment.String(),
			ClientSeed: ses.ClientSeed, NextStep: ses.NextStep, Rounds: ses.Rounds,
		}
		if r := ses.Round; r != nil {
			m.OpenRound = roundMessage(v.Wallet, r)
		}
		w.Sessions = append(w.Sessions, m)
	}
	return w
}

func roundMessage(id wallet.ID, r *wallet.RoundView) *edgereelv1.Round {
	return &edgereelv1.Round{
		Round: ref(id, r.Round), ModuleDigest: r.Digest.String(), Mode: r.Mode, StakeMinor: r.StakeMinor,
		WinSoFarMinor: r.WinMinor, WinSoFarFraction: r.WinFraction, NextActions: r.NextActions, Frozen: r.Frozen, GrantId: r.GrantID,
		CasinoRound: casinoRound(r.Bet), Jackpot: jackpot.PrizeMessage(r.Jackpot), JackpotPending: r.Jackpot.Pending,
	}
}

func casinoRound(bet wallet.BetID) string {
	if bet.IsZero() {
		return ""
	}
	return bet.String()
}

func ref(id wallet.ID, number uint64) string { return wallet.Ref{Wallet: id, Number: number}.String() }

// stepResponse responds to a committed step, once any jackpot that it has claimed is decided. The
// response has the step's secrets only if the step closed its round, or if closedSince is set.
func (s *Service) stepResponse(ctx context.Context, res *wallet.Result, op wallet.Op, closedSince bool) (proto.Message, error) {
	res, err := s.withPrize(ctx, res)
	if err != nil {
		return nil, err
	}
	response := s.playResponse(res, op)
	if res.RoundOpen && !closedSince && (s.cfg.HidesDraws == nil || s.cfg.HidesDraws(res.Digest)) {
		withholdDraws(response)
	}
	return response, nil
}

// withholdDraws removes the two fields with which a player could test a guess of a step's draws
// (PROTOCOL 59). The salt would allow that through the chain hash, which covers the step's record.
func withholdDraws(step *edgereelv1.PlayResponse) {
	step.DrawsDigest = ""
	if position := step.GetPosition(); position != nil {
		position.ReceiptSalt = ""
	}
}

// playResponse builds the response to a step. It is identical for the first execution
// and every retry.
func (s *Service) playResponse(r *wallet.Result, op wallet.Op) *edgereelv1.PlayResponse {
	// One allocation holds both messages.
	both := &struct {
		response edgereelv1.PlayResponse
		reality  edgereelv1.RealityCheck
	}{}
	both.response = edgereelv1.PlayResponse{
		WinMinor: r.WinMinor, CostMinor: r.CostMinor, BalanceMinor: r.ShownBalanceMinor(), Position: s.position(r),
		Round: ref(r.Wallet, r.Round), Step: r.Step, RoundOpen: r.RoundOpen, RoundWinMinor: r.RoundWinMinor,
		NextActions: r.NextActions, ModuleDigest: r.Digest.String(), DrawsDigest: r.DrawsDigest.String(),
		Jackpot: jackpot.PrizeMessage(r.Jackpot), Incident: r.Incident, FreeRound: freeRoundMessage(&r.Free),
		UnitStake: r.Carry.UnitStake, StakeMinor: r.Carry.StakeMinor, RoundWinFraction: r.Carry.RoundWinFraction,
		CarriedMinor: r.Carry.CarriedMinor, CarryFraction: r.Carry.Fraction, CasinoRound: casinoRound(r.Casino.Bet),
	}
	if play, ok := op.(*wallet.Play); ok {
		both.response.Presentation = play.Presentation
		both.response.JackpotTerms = append([]byte(nil), play.Jackpot.Terms...)
		both.response.JackpotPotMinor = r.PotMinor
	}
	if r.Reality.Valid {
		both.reality.NetMinor, both.reality.ElapsedMs = r.Reality.NetMinor, r.Reality.ElapsedMS
		both.response.RealityCheck = &both.reality
	}
	return &both.response
}

// record adds two trace spans for an operation: "commit", from its proposal to its
// commit, and the nested "apply".
func record(ctx context.Context, shard uint32, a *consensus.Answer) {
	span := trace.SpanFromContext(ctx)
	if a.Proposed.IsZero() || !span.IsRecording() {
		return
	}
	tracer := span.TracerProvider().Tracer("edgereel/consensus")
	commitCtx, commit := tracer.Start(ctx, "commit", trace.WithTimestamp(a.Proposed),
		trace.WithAttributes(attribute.String("shard_seq", strconv.FormatUint(a.Seq, 10))))
	spans.SetShard(commitCtx, shard)
	spans.SetGame(ctx, a.Game)
	_, apply := tracer.Start(commitCtx, "apply", trace.WithTimestamp(a.Applying))
	apply.End(trace.WithTimestamp(a.Applied))
	commit.End(trace.WithTimestamp(a.Committed))
}

// traceGame adds a step's game to its span. A refused step has no result that names the game.
func (s *Service) traceGame(ctx context.Context, sess wallet.Ref, game string) {
	if !trace.SpanFromContext(ctx).IsRecording() {
		return
	}
	if game != "" {
		spans.SetGame(ctx, game)
		return
	}
	in := inspectors.Get().(*wallet.Inspector)
	defer inspectors.Put(in)
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if in.Load(sh, sess.Wallet) {
			spans.SetGame(ctx, in.Game(sess.Number))
		}
	})
}
