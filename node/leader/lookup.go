package leader

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// A journal search starts by reading firstWindow records at a time, and gives up after
// scanning mostRead records. Reading a record takes a few microseconds, so the limit
// keeps one player's lookup from slowing the shard.
const (
	firstWindow = 128
	mostRead    = 1 << 18
)

// lookUpStep returns the result of a step, even if it is too old to be in memory.
func (s *Service) lookUpStep(ctx context.Context, call *Call, req *edgereelv1.LookUpStepRequest) (proto.Message, error) {
	sess, err := session(req.GetWallet(), req.GetSession())
	if err != nil {
		return nil, err
	}
	if err := s.awaitBet(ctx, sess.Wallet); err != nil {
		return nil, err
	}
	res, err := s.findStep(ctx, call, sess, req.GetStep())
	if journal.IsPruned(err) {
		return nil, refuse(codePruned, "step %d of session %s precedes the history that is kept after the retention term", req.GetStep(), sess)
	}
	if err != nil {
		return nil, err
	}
	op, err := s.stepOp(ctx, res)
	if err != nil {
		return nil, err
	}
	return s.stepResponse(ctx, res, op, res.RoundOpen && s.hasClosed(res))
}

// hasClosed reports whether the round of a step that this replica has applied is closed by now.
func (s *Service) hasClosed(step *wallet.Result) bool {
	var view wallet.View
	var found bool
	s.cfg.Group.View(func(sh *wallet.Shard) { view, found = sh.View(step.Wallet) })
	return found && !slices.ContainsFunc(view.Sessions, func(ses wallet.SessionView) bool { return ses.Round != nil && ses.Round.Round == step.Round })
}

// findStep returns a step's result from the journal. It first does a linearizable
// read, so that this replica has every acknowledged operation.
func (s *Service) findStep(ctx context.Context, call *Call, sess wallet.Ref, step uint64) (*wallet.Result, error) {
	if _, err := s.read(ctx, call, sess.Wallet.String()); err != nil {
		return nil, err
	}
	at, err := s.search(ctx, sess, step)
	if err != nil {
		return nil, err
	}
	res, err := s.recallFor(ctx, call, sess.Wallet, at.Seq)
	if err != nil {
		return nil, err
	}
	// search treats a session's opening as step 0 and its closing as the highest
	// possible step. Neither is a game step, so do not return them.
	if res.Kind == wallet.KindOpenSession || res.Kind == wallet.KindCloseSession {
		return nil, notDecided(sess, step)
	}
	return &res, nil
}

// search finds a step's journal record, starting from a range of sequence numbers that
// the shard's state provides. A session's steps appear in the journal in order, so
// every other step of the session that is found narrows the range. search alternates
// between two strategies, and reads more records each time:
//
//   - Walk backwards from the upper bound along the links from each record to the
//     wallet's previous record. This skips other wallets' records, but records from
//     before ledger version 5 have no links.
//   - Scan near both bounds and around the interpolated position of the step. This is
//     faster in a long session.
//
// Only one search runs at a time.
func (s *Service) search(ctx context.Context, sess wallet.Ref, step uint64) (wallet.Place, error) {
	f := &finder{ctx: ctx, service: s, sess: sess, step: step}
	var err error
	s.cfg.Group.View(func(sh *wallet.Shard) {
		f.StepSpan, err = sh.FindStep(sess.Wallet, sess.Number, step)
		view, _ := sh.View(sess.Wallet)
		f.own = min(view.LastSeq, f.Before.Seq)
	})
	if err != nil || f.found() {
		return f.Before, err
	}
	decided := f.After.Seq != 0 // the state shows that the session played this step
	select {
	case s.searching <- struct{}{}:
		// A read from a slow archive can outlast the call, and must not delay other searches.
		release := sync.OnceFunc(func() { <-s.searching })
		defer release()
		defer context.AfterFunc(ctx, release)()
	case <-ctx.Done():
		return wallet.Place{}, late()
	}
	for window := uint64(firstWindow); f.open(); window = min(2*window, mostRead/8) {
		if f.count > mostRead {
			return wallet.Place{}, &wallet.Refusal{
				Effect: wallet.Unknown, Code: wallet.CodeAlreadyDecided,
				Detail: fmt.Sprintf("session %s goes too far back to be looked up here: the journal has it", sess),
			}
		}
		err := f.narrow(window)
		switch {
		case ctx.Err() != nil:
			return wallet.Place{}, late()
		case err != nil:
			return wallet.Place{}, fmt.Errorf("look up step %d: %w", step, err)
		}
	}
	switch {
	case f.found():
		return f.After, nil
	case decided:
		return wallet.Place{}, fmt.Errorf("look up step %d: session %s decided it, and the journal lacks it", step, sess)
	}
	return wallet.Place{}, notDecided(sess, step)
}

