package leader

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/wallet"
)

func meta(call *Call, reason string) wallet.Meta {
	actor := "player"
	if call.Principal.GetWallet() == "" {
		actor = wallet.TokenActor(call.Principal.GetOperator(), call.Principal.GetSubject())
	}
	return wallet.Meta{Actor: actor, Reason: reason}
}

// session parses a session reference and checks that it belongs to the wallet.
func session(walletText, sessionText string) (wallet.Ref, error) {
	id, err := wallet.ParseID(walletText)
	if err != nil {
		return wallet.Ref{}, refuse(wallet.CodeInvalid, "%v", err)
	}
	r, err := wallet.ParseRef(sessionText)
	if err != nil {
		return wallet.Ref{}, refuse(wallet.CodeInvalid, "%v", err)
	}
	if r.Wallet != id {
		return wallet.Ref{}, refuse(wallet.CodeUnknownSession, "session %s belongs to another wallet", r)
	}
	return r, nil
}

// play evaluates and commits one step, or returns the stored result of a retry.
func (s *Service) play(ctx context.Context, call *Call, req *edgereelv1.PlayRequest) (proto.Message, error) {
	sess, err := session(req.GetWallet(), req.GetSession())
	if err != nil {
		return nil, err
	}
	p := &spin{service: s, call: call, requestID: req.GetRequestId(), step: wallet.PlayRequest{
		Wallet: sess.Wallet, Session: sess.Number, Step: req.GetStep(), Mode: req.GetMode(), StakeMinor: req.GetStakeMinor(),
		Action: req.GetAction(), Choice: req.GetChoice(), GrantID: req.GetGrantId(),
	}}
	res, err := s.proposeStep(ctx, p)
	if p.step.Debit == (wallet.Debit{}) && s.hasLapsed(err) {
		res, err = s.proposeStep(ctx, p)
	}
	s.traceGame(ctx, sess, res.Game)
	if isCode(err, wallet.CodeAlreadyDecided) {
		return s.playedLongAgo(ctx, *call, &p.step)
	}
	if isCode(err, wallet.CodeUnknownSession) && s.closedByExpiry(ctx, sess) {
		return nil, refuse(wallet.CodeSessionExpired, "session %s has expired: open a new one", sess)
	}
	if err != nil {
		return nil, err
	}
	if res.Repeat {
		return s.repeatStep(ctx, &res, p.step)
	}
	s.countStep(&res, p.step.Mode, p.evaluation.MinCycleMS)
	return s.stepResponse(ctx, &res, p.op, false)
}

// hasLapsed reports whether a refusal names a time that has already come. An idle shard decides by
// the time of its last entry, and only the entry that confirms the refusal advances it.
func (s *Service) hasLapsed(err error) (lapsed bool) {
	if refusal, ok := errors.AsType[*wallet.Refusal](err); ok && refusal.Resume != nil && refusal.Resume.AtMS != 0 {
		s.cfg.Group.View(func(sh *wallet.Shard) { lapsed = refusal.Resume.AtMS <= sh.ClockMS() })
	}
	return lapsed
}

// spin is the proposal for one step of a round.
type spin struct {
	service   *Service
	call      *Call
	step      wallet.PlayRequest
	requestID string

	evaluation wallet.Evaluation // set by lookUp
	op         wallet.Op         // set by evaluate
}

// lookUp checks the owner, the idempotency key and the limits.
func (p *spin) lookUp(sh *wallet.Shard) (committed *wallet.Result, err error) {
	in := inspectors.Get().(*wallet.Inspector)
	defer inspectors.Put(in)
	if err := p.call.loadOwn(in, sh, p.step.Wallet); err != nil {
		return nil, err
	}
	p.step.RequestID = requestDigest(p.requestID)
	p.evaluation, committed, err = in.PreparePlay(p.step)
	if refusal, ok := errors.AsType[*wallet.Refusal](err); ok && refusal.Code == wallet.CodeTooFast {
		if until, seen := p.service.cycles.get(p.step.Wallet); seen { // one wait must satisfy checkCycle too
			refusal.RetryAfterMS = max(refusal.RetryAfterMS, ceilMS(until.Sub(p.service.cfg.Now())))
		}
	}
	return committed, err
}

