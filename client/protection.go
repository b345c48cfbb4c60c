package client

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// ListBlocks returns a player's wallets and the blocks that are in force.
func (o *Operator) ListBlocks(ctx context.Context, player string) (*edgereelv1.ListBlocksResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_blocks", timeout: operateCall}, (*node).ListBlocks, &edgereelv1.ListBlocksRequest{Player: player})
}

// MatchPlayers reports which player IDs have a wallet, and which resemble an ID that has one.
func (o *Operator) MatchPlayers(ctx context.Context, request *edgereelv1.MatchPlayersRequest) (*edgereelv1.MatchPlayersResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "match_players", timeout: operateCall}, (*node).MatchPlayers, request)
}

// SetLimits changes a wallet's loss and time limits. A stricter limit applies at once, and
// a looser one after 24 hours. GetWallet lists them.
func (o *Operator) SetLimits(ctx context.Context, request *edgereelv1.SetLimitsRequest) (*edgereelv1.SetLimitsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_limits", timeout: operateCall}, (*node).SetLimits, request)
}

// SignOut revokes a player's tokens and launch URLs in all their wallets. Open rounds stay open.
func (o *Operator) SignOut(ctx context.Context, request *edgereelv1.SignOutRequest) (*edgereelv1.SignOutResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "sign_out", timeout: operateCall}, (*node).SignOut, request)
}

// ErasePlayer closes a player's wallets, and removes the link between them and the player ID. It
// cannot be undone.
func (o *Operator) ErasePlayer(ctx context.Context, request *edgereelv1.ErasePlayerRequest) (*edgereelv1.ErasePlayerResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "erase_player", timeout: operateCall}, (*node).ErasePlayer, request)
}

// Limit returns the kind of player limit that refused a round, such as "daily_loss", and
// when play can resume. The time is zero if waiting does not help.
func (e *Error) Limit() (kind string, resumeAt time.Time) {
	detail := api.DetailOf(e.Err)
	if ms := detail.GetResumeAtMs(); ms != 0 {
		resumeAt = time.UnixMilli(ms)
	}
	return detail.GetLimit(), resumeAt
}

// Block returns what the player may be told about the block that refused a call, or nil.
func (e *Error) Block() *edgereelv1.BlockTerm { return api.DetailOf(e.Err).GetBlock() }
