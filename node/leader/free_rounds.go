package leader

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) grantFreeRounds(ctx context.Context, call *Call, req *edgereelv1.GrantFreeRoundsRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := &wallet.GrantFreeRounds{
		Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id, Currency: req.GetCurrency(),
		GrantTerms: wallet.GrantTerms{
			GrantID: req.GetGrantId(), Games: req.GetGames(), StakeMinor: req.GetStakeMinor(), Rounds: req.GetRounds(),
			ExpiresAtMS: req.GetExpiresAtMs(), MaxWinMinor: req.GetMaxWinMinor(),
		},
	}
	var games []wallet.Catalogue
	var currency wallet.Currency
	res, err := s.commitKeyed(ctx, call, id, op, func(sh *wallet.Shard) (*wallet.Result, error) {
		games = modulesFor(sh, op.Operator)
		_, currency, _ = sh.Owner(id)
		return sh.DecidedCash(op)
	}, func() (wallet.Op, error) { return op, s.checkStakeMultiple(games, &op.GrantTerms, currency) })
	if err != nil {
		return nil, err
	}
	return &edgereelv1.GrantFreeRoundsResponse{Position: s.position(&res), Repeat: res.Repeat, Wallet: id.String()}, nil
}

// modulesFor returns the shard's games, each with the digest that an operator's players get.
func modulesFor(sh *wallet.Shard, operator string) []wallet.Catalogue {
	games := sh.Games()
	profile, _ := sh.OperatorProfile(operator)
	for i, g := range games {
		if version := profile.PinnedVersion(g.Game); version != "" {
			games[i].Digest, _ = sh.PinnedModule(g.Game, version)
		}
	}
	return games
}

// checkStakeMultiple refuses a stake that one of the grant's games would reject. The ledger
// cannot check this, because only a loaded module has the manifest.
func (s *Service) checkStakeMultiple(games []wallet.Catalogue, terms *wallet.GrantTerms, currency wallet.Currency) error {
	for _, g := range games {
		if !slices.Contains(terms.Games, g.Game) {
			continue
		}
		if module := s.cfg.Modules.Game(g.Digest); module != nil {
			if multiple := module.Manifest().StakeMultipleMinor; multiple > 0 && terms.StakeMinor%multiple != 0 {
				return refuse(wallet.CodeBadStake, "the stake is %s; game %q takes multiples of %s", currency.Text(terms.StakeMinor), g.Game, currency.Text(multiple))
			}
		}
	}
	return nil
}

func (s *Service) cancelFreeRounds(ctx context.Context, call *Call, req *edgereelv1.CancelFreeRoundsRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := &wallet.CancelFreeRounds{Meta: meta(call, req.GetReason()), Operator: call.Principal.GetOperator(), Wallet: id, GrantID: req.GetGrantId()}
	res, err := s.commitKeyed(ctx, call, id, op, func(sh *wallet.Shard) (*wallet.Result, error) { return sh.DecidedCash(op) },
		func() (wallet.Op, error) { return op, nil })
	if err != nil {
		return nil, err
	}
	return &edgereelv1.CancelFreeRoundsResponse{RoundsCancelled: res.Free.RoundsCancelled, Position: s.position(&res), Repeat: res.Repeat, Wallet: id.String()}, nil
}

func (s *Service) listFreeRounds(ctx context.Context, call *Call, req *edgereelv1.ListFreeRoundsRequest) (proto.Message, error) {
	found, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	v := found.View
	res := &edgereelv1.ListFreeRoundsResponse{Currency: v.Currency.Code, Exponent: uint32(v.Currency.Exponent), Position: s.position(found)}
	for _, g := range v.Grants {
		res.Grants = append(res.Grants, grantMessage(&g))
	}
	return res, nil
}

// playersGrants leaves out the grants that ended unplayed, which their player may never have seen.
func playersGrants(v *wallet.View) (active, ended []*edgereelv1.FreeRounds) {
	for _, g := range v.Grants {
		if g.State == wallet.GrantActive {
			active = append(active, grantMessage(&g))
		} else if g.RoundsPlayed > 0 {
			ended = append(ended, grantMessage(&g))
		}
	}
	return active, ended
}

func grantMessage(g *wallet.GrantView) *edgereelv1.FreeRounds {
	return &edgereelv1.FreeRounds{
		GrantId: g.GrantID, Games: g.Games, StakeMinor: g.StakeMinor, Rounds: g.Rounds, ExpiresAtMs: g.ExpiresAtMS, MaxWinMinor: g.MaxWinMinor,
		State: string(g.State), RoundsPlayed: g.RoundsPlayed, RoundsLeft: g.RoundsLeft, WonMinor: g.WonMinor,
	}
}

// freeRoundMessage returns nil for a paid round.
func freeRoundMessage(f *wallet.FreeResult) *edgereelv1.FreeRoundStep {
	if f.GrantID == "" {
		return nil
	}
	return &edgereelv1.FreeRoundStep{
		GrantId: f.GrantID, RoundsLeft: f.RoundsLeft, StakeMinor: f.StakeMinor, CappedMinor: f.CappedMinor, RoundCappedMinor: f.RoundCappedMinor,
	}
}

// freeRoundMetrics is an optional extension of Metrics.
type freeRoundMetrics interface {
	FreeStep(currency string, stakeMinor, winMinor int64)
}

// countFreeStep counts a free round's money separately, so that wins over stakes is still the RTP.
func (s *Service) countFreeStep(r *wallet.Result, mode string, opened bool) {
	s.cfg.Metrics.Step(r.Game, mode, r.Currency, opened, 0, 0)
	if m, ok := s.cfg.Metrics.(freeRoundMetrics); ok {
		m.FreeStep(r.Currency, r.Free.StakeMinor, r.WinMinor)
	}
}
