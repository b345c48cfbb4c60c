package leader

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// A casino's token is kept encrypted in two places (PROTOCOL 48). The player's own token carries it
// for bets and balances. The wallet stores it for wins and cancellations, which have no caller.

// tokenSeparator is part of neither a player id nor a token.
const tokenSeparator = "\n"

// setCasinoToken stores the token of a launch, and returns the copy for the player's token. That
// copy omits the player id, because no erasure can reach it.
func (s *Service) setCasinoToken(ctx context.Context, call *Call, req *edgereelv1.SetCasinoTokenRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	if err := s.storeToken(ctx, call, id, req.GetGame(), pam.Player{ID: req.GetPlayer(), Token: req.GetCasinoToken()}); err != nil {
		return nil, err
	}
	sealed, wrapped, err := s.cfg.Directory.SealIdentity(id, req.GetCasinoToken())
	if err != nil {
		return nil, notReady(err)
	}
	return &edgereelv1.SetCasinoTokenResponse{SealedToken: slices.Concat([]byte{byte(len(wrapped))}, wrapped, sealed)}, nil
}

// storeToken makes a token the wallet's newest, and sends the items that may have waited for one.
func (s *Service) storeToken(ctx context.Context, call *Call, id wallet.ID, game string, player pam.Player) error {
	_, err := s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) { return nil, call.own(sh, id) }, func() (wallet.Op, error) {
		sealed, wrapped, err := s.cfg.Directory.SealIdentity(id, player.Token+tokenSeparator+player.ID)
		if err != nil {
			return nil, notReady(err)
		}
		return &wallet.CasinoToken{Meta: meta(call, ""), Wallet: id, Game: game, Sealed: sealed, WrappedKey: wrapped}, nil
	})
	if err == nil && len(s.outboxOf(id).Items) != 0 {
		s.sender.start(ctx, id, withNewToken)
	}
	return err
}

// keepToken stores a spin's token again if another launch has replaced it, so that a win follows
// its bet. It must not be given a token that the casino has rejected, which could replace a valid one.
func (s *Service) keepToken(ctx context.Context, p *spin, player pam.Player) {
	if len(p.call.Principal.GetSealedCasinoToken()) == 0 {
		return // the caller uses whichever token is stored
	}
	box, game := s.outboxOf(p.step.Wallet), p.evaluation.Game
	if stored, err := s.storedPlayer(&box, game); err == nil && stored != player {
		call := &Call{Principal: p.call.Principal, Request: &edgereelv1.SetCasinoTokenRequest{}, urgent: true}
		_ = s.storeToken(ctx, call, box.Wallet, game, player) // the next bet tries again
	}
}

// callingPlayer returns the player with the token of the caller's own launch. A caller whose token
// carries none, such as one that v0.4.0 has issued, gets the stored token.
func (s *Service) callingPlayer(call *Call, box *wallet.Outbox, game string) (pam.Player, error) {
	player, err := s.storedPlayer(box, game)
	carried := call.Principal.GetSealedCasinoToken()
	if err != nil || len(carried) == 0 {
		return player, err
	}
	keyEnd := min(1+int(carried[0]), len(carried))
	own, err := s.openToken(box, carried[keyEnd:], carried[1:keyEnd])
	own.ID = player.ID
	return own, err
}

// storedPlayer returns the player with the token of a game's latest launch or bet.
func (s *Service) storedPlayer(box *wallet.Outbox, game string) (pam.Player, error) {
	sealed, wrapped := box.Token(game)
	if sealed == nil {
		return pam.Player{}, refuse(CodeCasinoSessionExpired, "the wallet has no token from the casino")
	}
	return s.openToken(box, sealed, wrapped)
}

func (s *Service) openToken(box *wallet.Outbox, sealed, wrappedKey []byte) (pam.Player, error) {
	text, err := s.cfg.OpenIdentity(box.Wallet, sealed, wrappedKey)
	if err != nil {
		return pam.Player{}, notReady(fmt.Errorf("decrypt the casino's token: %w", err))
	}
	token, id, _ := strings.Cut(text, tokenSeparator)
	return pam.Player{ID: id, Token: token, Currency: box.Currency}, nil
}

// bookWithAnyToken sends a win or a cancellation with its game's token. While the casino rejects
// the token, it tries the wallet's others, newest first.
func (s *Service) bookWithAnyToken(ctx context.Context, casino CasinoWallet, box *wallet.Outbox, item *wallet.OutboxItem) error {
	player, err := s.storedPlayer(box, item.Game)
	if err != nil {
		s.cfg.Logger.WarnContext(ctx, "cannot send a transaction to a casino", "wallet", box.Wallet.String(), "transaction", item.String(), "error", err)
		return err
	}
	transaction := pam.Transaction{ItemID: item.ItemID, Game: item.Game, GrantID: item.GrantID, AmountMinor: item.AmountMinor, Time: time.UnixMilli(item.TimeMS)}
	transaction.Prize = pam.Prize{Pool: item.Jackpot.Pool, Tier: item.Jackpot.Tier, AmountMinor: item.Jackpot.PrizeMinor}
	_, err = casino.Book(ctx, player, transaction)
	tried := []pam.Player{player}
	for sealed, wrapped := range box.Tokens() {
		if !pam.CodeOf(err).IsSession() || !s.maySend(box.Wallet, item.ItemID) {
			break
		}
		if other, unreadable := s.openToken(box, sealed, wrapped); unreadable == nil && !slices.Contains(tried, other) {
			tried = append(tried, other)
			_, err = casino.Book(ctx, other, transaction)
		}
	}
	return err
}

// maySend reports whether this node still leads, and no approver has stopped the item (PROTOCOL 49).
func (s *Service) maySend(id wallet.ID, item wallet.ItemID) bool {
	return s.sender.active() && slices.ContainsFunc(s.outboxOf(id).Items, func(i wallet.OutboxItem) bool { return i.ItemID == item && i.Approver == "" })
}