func notDecided(sess wallet.Ref, step uint64) error {
	return refuse(wallet.CodeUnknownStep, "step %d of session %s was not decided", step, sess)
}

func late() error {
	return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDeadline, Err: errors.New("the journal was not read in time")}
}

// finder holds the state of one journal search for a session's step.
type finder struct {
	ctx     context.Context
	service *Service
	sess    wallet.Ref
	step    uint64
	wallet.StepSpan
	// own is the sequence number of the next record to read when walking backwards
	// through this wallet's records. It is 0 if the walk cannot continue.
	own   uint64
	count uint64 // number of records scanned
}

func (f *finder) found() bool { return f.After == f.Before && f.After.Step == f.step }

// open reports whether any record is left between the search's lower and upper bounds.
func (f *finder) open() bool { return f.After.Seq+1 < f.Before.Seq }

// narrow runs each search strategy once.
func (f *finder) narrow(window uint64) error {
	if err := f.follow(window); err != nil || !f.open() {
		return err
	}
	for _, from := range []uint64{f.guess() - min(window/2, f.guess()), f.After.Seq + 1, f.Before.Seq - min(window, f.Before.Seq)} {
		left, before := f.Before.Seq-f.After.Seq-1, f.count
		err := f.read(from, window)
		if isGap(err) && f.own != 0 {
			f.count += window // the backward walk may find the step without that segment
			continue
		}
		if err != nil || !f.open() {
			return f.service.unreadable(f.ctx, max(from, f.After.Seq+1), err)
		}
		if f.count-before == left { // the whole remaining range was scanned
			f.Before.Seq = f.After.Seq
			break
		}
	}
	return nil
}

// follow walks backwards through up to n of the wallet's records, each of which links
// to its predecessor, and lowers the search's upper bound accordingly.
func (f *finder) follow(n uint64) error {
	for ; n > 0 && f.own != 0 && f.open() && f.ctx.Err() == nil; n-- {
		res, err := f.service.recorded(f.ctx, f.sess.Wallet, f.own)
		if err != nil {
			return err
		}
		f.meet(res)
		f.own = 0
		if res.Wallet == f.sess.Wallet && res.Back != 0 && !f.found() {
			f.own = res.Seq - res.Back
			f.Before.Seq = min(f.Before.Seq, f.own+1)
		}
	}
	return nil
}

// guess estimates the step's sequence number in the journal. It assumes that the
// session's steps are evenly spaced between the search bounds.
func (f *finder) guess() uint64 {
	between := f.Before.Seq - f.After.Seq
	if f.Before.Step == math.MaxUint64 {
		return f.After.Seq + between/2
	}
	share := float64(f.step-f.After.Step) / float64(f.Before.Step-f.After.Step)
	return f.After.Seq + uint64(share*float64(between))
}

// read scans consecutive journal records, skipping those outside the search bounds.
func (f *finder) read(from, window uint64) error {
	from = max(from, f.After.Seq+1)
	to := min(from+window, f.Before.Seq) - 1
	if from > to {
		return nil
	}
	return f.service.cfg.Journal.Scan(from, to, func(rec journal.Record) error { //nolint:wrapcheck // search says what it looked for
		f.count++
		res, err := wallet.DecodeResult(rec.Result)
		if err != nil {
			return fmt.Errorf("read record %d: %w", rec.Seq, err)
		}
		f.meet(res)
		return f.ctx.Err()
	})
}

// meet uses a journal record to narrow the search bounds. It ignores the records of
// other sessions.
func (f *finder) meet(res *wallet.Result) {
	if res.Wallet != f.sess.Wallet || res.Session != f.sess.Number {
		return
	}
	at := wallet.Place{Step: res.Step, Seq: res.Seq}
	switch res.Kind {
	case wallet.KindCloseSession:
		at.Step = math.MaxUint64
	case wallet.KindOpenSession, wallet.KindPlay, wallet.KindIncident, wallet.KindPayJackpot:
		if res.Jackpot.Pending && at.Step == f.step {
			at.Step-- // the record that completes the step is the later PayJackpot
		}
	default:
		return // a resolution has no step number
	}
	if at.Step <= f.step && at.Seq >= f.After.Seq {
		f.After = at
	}
	if at.Step >= f.step && at.Seq <= f.Before.Seq {
		f.Before, f.own = at, min(f.own, at.Seq)
	}
}
