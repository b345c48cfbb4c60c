package leader

import (
	"context"
	"errors"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// Refusals of a seamless wallet's bet, besides insufficient funds and [wallet.CodeCasinoUnavailable].
const (
	CodeCasinoRefused        wallet.Code = "casino_refused"
	CodeCasinoSessionExpired wallet.Code = "casino_session_expired"
)

// CasinoWallet is the wallet server of an operator that keeps its players' balances. If it also has
// a method PromoTypes that returns true, new free rounds use the protocol's types for promotions.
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

// showCasinoBalance asks the casino for a player's balance, and puts it into message with what is
// owed. If that fails it shows the last known one, so that an open round can still be finished.
func (s *Service) showCasinoBalance(ctx context.Context, call *Call, id wallet.ID, message *edgereelv1.Wallet) error {
	box := s.outboxOf(id)
	if err := s.askBalance(ctx, call, &box, message); err == nil || !box.HasPlayed {
		return err
	}
	box = s.outboxOf(id)
	ShowLastBalance(&box, message)
	return nil
}

// askBalance also records the balance if the next step of an open round would show another one.
func (s *Service) askBalance(ctx context.Context, call *Call, box *wallet.Outbox, message *edgereelv1.Wallet) error {
	casino := s.casinoOf(box.Operator)
	if casino == nil || box.Held || s.awaitFence(ctx) != nil {
		return notConnected()
	}
	release, err := casino.Admit(false)
	if err != nil {
		return refuse(wallet.CodeCasinoUnavailable, "%v", err)
	}
	defer release()
	player, err := s.callingPlayer(call, box, call.Principal.GetGame())
	if err != nil {
		return err
	}
	if awaitsMoney(box) {
		if err := await(ctx, s.sender.running(box.Wallet)); err != nil {
			return err
		}
	}
	// The outbox is read first. A win that is paid meanwhile would otherwise be in neither figure.
	before := s.outboxOf(box.Wallet)
	balanceMinor, err := casino.Balance(ctx, player)
	if err != nil {
		return casinoRefusal(err)
	}
	balanceMinor = max(balanceMinor, 0)
	// The casino's balance may or may not include a win that it has not acknowledged.
	if op := before.NewBalance(meta(call, ""), balanceMinor); op != nil && !owesPlayer(&before) {
		_ = s.commitUrgent(ctx, box.Wallet, op) // the balance is only shown, and the next read tries again
	}
	message.BalanceMinor = balanceMinor
	message.Owed = owedPayments(&before)
	return nil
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