// evaluate decrypts the session's seed and runs the module.
func (p *spin) evaluate(ctx context.Context) (wallet.Op, error) {
	switch err := p.admit(); {
	case err != nil:
		return nil, err
	case p.evaluation.NeedsBet:
		return nil, notReady(errNoBet)
	}
	op, err := p.service.evaluate(ctx, meta(p.call, ""), p.step, p.evaluation)
	p.op = op
	if play, ok := op.(*wallet.Play); ok && play.Jackpot.Tier != 0 {
		if mutantRedrawnHit {
			mutantRedraw(p.service.cfg.Node, play, &p.evaluation)
		}
		p.service.jackpotStep(ctx, "drawn")
	}
	return op, err
}

// admit is like check, and also refuses a bet that this node cannot place.
func (p *spin) admit() error {
	err := p.check()
	if err == nil && p.evaluation.NeedsBet && p.service.casinoOf(p.call.Principal.GetOperator()) == nil {
		return notConnected()
	}
	return err
}

// check refuses a malformed request, and the first step of a round in a suspended mode (PROTOCOL 45).
func (p *spin) check() error {
	if len(p.requestID) > maxRequestIDBytes {
		return refuse(wallet.CodeInvalid, "a request id may have at most %d bytes", maxRequestIDBytes)
	}
	if p.service.cfg.Suspended == nil || p.step.StakeMinor == 0 {
		return nil
	}
	switch suspended, err := p.service.cfg.Suspended(p.evaluation.Game, p.evaluation.Digest, p.step.Mode); {
	case err != nil:
		return notReady(err)
	case suspended:
		return refuse(CodeModeSuspended, "mode %q of game %q is suspended and takes no new rounds", p.step.Mode, p.evaluation.Game)
	}
	return nil
}

// playedLongAgo handles the retry of a step that is no longer in memory, by rebuilding
// the original response from the journal.
func (s *Service) playedLongAgo(ctx context.Context, call Call, step *wallet.PlayRequest) (proto.Message, error) {
	if call.UnlessDecided != string(CodeRateLimited) { // searches are expensive, so the rate limit still applies
		call.UnlessDecided = ""
	}
	ended := call.ended
	call.ended, call.decided = false, true
	sess := wallet.Ref{Wallet: step.Wallet, Number: step.Session}
	res, err := s.findStep(ctx, &call, sess, step.Step)
	switch {
	case isCode(err, wallet.CodeUnknownStep) && ended:
		return nil, endedToken()
	case isCode(err, wallet.CodeUnknownStep):
		return nil, refuse(wallet.CodeUnknownSession, "session %s is closed", sess)
	case err != nil:
		return nil, err
	}
	return s.repeatStep(ctx, res, *step)
}

// evaluate runs the game module on the state that the step will be applied to.
func (s *Service) evaluate(ctx context.Context, from wallet.Meta, step wallet.PlayRequest, ev wallet.Evaluation) (wallet.Op, error) {
	if err := s.checkCycle(step.Wallet, ev.MinCycleMS); err != nil {
		return nil, err
	}
	seed, err := s.openSeed(ev.Sealed, ev.KeyID, step.Wallet, step.Session, ev.Epoch)
	if err != nil {
		return nil, err
	}
	if parent := trace.SpanFromContext(ctx); parent.IsRecording() {
		_, span := parent.TracerProvider().Tracer("edgereel/leader").Start(ctx, "evaluate")
		defer span.End()
	}
	play := gamelogic.Game.Play
	if s.cfg.PreviewDraws != nil {
		play = s.cfg.PreviewDraws.Player(ev.SessionRef, ev.Nonce)
	}
	// Ignore cancellation, so that a caller cannot discard an outcome by
	// disconnecting.
	start := time.Now()
	op, err := rounds.Evaluate(context.WithoutCancel(ctx), s.cfg.Modules, play, from, step, ev, seed)
	if _, refused := errors.AsType[*wallet.Refusal](err); err != nil && !refused {
		return nil, s.moduleError(err, &ev)
	}
	took := time.Since(start)
	s.cfg.Metrics.Evaluated(ev.Game, took)
	if s.cfg.Times != nil {
		s.cfg.Times.Observe(ev.Digest, took, s.cfg.Now())
	}
	s.lacking.found(Lack{Module: ev.Digest, MeterVersion: ev.MeterVersion, FuelPerStep: ev.FuelPerStep})
	return op, err
}

