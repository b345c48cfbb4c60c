package leader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// A seamless wallet's round opens in three steps (PROTOCOL 48): the leader commits an Intent,
// sends the bet once, and commits the Play. If it stops after the first, no flight owns the bet,
// and the sender of this or any later leader cancels it.

// betTimeout limits the work after the Intent, which continues if the player disconnects.
const betTimeout = 10 * time.Second

// flight is the one attempt to open a round that a wallet may have at a time.
type flight struct {
	bet           wallet.BetID
	session, step uint64
	requestID     string
	// err is valid once done is closed.
	done chan struct{}
	err  error
}

// flights holds the attempts in progress. The mutex guards byWallet.
type flights struct {
	count    atomic.Uint32
	mu       sync.Mutex
	byWallet map[wallet.ID]*flight
}

// begin registers f, unless the wallet has another flight, which it then returns.
func (all *flights) begin(id wallet.ID, f *flight) (other *flight) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if other = all.byWallet[id]; other == nil {
		all.byWallet[id] = f
	}
	return other
}

func (all *flights) end(id wallet.ID, f *flight, err error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byWallet, id)
	f.err = err
	close(f.done)
}

func (all *flights) of(id wallet.ID) *flight {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byWallet[id]
}

func (all *flights) owns(id wallet.ID, bet wallet.BetID) bool {
	f := all.of(id)
	return f != nil && f.bet == bet
}

// awaitBet waits for the wallet's flight, if it has one. A read after a step with an unknown
// outcome would otherwise miss a step that is about to commit.
func (s *Service) awaitBet(ctx context.Context, id wallet.ID) error {
	if f := s.flights.of(id); f != nil {
		return await(ctx, f.done)
	}
	return nil
}

// proposeStep commits a step, after placing its bet if it needs one.
func (s *Service) proposeStep(ctx context.Context, p *spin) (res wallet.Result, err error) {
	id, casino := p.step.Wallet, s.casinoOf(p.call.Principal.GetOperator())
	if casino == nil || p.step.StakeMinor == 0 {
		return s.propose(ctx, p.call, id, p)
	}
	f := &flight{session: p.step.Session, step: p.step.Step, requestID: p.requestID, done: make(chan struct{})}
	if _, err := io.ReadFull(s.cfg.Rand, f.bet[:]); err != nil {
		return res, notReady(fmt.Errorf("draw the id of a bet: %w", err))
	}
	s.cfg.Group.View(func(sh *wallet.Shard) { f.bet = sh.TraceBet(f.bet, id, uint16(s.flights.count.Add(1))) })
	if p.step.GrantID != "" && sendsPromoTypes(casino) {
		f.bet = pam.WithPromoTypes(f.bet)
	}
	if mutantStepID {
		f.bet = mutantIDOf(&p.step)
	}
	for other := s.flights.begin(id, f); other != nil; other = s.flights.begin(id, f) {
		if await(ctx, other.done) != nil {
			return res, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeDeadline, Err: ctx.Err()}
		}
		if other.session == f.session && other.step == f.step && other.requestID == f.requestID && isCasinoRefusal(other.err) {
			return res, other.err // a retry does not bet again at once
		}
	}
	defer func() { s.flights.end(id, f, err) }()
	if !s.needsBet(p) {
		return s.propose(ctx, p.call, id, p)
	}
	return s.openRound(ctx, p, casino, f.bet)
}

func sendsPromoTypes(casino CasinoWallet) bool {
	link, ok := casino.(interface{ PromoTypes() bool })
	return ok && link.PromoTypes()
}

func isCasinoRefusal(err error) bool {
	return isCode(err, wallet.CodeCasinoUnavailable) || isCode(err, CodeCasinoRefused)
}

// needsBet reports whether the local state would let a step place a bet. In every other case,
// the proposer returns the stored result or the refusal.
func (s *Service) needsBet(p *spin) bool {
	committed, err := task{call: p.call, proposal: p}.lookUp(s.cfg.Group.View)
	return committed == nil && err == nil && p.evaluation.NeedsBet && p.call.UnlessDecided == "" && s.sender.active()
}

