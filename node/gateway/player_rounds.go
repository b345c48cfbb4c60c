package gateway

import (
	"cmp"
	"context"
	"strconv"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// historyLines is how many statement lines one page of a player's rounds covers.
const historyLines = 200

func (l *lobby) ListPlayerRounds(ctx context.Context, req *edgereelv1.ListPlayerRoundsRequest) (*edgereelv1.ListPlayerRoundsResponse, error) {
	switch bound := admitted(ctx).principal.GetGame(); {
	case req.GetGame() == "":
		return nil, invalid("game is missing")
	case bound != "" && bound != req.GetGame():
		return nil, api.Refuse("wrong_game", "the token is for the game %s", bound)
	case admitted(ctx).demo:
		return &edgereelv1.ListPlayerRoundsResponse{}, nil
	}
	ask := &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: historyLines, Cursor: req.GetCursor(), NewestFirst: true}
	if req.GetCursor() != "" { // every launch reads the first page, and must not wait for a search of the archive
		ask.SkipToGame = req.GetGame()
	}
	page := &edgereelv1.GetStatementResponse{}
	if err := l.route(ctx, ask, page); err != nil {
		return nil, err
	}
	return playerRounds(page, req.GetGame()), nil
}

// playerRounds sums statement lines, newest first, by round. A wallet's rounds in one game
// never overlap, so only the oldest can continue on the next page.
func playerRounds(page *edgereelv1.GetStatementResponse, game string) *edgereelv1.ListPlayerRoundsResponse {
	res := &edgereelv1.ListPlayerRoundsResponse{NextCursor: page.GetNextCursor()}
	var round *edgereelv1.PlayerRound
	var latestSeq uint64
	staked := false
	for _, line := range page.GetLines() {
		if line.GetGame() != game || line.GetRound() == "" {
			continue
		}
		if line.GetRound() != round.GetRound() {
			round, latestSeq, staked = &edgereelv1.PlayerRound{Round: line.GetRound(), TimeMs: line.GetTimeMs(), Delivery: line.GetDelivery()}, line.GetWalletSeq(), false
			res.Rounds = append(res.Rounds, round)
		}
		round.CostMinor += max(line.GetCostMinor(), 0)
		round.PaidMinor += line.GetPaidMinor() - min(line.GetCostMinor(), 0) // a refund has a negative cost
		round.GrantId, round.Resolution = cmp.Or(round.GetGrantId(), line.GetGrantId()), cmp.Or(round.GetResolution(), line.GetResolution())
		round.Jackpot = cmp.Or(round.GetJackpot(), line.GetJackpot())
		if line.GetKind() == wallet.KindPlay.String() {
			round.LastStep = max(round.GetLastStep(), line.GetStep())
		}
		if line.GetStakeMinor() > 0 {
			round.Session, round.FirstStep, round.Mode, round.StakeMinor = line.GetSession(), line.GetStep(), line.GetMode(), line.GetStakeMinor()
		}
		staked = staked || line.GetCostMinor() > 0 || line.GetFreeStakeMinor() > 0
	}
	switch n := len(res.GetRounds()); {
	case n == 0 || staked || res.GetNextCursor() == "":
	case n == 1:
		round.Partial = true
	default:
		res.Rounds, res.NextCursor = res.GetRounds()[:n-1], strconv.FormatUint(latestSeq, 10)
	}
	return res
}