// moduleError makes an error of package rounds retryable, unless it is nil or a refusal, and
// records a missing module.
func (s *Service) moduleError(err error, ev *wallet.Evaluation) error {
	if _, refused := errors.AsType[*wallet.Refusal](err); err == nil || refused {
		return err
	}
	if lack, ok := lackedBy(err, ev, ""); ok {
		s.missed(lack, err)
	}
	return notReady(err)
}

// openSeed decrypts a session's server seed. If this node lacks the encryption key, it
// can neither play nor close the session. openSeed then records the key as missing,
// which eventually triggers a leadership transfer.
func (s *Service) openSeed(sealed []byte, keyID string, id wallet.ID, session uint64, epoch uint32) ([32]byte, error) {
	seed, err := s.cfg.Seeds.Open(sealed, keyID, id, session, epoch)
	if err != nil {
		if lack, ok := lackedBy(err, nil, keyID); ok {
			s.missed(lack, err)
		}
		return seed, notReady(fmt.Errorf("open seed: %w", err))
	}
	s.lacking.found(Lack{SeedKey: keyID})
	return seed, nil
}

// notReady wraps err as a retryable error, for work that another node may be able to
// do.
func notReady(err error) error {
	return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotReady, Err: err}
}

// undecided is the lookup function for operations without an idempotency key.
func undecided(*wallet.Shard) (*wallet.Result, error) { return nil, nil }

// checkCycle enforces the minimum time between rounds on this node's clock. If the
// service has no record of the wallet's last round, as after a restart, it assumes
// that the round began when the service started. The ledger enforces the same limit
// using the time in the Raft log.
func (s *Service) checkCycle(id wallet.ID, minMS int64) error {
	if minMS == 0 {
		return nil
	}
	cycle := time.Duration(minMS) * time.Millisecond
	until, seen := s.cycles.get(id)
	if !seen {
		until = s.started.Add(cycle)
	}
	if left := until.Sub(s.cfg.Now()); left > 0 {
		return &wallet.Refusal{
			Effect: wallet.NotAppliedRetryable, Code: wallet.CodeTooFast, RetryAfterMS: ceilMS(left),
			Detail: fmt.Sprintf("a game cycle lasts at least %d ms", minMS),
		}
	}
	return nil
}

func (s *Service) countStep(r *wallet.Result, mode string, minCycleMS int64) {
	if r.Incident != "" {
		s.cfg.Metrics.Incident(r.Game)
		return
	}
	opened := r.CostMinor > 0 || r.Free.StakeMinor > 0
	if opened && minCycleMS > 0 {
		now := s.cfg.Now()
		s.cycles.set(r.Wallet, now, now.Add(time.Duration(minCycleMS)*time.Millisecond))
	}
	if r.Free.GrantID != "" {
		s.countFreeStep(r, mode, opened)
		return
	}
	s.cfg.Metrics.Step(r.Game, mode, r.Currency, opened, r.CostMinor, r.WinMinor)
}

// stepOp reads the operation of a committed step from the journal, so that a retry returns the
// same bytes as the first response.
func (s *Service) stepOp(ctx context.Context, res *wallet.Result) (wallet.Op, error) {
	if res.Kind == wallet.KindPayJackpot {
		return s.decidedOp(ctx, res.Jackpot.ClaimSeq)
	}
	return s.decidedOp(ctx, res.Seq)
}
