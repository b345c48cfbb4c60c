package leader

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/casino/pam"
	"github.com/edgereel/edgereel/wallet"
)

// Refusals of a seamless wallet's bet, besides insufficient funds and [wallet.CodeCasinoUnavailable].
const (
	CodeCasinoRefused        wallet.Code = "casino_refused"
	CodeCasinoSessionExpired wallet.Code = "casino_session_expired"
)

// CasinoWallet is the wallet server of an operator that keeps its players' balances.
type CasinoWallet interface {
	// Admit reserves a place for a player's call, and Reserve one for delivering an outbox.
	// Neither blocks. Reserve returns nil if there is no place.
	Admit(isBet bool) (release func(), err error)
	Reserve() (release func())
	Balance(ctx context.Context, p pam.Player) (int64, error)
	Book(ctx context.Context, p pam.Player, t pam.Transaction) (pam.Receipt, error)
	// RepeatCancel returns how long a cancellation that finds no bet is repeated.
	RepeatCancel() time.Duration
}

// casinoOf returns the wallet server that this node may call for an operator, or nil.
func (s *Service) casinoOf(operator string) CasinoWallet {
	if s.cfg.CasinoWallet == nil {
		return nil
	}
	return s.cfg.CasinoWallet(operator)
}

// outboxOf returns an empty outbox if the wallet is not seamless.
func (s *Service) outboxOf(id wallet.ID) (box wallet.Outbox) {
	s.cfg.Group.View(func(sh *wallet.Shard) { box, _ = sh.Outbox(id) })
	return box
}

// tokenSeparator is part of neither a player id nor a token.
const tokenSeparator = "\n"

// setCasinoToken stores the player id and the token for a seamless wallet's transactions.
func (s *Service) setCasinoToken(ctx context.Context, call *Call, req *edgereelv1.SetCasinoTokenRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	_, err = s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) { return nil, call.own(sh, id) }, func() (wallet.Op, error) {
		sealed, wrapped, err := s.cfg.Directory.SealIdentity(id, req.GetCasinoToken()+tokenSeparator+req.GetPlayer())
		if err != nil {
			return nil, notReady(err)
		}
		return &wallet.CasinoToken{Meta: meta(call, ""), Wallet: id, Game: req.GetGame(), Sealed: sealed, WrappedKey: wrapped}, nil
	})
	return &edgereelv1.SetCasinoTokenResponse{}, err
}

// casinoPlayer decrypts the player id and the token for a game.
func (s *Service) casinoPlayer(box *wallet.Outbox, game string) (pam.Player, error) {
	sealed, wrapped := box.Token(game)
	if sealed == nil {
		return pam.Player{}, refuse(CodeCasinoSessionExpired, "the wallet has no token from the casino")
	}
	text, err := s.cfg.OpenIdentity(box.Wallet, sealed, wrapped)
	if err != nil {
		return pam.Player{}, notReady(fmt.Errorf("decrypt the casino's token: %w", err))
	}
	token, id, _ := strings.Cut(text, tokenSeparator)
	return pam.Player{ID: id, Token: token, Currency: box.Currency}, nil
}

// casinoRefusal converts the error of a bet or a balance call to what the player is told. It has
// none of the casino's own text.
func casinoRefusal(err error) error {
	switch code := pam.CodeOf(err); {
	case code.IsOverdraft():
		return refuse(wallet.CodeInsufficientFunds, "the balance at the casino is too low")
	case code.IsSession():
		return refuse(CodeCasinoSessionExpired, "the casino no longer accepts the player's token")
	case code != "" && !code.IsSetup():
		return refuse(CodeCasinoRefused, "the casino has refused the call with %s", code)
	}
	return refuse(wallet.CodeCasinoUnavailable, "the casino's wallet did not confirm the call; a stake that it has taken will be returned")
}

// casinoBalance asks the casino for a player's balance. If that fails it returns the last known
// one, so that an open round can still be finished.
func (s *Service) casinoBalance(ctx context.Context, call *Call, id wallet.ID) (int64, error) {
	box := s.outboxOf(id)
	balanceMinor, err := s.askBalance(ctx, &box, call.Principal.GetGame())
	if err != nil && box.HasPlayed {
		return box.BalanceMinor, nil
	}
	return max(balanceMinor, 0), err
}

func (s *Service) askBalance(ctx context.Context, box *wallet.Outbox, game string) (int64, error) {
	casino := s.casinoOf(box.Operator)
	if casino == nil || box.Held || s.awaitFence(ctx) != nil {
		return 0, notConnected()
	}
	release, err := casino.Admit(false)
	if err != nil {
		return 0, refuse(wallet.CodeCasinoUnavailable, "%v", err)
	}
	defer release()
	player, err := s.casinoPlayer(box, game)
	if err != nil {
		return 0, err
	}
	if owesPlayer(box) {
		if err := await(ctx, s.sender.running(box.Wallet)); err != nil {
			return 0, err
		}
	}
	balanceMinor, err := casino.Balance(ctx, player)
	if err != nil {
		return 0, casinoRefusal(err)
	}
	return balanceMinor, nil
}

func notConnected() error {
	return refuse(wallet.CodeCasinoUnavailable, "this node does not call the casino's wallet; an administrator should run edgereel doctor")
}

// await waits until done is closed. A nil channel counts as closed.
func await(ctx context.Context, done <-chan struct{}) error {
	if done == nil {
		return nil
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDeadline, Err: errors.New("timed out waiting for the casino's wallet")}
	}
}

var errNoBet = errors.New("the round needs a bet, and this node was not ready to place one")
