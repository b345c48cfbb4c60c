package gateway

import (
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

// bindDemo refuses the demo of a blocked player. Otherwise it ties the launch to one of their
// wallets, so that a later block or sign-out ends it.
func (g *Gateway) bindDemo(ctx context.Context, player string, launch *token.Launch) error {
	if player == "" {
		return nil
	}
	if g.cfg.Directory == nil {
		return absent("the directory of players")
	}
	// The generation is read first, because a block reaches the directory before the wallets.
	if wallets, _ := g.playerWallets(ctx, player, anyReplica); len(wallets) != 0 {
		generation, err := g.tokenGeneration(ctx, wallets[0])
		if err != nil {
			return err
		}
		launch.OwnerWallet, launch.OwnerGeneration = wallets[0], generation
	}
	person, shard, err := g.findEntry(ctx, player, "")
	if err != nil {
		return err
	}
	found, err := g.readDirectory(ctx, shard, &edgereelv1.ReadDirectoryRequest{Person: person[:]}, leaderFirst)
	if found.GetBlocked() {
		return api.WithBlock(api.Refuse("player_blocked", "the operator has blocked this player"), found.GetBlock())
	}
	return err
}

// checkDemoOwner refuses a new token for a demo whose player has been blocked or signed out.
func (g *Gateway) checkDemoOwner(ctx context.Context, launch *token.Launch) error {
	if launch.OwnerWallet == "" {
		return nil
	}
	generation, err := g.tokenGeneration(ctx, launch.OwnerWallet)
	if generation <= launch.OwnerGeneration {
		return err
	}
	// If the player is blocked, the refusal of a real launch has the term.
	id, _ := wallet.ParseID(launch.OwnerWallet) // tokenGeneration has validated it
	check := &edgereelv1.CheckLaunchRequest{Wallet: launch.OwnerWallet, Game: launch.Game}
	refusal := g.callAsOperator(ctx, g.cfg.Router.Slots().Of(id.Slot()), check, &edgereelv1.CheckLaunchResponse{})
	return api.WithBlock(api.Refuse("token_revoked", "the operator has revoked this token"), api.DetailOf(refusal).GetBlock())
}

// tokenGeneration returns 0 for a wallet that is not open yet.
func (g *Gateway) tokenGeneration(ctx context.Context, text string) (uint64, error) {
	id, err := wallet.ParseID(text)
	if err != nil {
		return 0, invalid("%v", err)
	}
	found := &edgereelv1.OperatorGetWalletResponse{}
	err = g.callAsOperator(ctx, g.cfg.Router.Slots().Of(id.Slot()), &edgereelv1.OperatorGetWalletRequest{Wallet: text}, found)
	return found.GetTokenGeneration(), ignoreUnopened(err)
}

func ignoreUnopened(err error) error {
	if err != nil && api.DetailOf(err).GetCode() == string(wallet.CodeUnknownWallet) {
		return nil
	}
	return err
}
