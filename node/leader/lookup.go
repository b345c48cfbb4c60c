package leader

import (
	"context"
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// Bounds of a search in the journal, in records: a record costs some
// microseconds, and one player's question must not hold up a shard.
const (
	firstWindow = 128
	mostRead    = 1 << 18
)

// lookUpStep answers for a step that left the retained window.
func (s *Service) lookUpStep(ctx context.Context, call *Call, req *edgereelv1.LookUpStepRequest) (proto.Message, error) {
	sess, err := session(req.GetWallet(), req.GetSession())
	if err != nil {
		return nil, err
	}
	res, err := s.findStep(ctx, call, sess, req.GetStep())
	if err != nil {
		return nil, err
	}
	shown, err := s.presentation(ctx, res.Seq)
	if err != nil {
		return nil, err
	}
	return s.playResponse(res, shown), nil
}

// findStep gives what a step came to, from the state or the journal. The read before
// makes sure that this replica knows everything acknowledged so far.
func (s *Service) findStep(ctx context.Context, call *Call, sess wallet.Ref, step uint64) (*wallet.Result, error) {
	if _, err := s.read(ctx, call, sess.Wallet.String()); err != nil {
		return nil, err
	}
	at, err := s.search(ctx, sess, step)
	if err != nil {
		return nil, err
	}
	res, err := s.recall(ctx, sess.Wallet, at.Seq)
	if err != nil {
		return nil, err
	}
	// The search numbers a session's opening and closing like steps.
	if res.Kind == wallet.KindOpenSession || res.Kind == wallet.KindCloseSession {
		return nil, notDecided(sess, step)
	}
	return &res, nil
}

// search finds a step's record between the two places that the state knows. A session's
// steps stand in order, so each one that is met brings an end nearer. Two ways take turns,
// with windows that grow:
//
//   - It follows the wallet's own records back from the later end. Other wallets cost
//     nothing there, but records from before version 5 have no links.
//   - It reads the shard's records near both ends, and where an even pace of play would
//     have the step. That is the shorter way in a long session.
//
// One search runs at a time.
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
	decided := f.After.Seq != 0 // the state knows the session, and that it made the step
	select {
	case s.searching <- struct{}{}:
		defer func() { <-s.searching }()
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

// finder is one search.
type finder struct {
	ctx     context.Context
	service *Service
	sess    wallet.Ref
	step    uint64
	wallet.StepSpan
	// own is the next of the wallet's records to follow, 0 where the links have ended.
	own   uint64
	count uint64 // records read in windows
}

func (f *finder) found() bool { return f.After == f.Before && f.After.Step == f.step }

// open says whether any record is left between both ends.
func (f *finder) open() bool { return f.After.Seq+1 < f.Before.Seq }

// narrow gives each way one turn.
func (f *finder) narrow(window uint64) error {
	if err := f.follow(window); err != nil || !f.open() {
		return err
	}
	for _, from := range []uint64{f.guess() - min(window/2, f.guess()), f.After.Seq + 1, f.Before.Seq - min(window, f.Before.Seq)} {
		left, before := f.Before.Seq-f.After.Seq-1, f.count
		err := f.read(from, window)
		if errors.Is(err, storage.ErrArchived) && f.own != 0 {
			f.count += window // the links may get there without the archive
			continue
		}
		if err != nil || !f.open() {
			return f.service.unreadable(f.ctx, max(from, f.After.Seq+1), err)
		}
		if f.count-before == left { // all that was between both ends
			f.Before.Seq = f.After.Seq
			break
		}
	}
	return nil
}

// follow reads up to n of the wallet's own records, and takes the later end along.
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

// guess is where the step is if the steps between both ends came evenly.
func (f *finder) guess() uint64 {
	between := f.Before.Seq - f.After.Seq
	if f.Before.Step == math.MaxUint64 {
		return f.After.Seq + between/2
	}
	share := float64(f.step-f.After.Step) / float64(f.Before.Step-f.After.Step)
	return f.After.Seq + uint64(share*float64(between))
}

// read looks at a window of the records between both ends.
func (f *finder) read(from, window uint64) error {
	from = max(from, f.After.Seq+1)
	to := min(from+window, f.Before.Seq) - 1
	if from > to {
		return nil
	}
	return f.service.cfg.Journal.Scan(from, to, func(rec storage.Record) error { //nolint:wrapcheck // search says what it looked for
		f.count++
		res, err := wallet.DecodeResult(rec.Result)
		if err != nil {
			return fmt.Errorf("read record %d: %w", rec.Seq, err)
		}
		f.meet(res)
		return f.ctx.Err()
	})
}

// meet moves an end to a record, if it is one of the session.
func (f *finder) meet(res *wallet.Result) {
	if res.Wallet != f.sess.Wallet || res.Session != f.sess.Number {
		return
	}
	at := wallet.Place{Step: res.Step, Seq: res.Seq}
	switch res.Kind {
	case wallet.KindCloseSession:
		at.Step = math.MaxUint64
	case wallet.KindOpenSession, wallet.KindPlay, wallet.KindIncident:
	default:
		return // a resolution says nothing of steps
	}
	if at.Step <= f.step && at.Seq >= f.After.Seq {
		f.After = at
	}
	if at.Step >= f.step && at.Seq <= f.Before.Seq {
		f.Before, f.own = at, min(f.own, at.Seq)
	}
}
