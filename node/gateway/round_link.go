package gateway

import (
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
	link := ClaimsOf(ctx).RoundLink
	if link == nil {
		return nil, invalid("the token does not come from LinkRound")
	}
	res, err := l.showRound(ctx, link.Round, req.GetCursor())
	if err != nil {
		return nil, err
	}
	if res.Language = link.Language; req.GetCursor() != "" {
		return res, nil
	}
	texts, err := (&lobby{l.Gateway}).pageTexts(ctx, link.Language)
	res.LanguageFiles = texts.GetLanguageFiles()
	return res, err
}

func (l launches) showRound(ctx context.Context, round, cursor string) (*edgereelv1.GetLinkedRoundResponse, error) {
	ref, err := wallet.ParseRef(round)
	switch {
	case err != nil:
		return nil, invalid("%s", err)
	case l.cfg.ShowRound == nil:
		return nil, api.Refuse("not_here", "node %s has no journal", l.cfg.Node)
	}
	// The leader checks that the wallet is the operator's, and its position includes every acknowledged step.
	read := &edgereelv1.OperatorGetWalletResponse{}
	if err := l.route(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: ref.Wallet.String()}, read); err != nil {
		return nil, err
	}
	return l.cfg.ShowRound(ctx, ref, cursor, read.GetPosition().GetShardSeq())
}