// openRound places a bet and plays the step that it pays for.
func (s *Service) openRound(ctx context.Context, p *spin, casino CasinoWallet, bet wallet.BetID) (wallet.Result, error) {
	release, err := casino.Admit(true)
	if err != nil {
		return s.refuseBet(ctx, p, refuse(wallet.CodeCasinoUnavailable, "%v", err))
	}
	defer release()
	box := s.outboxOf(p.step.Wallet)
	player, err := s.callingPlayer(p.call, &box, p.evaluation.Game)
	if err == nil {
		err = s.payDebts(ctx, p, casino, player)
	}
	if err != nil {
		return s.refuseBet(ctx, p, err)
	}
	transaction := pam.Transaction{ItemID: wallet.ItemID{Bet: bet, Kind: wallet.ItemBet}, Game: p.evaluation.Game, GrantID: p.step.GrantID, Time: s.cfg.ClusterNow()}
	if mutantEarlyBet {
		transaction.AmountMinor = p.evaluation.CostMinor
		_, _ = casino.Book(ctx, player, transaction)
	}
	intent, err := s.propose(ctx, p.call, p.step.Wallet, &intention{p, bet})
	if err != nil || intent.Repeat {
		return intent, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), betTimeout)
	defer cancel()
	transaction.AmountMinor = intent.CostMinor
	receipt, err := casino.Book(ctx, player, transaction)
	if code := pam.CodeOf(err); err == nil || code != "" && !code.IsSession() && !code.IsSetup() {
		s.keepToken(ctx, p, player)
	}
	if err != nil {
		s.abandonBet(ctx, p.step.Wallet, bet, betOutcome(err), pam.CodeOf(err))
		if !mutantPlayAfterCancel {
			return wallet.Result{}, casinoRefusal(err)
		}
	}
	if !receipt.HasBalance {
		if receipt.BalanceMinor, err = casino.Balance(ctx, player); err != nil {
			receipt.BalanceMinor = box.BalanceMinor - intent.CostMinor
		}
	}
	return s.playDebited(ctx, p, wallet.Debit{Bet: bet, BalanceMinor: max(receipt.BalanceMinor, 0)})
}

// refuseBet returns the reason why no bet is placed, unless the step is already committed. A
// refusal passes through the proposer, because the local state may be stale (PROTOCOL 9 and 20).
func (s *Service) refuseBet(ctx context.Context, p *spin, reason error) (wallet.Result, error) {
	if _, refused := errors.AsType[*wallet.Refusal](reason); !refused {
		return wallet.Result{}, reason
	}
	return s.commit(ctx, p.call, p.step.Wallet, p.lookUp, func() (wallet.Op, error) { return nil, reason })
}

// playDebited commits the step that the casino has debited, or cancels its bet.
func (s *Service) playDebited(ctx context.Context, p *spin, debit wallet.Debit) (wallet.Result, error) {
	debited := *p // the proposer may still use it after a timeout
	debited.step.Debit, p.call.urgent = debit, true
	res, err := s.propose(ctx, p.call, p.step.Wallet, &debited)
	if err != nil {
		// This is refused if the step has committed after all.
		s.abandonBet(ctx, p.step.Wallet, debit.Bet, wallet.BetUncertain, "")
		return res, err
	}
	p.evaluation, p.op = debited.evaluation, debited.op
	return res, nil
}

// betOutcome trusts no refusal, because it may be the response to a proxy's copy of a booked bet.
func betOutcome(err error) wallet.DeliveryOutcome {
	switch code := pam.CodeOf(err); {
	case errors.Is(err, pam.ErrNotSent):
		return wallet.BetNotBooked
	case code == "" || code == pam.Duplicate:
		return wallet.BetUncertain
	}
	return wallet.BetDeclined
}

// abandonBet records that a bet will not be played. If that fails, the sender cancels it later.
func (s *Service) abandonBet(ctx context.Context, id wallet.ID, bet wallet.BetID, outcome wallet.DeliveryOutcome, code pam.Code) {
	if s.recordDelivery(ctx, id, wallet.ItemID{Bet: bet, Kind: wallet.ItemBet}, outcome, code) == nil && outcome != wallet.BetNotBooked {
		s.sender.start(ctx, id, afterCommit)
	}
}

// intention is the proposal of a step's Intent.
type intention struct {
	*spin
	bet wallet.BetID
}

// evaluate makes the leader's own checks of the step, so that no bet is placed only to be cancelled.
func (p *intention) evaluate(ctx context.Context) (wallet.Op, error) {
	s, ev := p.service, &p.evaluation
	if err := p.check(); err != nil {
		return nil, err
	}
	if err := s.checkCycle(p.step.Wallet, ev.MinCycleMS); err != nil {
		return nil, err
	}
	if _, err := s.openSeed(ev.Sealed, ev.KeyID, p.step.Wallet, p.step.Session, ev.Epoch); err != nil {
		return nil, err
	}
	if err := s.moduleError(rounds.CheckOpening(ctx, s.cfg.Modules, p.step, *ev), ev); err != nil {
		return nil, err
	}
	return wallet.NewIntent(meta(p.call, ""), p.bet, &p.step), nil
}
