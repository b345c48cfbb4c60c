package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Launch returns the URL of a game for one player. The URL works once, within 60 seconds.
// A seamless operator sets CasinoToken.
func (o *Operator) Launch(ctx context.Context, request *edgereelv1.LaunchRequest) (*edgereelv1.LaunchResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "launch", chained: true}, (*node).Launch, request)
}

// LinkRound returns the URL of a page that shows one round for 15 minutes.
func (o *Operator) LinkRound(ctx context.Context, request *edgereelv1.LinkRoundRequest) (*edgereelv1.LinkRoundResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "link round"}, (*node).LinkRound, request)
}

// Redeem exchanges the code in a launch URL for a player's token. key is a random, secret
// idempotency key of 16 to 64 bytes. Reuse it when retrying a call whose outcome is unknown.
func (c *Client) Redeem(ctx context.Context, code, key string) (*edgereelv1.GameAccess, error) {
	res, err := invoke(ctx, &handle{c: c, token: code}, operation{kind: "redeem"}, (*node).Redeem, &edgereelv1.RedeemRequest{Key: key})
	return res.GetAccess(), err
}

// Renew returns a replacement for a token from Redeem or Renew that has not expired yet.
func (c *Client) Renew(ctx context.Context, token string) (*edgereelv1.GameAccess, error) {
	res, err := invoke(ctx, &handle{c: c, token: token}, operation{kind: "renew"}, (*node).Renew, &edgereelv1.RenewRequest{})
	return res.GetAccess(), err
}
