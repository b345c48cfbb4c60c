package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

// maxTokenTTL is the maximum lifetime of a player token.
const maxTokenTTL = 24 * time.Hour

// operators implements OperatorService.
type operators struct{ *Gateway }

var _ edgereelv1connect.OperatorServiceHandler = (*operators)(nil)

func invalid(format string, args ...any) error {
	return api.Refuse("invalid", format, args...)
}

// OpenWallet opens a player's wallet in two steps. First, the shard that holds the
// player's directory entry assigns them a random wallet ID. Then the shard that owns
// that ID opens the wallet. Both steps are idempotent, so a retry completes an
// interrupted call.
func (o *operators) OpenWallet(ctx context.Context, req *edgereelv1.OpenWalletRequest) (*edgereelv1.OpenWalletResponse, error) {
	if o.cfg.Directory == nil {
		return nil, absent("the directory of players")
	}
	if err := checkPlayer(req.GetPlayer()); err != nil {
		return nil, err
	}
	if err := o.cfg.Brands.CheckCurrency(ctx, admitted(ctx).principal.GetOperator(), req.GetCurrency()); err != nil {
		return nil, err
	}
	directory, err := o.callersDirectory(ctx)
	if err != nil {
		return nil, err
	}
	slots, region := o.cfg.Router.Slots(), req.GetHomeRegion()
	if region == "" && directory.InArea() {
		region = anyHome(directory)
	}
	lookup := o.cfg.Directory.Lookup(admitted(ctx).principal.GetOperator(), req.GetPlayer(), req.GetCurrency())
	claim, claimed := &edgereelv1.ClaimRequest{Player: req.GetPlayer(), Currency: req.GetCurrency()}, &edgereelv1.ClaimResponse{}
	// Only a new wallet needs a home. Without a candidate, the claim only looks the player up.
	candidate, noCandidate := o.surrogate(slots.Home(region), region)
	if noCandidate == nil {
		claim.Candidate = candidate.String()
	} else if region == "" { // this repeats no earlier call
		return nil, noCandidate
	}
	err = o.routeTo(ctx, directory.Of(int(lookup[0])), claim, claimed)
	if noCandidate != nil && err == nil && claimed.GetWallet() == "" {
		return nil, noCandidate
	}
	if err != nil {
		return nil, awaitingProfile(directory, err)
	}
	id, err := wallet.ParseID(claimed.GetWallet())
	if err != nil {
		return nil, fmt.Errorf("read the claimed wallet: %w", err)
	}
	res, home := &edgereelv1.OpenWalletResponse{}, slots.Of(id.Slot())
	open := &edgereelv1.OpenClaimedRequest{Wallet: claimed.GetWallet(), Currency: req.GetCurrency(), Player: req.GetPlayer()}
	if err := o.routeTo(ctx, home, open, res); err != nil {
		return nil, awaitingProfile(directory, err)
	}
	res.HomeRegion = home.Home
	return res, o.linkOpened(ctx, req.GetPlayer(), res)
}

func checkPlayer(player string) error {
	if player == "" || len(player) > 128 {
		return invalid("a player id must have 1 to 128 bytes")
	}
	return nil
}

// surrogate generates a random wallet ID in one of the given slots (partitions of the
// ID space). The region is used only in the error message.
func (o *operators) surrogate(slots []int, region string) (wallet.ID, error) {
	if len(slots) == 0 {
		return wallet.ID{}, api.Refuse("unknown_region", "no shard has the home region %q", region)
	}
	var id wallet.ID
	if _, err := io.ReadFull(o.cfg.Rand, id[:]); err != nil {
		return wallet.ID{}, fmt.Errorf("draw a wallet id: %w", err)
	}
	// The modulo bias of a 128-bit number over at most 256 slots is negligible.
	pick := new(big.Int).Mod(new(big.Int).SetBytes(id[:]), big.NewInt(int64(len(slots))))
	id[0] = byte(slots[pick.Int64()])
	return id, nil
}

func (o *operators) GetWallet(ctx context.Context, req *edgereelv1.OperatorGetWalletRequest) (*edgereelv1.OperatorGetWalletResponse, error) {
	if req.GetStale() && !req.GetCheckPlay() {
		if w, pos := o.stale(admitted(ctx).principal, req.GetWallet()); w != nil {
			return &edgereelv1.OperatorGetWalletResponse{Wallet: w, Position: pos, Stale: true}, nil
		}
	}
	res := &edgereelv1.OperatorGetWalletResponse{}
	return res, o.route(ctx, req, res)
}

func (o *operators) Deposit(ctx context.Context, req *edgereelv1.DepositRequest) (*edgereelv1.CashResponse, error) {
	res := &edgereelv1.CashResponse{}
	return res, o.route(ctx, req, res)
}

func (o *operators) Withdraw(ctx context.Context, req *edgereelv1.WithdrawRequest) (*edgereelv1.CashResponse, error) {
	res := &edgereelv1.CashResponse{}
	return res, o.route(ctx, req, res)
}

