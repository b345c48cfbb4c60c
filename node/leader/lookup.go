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
	shown, err := s.presentation(res.Seq)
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
	var span wallet.StepSpan
	var err error
	s.cfg.Group.View(func(sh *wallet.Shard) { span, err = sh.FindStep(sess.Wallet, sess.Number, step) })
	if err != nil {
		return nil, err
	}
	if span.After != span.Before {
		if span.Before, err = s.search(ctx, sess, step, span); err != nil {
			return nil, err
		}
	}
	res, err := s.recall(ctx, sess.Wallet, span.Before.Seq)
	if err != nil {
		return nil, err
	}
	return &res, nil
}

// search finds a step's record between two places. A session's steps stand in
// order, so each one that is met brings an end nearer. It looks near both ends
// and where an even pace of play would have the step, in windows that grow: what
// it reads follows from how far apart the player's steps lie, not from how long
// the journal is. One search runs at a time.
func (s *Service) search(ctx context.Context, sess wallet.Ref, step uint64, span wallet.StepSpan) (wallet.Place, error) {
	select {
	case s.searching <- struct{}{}:
		defer func() { <-s.searching }()
	case <-ctx.Done():
		return wallet.Place{}, late()
	}
	absent := func() error {
		if span.After.Seq != 0 {
			return fmt.Errorf("look up step %d: session %s decided it, and the journal lacks it", step, sess)
		}
		return refuse(wallet.CodeUnknownStep, "step %d of session %s was not decided", step, sess)
	}
	f := &finder{ctx: ctx, journal: s.cfg.Journal, sess: sess, step: step, StepSpan: span}
	for window := uint64(firstWindow); f.After.Seq+1 < f.Before.Seq; window = min(2*window, mostRead/8) {
		for _, from := range []uint64{f.guess() - min(window/2, f.guess()), f.After.Seq + 1, f.Before.Seq - min(window, f.Before.Seq)} {
			left, before := f.Before.Seq-f.After.Seq-1, f.count
			err := f.read(from, window)
			switch {
			case ctx.Err() != nil:
				return wallet.Place{}, late()
			case err != nil:
				return wallet.Place{}, fmt.Errorf("look up step %d: %w", step, err)
			case f.After.Step == step && f.After == f.Before:
				return f.After, nil
			case f.count-before == left: // all that was between both ends
				return wallet.Place{}, absent()
			}
		}
		if f.count > mostRead {
			return wallet.Place{}, &wallet.Refusal{
				Effect: wallet.Unknown, Code: wallet.CodeAlreadyDecided,
				Detail: fmt.Sprintf("session %s goes too far back to be looked up here: the journal has it", sess),
			}
		}
	}
	return wallet.Place{}, absent()
}

func late() error {
	return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeDeadline, Err: errors.New("the journal was not read in time")}
}

// finder is one search.
type finder struct {
	ctx     context.Context
	journal Journal
	sess    wallet.Ref
	step    uint64
	wallet.StepSpan
	count uint64 // records read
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
	return f.journal.Scan(from, to, func(rec storage.Record) error { //nolint:wrapcheck // search says what it looked for
		f.count++
		res, err := wallet.DecodeResult(rec.Result)
		if err != nil {
			return fmt.Errorf("read record %d: %w", rec.Seq, err)
		}
		if res.Wallet == f.sess.Wallet && res.Session == f.sess.Number {
			f.meet(res)
		}
		return f.ctx.Err()
	})
}

// meet moves an end to a record of the session.
func (f *finder) meet(res *wallet.Result) {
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
		f.Before = at
	}
}
