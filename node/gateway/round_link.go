package gateway

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

const roundLinkTTL = 15 * time.Minute

// roundLinkSuffix follows the URL of the round's game. Package gamesite redirects a request with
// this query to the play page, unless the game's front end can show the round.
const roundLinkSuffix = "?edgereel-round#round="

func (l launches) LinkRound(ctx context.Context, req *edgereelv1.LinkRoundRequest) (*edgereelv1.LinkRoundResponse, error) {
	if _, sentToCasino := wallet.ParseCasinoID(req.GetRound()); sentToCasino {
		const hint = "Find its round with LookUpTransaction, `edgereel wallet transaction` or `edgereel report round`."
		return nil, api.RefuseWithHint("invalid", hint, "%s is a casino's id, not a round's", req.GetRound())
	}
	tag, err := parseLanguage(req.GetLanguage())
	if err != nil {
		return nil, err
	}
	round, err := l.showRound(ctx, req.GetRound(), "")
	if err != nil {
		return nil, err
	}
	issuer, err := l.issuer()
	if err != nil {
		return nil, err
	}
	by, now := ClaimsOf(ctx), l.cfg.Now().Truncate(time.Second) // tokens count whole seconds
	issuer.Now = func() time.Time { return now }
	text, err := issuer.RoundLinkBy(by, token.RoundLink{Round: round.GetRound(), Language: tag}, roundLinkTTL)
	if err != nil {
		return nil, fmt.Errorf("sign a round link: %w", err)
	}
	page := l.cfg.PageURL(by.Operator, round.GetGame(), round.GetModuleDigest())
	return &edgereelv1.LinkRoundResponse{Url: page + roundLinkSuffix + text, ExpiresAtMs: now.Add(roundLinkTTL).UnixMilli()}, nil
}

func (l launches) GetLinkedRound(ctx context.Context, req *edgereelv1.GetLinkedRoundRequest) (*edgereelv1.GetLinkedRoundResponse, error) {
	asked := cmp.Or(ClaimsOf(ctx).RoundLink, &token.RoundLink{Round: req.GetRound(), Language: req.GetLanguage()})
	tag, err := parseLanguage(asked.Language)
	if err != nil {
		return nil, err
	}
	res, err := l.showRound(ctx, asked.Round, req.GetCursor())
	if err != nil {
		return nil, err
	}
	if bound := admitted(ctx).principal.GetGame(); bound != "" && bound != res.GetGame() {
		return nil, api.Refuse("wrong_game", "the token is for the game %s", bound)
	}
	for _, step := range res.GetSteps() {
		step.TierName = tierName(l.cfg.Brands.Registered(res.GetOperator()), step.GetJackpot())
	}
	if res.Language = tag; req.GetCursor() != "" {
		return res, nil
	}
	if l.cfg.Rules != nil {
		res.RulesJson, _ = l.cfg.Rules(res.GetModuleDigest(), tag) // without them, the round has the module's names
	}
	if ClaimsOf(ctx).RoundLink == nil {
		return res, nil
	}
	texts, err := (&lobby{l.Gateway}).pageTexts(ctx, tag)
	res.LanguageFiles = texts.GetLanguageFiles()
	return res, err
}

func tierName(profile *wallet.Operator, prize *edgereelv1.JackpotPrize) string {
	for _, pool := range profile.Jackpots() {
		if pool.ID == prize.GetPool() {
			return pool.DisplayName(prize.GetTier())
		}
	}
	return prize.GetTier()
}

func (l launches) showRound(ctx context.Context, round, cursor string) (*edgereelv1.GetLinkedRoundResponse, error) {
	ref, err := wallet.ParseRef(round)
	switch own := admitted(ctx).principal.GetWallet(); {
	case err != nil:
		return nil, invalid("%s", err)
	case admitted(ctx).demo:
		return nil, api.Refuse("unknown_round", "a demo's rounds are not in the ledger")
	case own != "" && own != ref.Wallet.String():
		return nil, api.Refuse("wrong_wallet", "the round belongs to another wallet")
	case l.cfg.ShowRound == nil:
		return nil, api.Refuse("not_here", "node %s has no journal", l.cfg.Node)
	case ClaimsOf(ctx).AuditsCluster():
		return l.cfg.ShowRound(ctx, ref, cursor, 0)
	}
	// The leader checks that the wallet is the operator's, and its position includes every acknowledged step.
	read := &edgereelv1.OperatorGetWalletResponse{}
	if err := l.route(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: ref.Wallet.String()}, read); err != nil {
		return nil, err
	}
	return l.cfg.ShowRound(ctx, ref, cursor, read.GetPosition().GetShardSeq())
}