func (o *operators) Reverse(ctx context.Context, req *edgereelv1.ReverseRequest) (*edgereelv1.CashResponse, error) {
	res := &edgereelv1.CashResponse{}
	return res, o.route(ctx, req, res)
}

func (o *operators) Chargeback(ctx context.Context, req *edgereelv1.ChargebackRequest) (*edgereelv1.CashResponse, error) {
	res := &edgereelv1.CashResponse{}
	return res, o.route(ctx, req, res)
}

// IssuePlayerToken signs a token for a wallet of the calling operator.
func (o *operators) IssuePlayerToken(ctx context.Context, req *edgereelv1.IssuePlayerTokenRequest) (*edgereelv1.IssuePlayerTokenResponse, error) {
	issuer := o.cfg.Keys.Issuer()
	switch {
	case issuer == nil:
		return nil, absent("sign tokens")
	case req.GetTtlSeconds() <= 0 || req.GetTtlSeconds() > int64(maxTokenTTL/time.Second):
		return nil, invalid("ttl_seconds is %d; it must be 1 to %d", req.GetTtlSeconds(), int64(maxTokenTTL/time.Second))
	case req.GetPlayer() == "":
		return nil, invalid("player is required")
	}
	login := &edgereelv1.SetCasinoTokenRequest{Wallet: req.GetWallet(), Player: req.GetPlayer(), CasinoToken: req.GetCasinoToken()}
	if err := o.checkCasinoToken(ctx, login); err != nil {
		return nil, err
	}
	// Reading the wallet proves that it exists and is the operator's.
	read, found := &edgereelv1.OperatorGetWalletRequest{Wallet: req.GetWallet()}, &edgereelv1.OperatorGetWalletResponse{}
	if err := o.route(ctx, read, found); err != nil {
		return nil, err
	}
	if err := o.belongs(ctx, found.GetWallet(), req.GetPlayer()); err != nil {
		return nil, err
	}
	if b := found.GetBlock(); b != nil {
		return nil, leader.APIError(&wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.CodePlayerBlocked, Detail: fmt.Sprintf("%q blocked this player: %s", b.GetPerson(), b.GetReason())})
	}
	if _, err := o.linkWallet(ctx, req.GetPlayer(), found.GetWallet().GetWallet(), anyReplica); err != nil {
		return nil, err
	}
	sealed, err := o.storeCasinoToken(ctx, login)
	if err != nil {
		return nil, err
	}
	ttl := time.Duration(req.GetTtlSeconds()) * time.Second
	text, err := issuer.SeamlessPlayerBy(ClaimsOf(ctx), req.GetPlayer(), req.GetWallet(), found.GetTokenGeneration(), sealed, ttl)
	if err != nil {
		return nil, fmt.Errorf("sign a player token: %w", err)
	}
	return &edgereelv1.IssuePlayerTokenResponse{Token: text, ExpiresAtMs: o.cfg.Now().Add(ttl).UnixMilli()}, nil
}

// belongs returns an error unless the wallet was opened for the given player. It asks
// the shard that holds the player's directory entry. A node without the directory's
// lookup key cannot compute which shard that is. Such a node asks the first shard,
// whose response names the right one.
func (o *operators) belongs(ctx context.Context, held *edgereelv1.Wallet, player string) error {
	ask := &edgereelv1.ClaimRequest{Player: player, Currency: held.GetCurrency()}
	directory, err := o.callersDirectory(ctx)
	if err != nil {
		return err
	}
	shard := directory.Of(0)
	if o.cfg.Directory != nil {
		lookup := o.cfg.Directory.Lookup(admitted(ctx).principal.GetOperator(), player, held.GetCurrency())
		shard = directory.Of(int(lookup[0]))
	}
	for range 2 { // the first shard may only redirect
		claimed := &edgereelv1.ClaimResponse{}
		if err := o.routeTo(ctx, shard, ask, claimed); err != nil {
			return err
		}
		if keeps := directory.Of(int(claimed.GetSlot())); keeps.ID != shard.ID {
			shard = keeps
			continue
		}
		if claimed.GetWallet() != held.GetWallet() {
			return api.Refuse("wrong_player", "wallet %s was not opened for player %q", held.GetWallet(), player)
		}
		return nil
	}
	return errors.New("two nodes do not agree which shard keeps a player: their directory keys differ")
}

func (o *operators) ResolveRound(ctx context.Context, req *edgereelv1.ResolveRoundRequest) (*edgereelv1.ResolveRoundResponse, error) {
	res := &edgereelv1.ResolveRoundResponse{}
	return res, o.route(ctx, req, res)
}

func (o *operators) FreezeRound(ctx context.Context, req *edgereelv1.FreezeRoundRequest) (*edgereelv1.FreezeRoundResponse, error) {
	res := &edgereelv1.FreezeRoundResponse{}
	return res, o.route(ctx, req, res)
}
