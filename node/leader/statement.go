package leader

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// getStatement returns one page of a wallet's operations. It starts at the wallet's
// newest journal record and follows the links to earlier records. Each line takes one
// journal read, and wallet.FindBack says what finding the first page adds.
func (s *Service) getStatement(ctx context.Context, call *Call, req *edgereelv1.GetStatementRequest) (proto.Message, error) {
	res, err := s.readStatement(ctx, call, req)
	if journal.IsPruned(err) { // the boundary has moved during the call
		return s.readStatement(ctx, call, req)
	}
	return res, err
}

func (s *Service) readStatement(ctx context.Context, call *Call, req *edgereelv1.GetStatementRequest) (proto.Message, error) {
	found, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	v := found.View
	res := &edgereelv1.GetStatementResponse{
		Wallet: v.Wallet.String(), Currency: v.Currency.Code, Exponent: uint32(v.Currency.Exponent), Position: s.position(found),
		OpeningMinor: v.BalanceMinor, ClosingMinor: v.BalanceMinor, Seamless: v.Seamless,
	}
	p := &pager{trail: s.trailOf(ctx, v.Wallet), fromMS: req.GetFromMs(), toMS: req.GetToMs()}
	if v.LastSeq <= p.boundary.Seq {
		if res.Earlier = v.Seq; v.LastSeq != 0 {
			res.BeginsMs = p.boundary.BeginsMS
		}
		return res, p.checkPeriod(res, req)
	}
	s.cfg.Group.View(func(sh *wallet.Shard) { p.outbox, _ = sh.Outbox(v.Wallet) })
	if p.toMS == 0 {
		p.toMS = math.MaxInt64
	}
	if p.newest, err = p.read(v.LastSeq); err != nil {
		return nil, err
	}
	if err := p.page(res, req); err != nil {
		return nil, err
	}
	return res, p.checkPeriod(res, req)
}

// checkPeriod refuses a page that lies entirely in the wallet's pruned history. It would look like a
// period without operations, with a balance that the wallet may not have had.
func (p *pager) checkPeriod(res *edgereelv1.GetStatementResponse, req *edgereelv1.GetStatementRequest) error {
	if res.GetBeginsMs() == 0 || len(res.GetLines()) > 0 || req.GetCursor() == "" && (req.GetToMs() == 0 || req.GetToMs() >= res.GetBeginsMs()) {
		return nil
	}
	return refuse(codePruned, "the operations before %s were deleted after the retention term", time.UnixMilli(res.GetBeginsMs()).UTC().Format(time.RFC3339))
}

// noteEarlier says what precedes a record, if no statement can list that.
func (p *pager) noteEarlier(res *edgereelv1.GetStatementResponse, r *wallet.Result) {
	if !p.isOldest(r) {
		return
	}
	if res.Earlier = r.WalletSeq - 1; r.Back != 0 {
		res.BeginsMs = p.boundary.BeginsMS
	}
}

// pager finds the lines of one page of a wallet's statement.
type pager struct {
	*trail

	fromMS, toMS int64
	newest       *wallet.Result
	outbox       wallet.Outbox
}

// page fills in the lines of res and the cursor for the next page.
func (p *pager) page(res *edgereelv1.GetStatementResponse, req *edgereelv1.GetStatementRequest) error {
	limit, first, last := int(req.GetLimit()), uint64(0), uint64(math.MaxUint64)
	if req.GetCursor() != "" {
		at, err := strconv.ParseUint(req.GetCursor(), 10, 64)
		if err != nil || at == 0 {
			return refuse(wallet.CodeInvalid, "the cursor is invalid: use next_cursor from the previous page")
		}
		first, last = at, at
	}
	if !req.GetNewestFirst() {
		if first == 0 {
			var err error
			if first, err = p.begin(); err != nil {
				return err
			}
		}
		last = first + uint64(limit)
	}
	oldest := p.newest
	at, err := p.findBack(p.newest, func(r *wallet.Result) bool {
		beyond := r.WalletSeq > last || r.TimeMS >= p.toMS
		if beyond {
			oldest = r
		}
		return beyond
	})
	if err == nil && at != nil {
		at, err = p.read(at.Seq)
	}
	if err == nil && at != nil && req.GetSkipToGame() != "" {
		at, err = p.skipToGame(at, req.GetSkipToGame())
	}
	// Read one extra line to find out whether there is another page.
	var lines []*wallet.Result
	for err == nil && at != nil && len(lines) <= limit && at.TimeMS >= p.fromMS && (req.GetNewestFirst() || at.WalletSeq >= first) {
		lines = append(lines, at)
		at, err = p.before(at)
	}
	if err != nil {
		return err
	}
	if len(lines) == 0 {
		return p.fillEmpty(res, at, oldest)
	}
	if len(lines) > limit {
		next, shown := lines[limit], lines[:limit]
		if !req.GetNewestFirst() {
			next, shown = lines[0], lines[1:]
		}
		lines = shown
		res.NextCursor = strconv.FormatUint(next.WalletSeq, 10)
	}
	return p.fill(res, lines, req.GetNewestFirst())
}

// begin returns the wallet sequence of the first operation at or after fromMS.
func (p *pager) begin() (uint64, error) {
	oldest := p.newest
	before, err := p.findBack(p.newest, func(r *wallet.Result) bool {
		if r.TimeMS < p.fromMS {
			return false
		}
		oldest = r
		return true
	})
	if before != nil {
		return before.WalletSeq + 1, err
	}
	return oldest.WalletSeq, err
}

// fillEmpty sets the balance of a page without lines, from the record before it or else the one after.
func (p *pager) fillEmpty(res *edgereelv1.GetStatementResponse, before, after *wallet.Result) error {
	if before != nil {
		res.OpeningMinor, res.ClosingMinor = before.BalanceMinor, before.BalanceMinor
		return nil
	}
	after, err := p.read(after.Seq)
	if err == nil {
		res.OpeningMinor, res.ClosingMinor = after.BalanceBeforeMinor, after.BalanceBeforeMinor
	}
	if err == nil && after.Back != 0 {
		p.noteEarlier(res, after)
	}
	return err
}

// fill adds statement lines to the response in the requested order. The lines argument
// must always be sorted from newest to oldest.
func (p *pager) fill(res *edgereelv1.GetStatementResponse, lines []*wallet.Result, newestFirst bool) error {
	newest, oldest := lines[0], lines[len(lines)-1]
	res.OpeningMinor, res.ClosingMinor = oldest.BalanceBeforeMinor, newest.BalanceMinor
	p.noteEarlier(res, oldest)
	for i, r := range lines {
		if i > 0 && r.BalanceMinor != lines[i-1].BalanceBeforeMinor {
			return fmt.Errorf("the balance of wallet %s changed between its operations %d and %d", p.id, r.WalletSeq, lines[i-1].WalletSeq)
		}
		line, err := p.line(r.Seq)
		if err != nil {
			return err
		}
		if err := p.voidWins(line, r); err != nil {
			return err
		}
		line.Delivery = string(p.outbox.DeliveryAfter(r))
		res.Lines = append(res.Lines, line)
	}
	if !newestFirst {
		slices.Reverse(res.Lines)
	}
	return nil
}

// voidWins makes a refund's line take back the wins that the round's steps showed. They are
// what left escrow besides the cost and a jackpot's prize. If the previous record predates ledger version 5, no
// statement lists those steps.
func (p *pager) voidWins(line *edgereelv1.StatementLine, r *wallet.Result) error {
	if line.GetCostMinor() >= 0 && line.GetFreeStakeMinor() >= 0 {
		return nil
	}
	previous, err := p.before(r)
	if previous != nil {
		line.WinMinor = r.HeldMinor - previous.HeldMinor - line.GetCostMinor() - r.Carry.CarriedMinor + r.Jackpot.PrizeMinor
	}
	return err
}

// line reads a wallet's operation from the journal and returns it as a statement line.
func (t *trail) line(seq uint64) (*edgereelv1.StatementLine, error) {
	rec, err := t.record(seq)
	if err != nil {
		return nil, err
	}
	return lineOf(rec)
}

// lineOf converts a journal record to a statement line.
func lineOf(rec *wallet.Record) (*edgereelv1.StatementLine, error) {
	r, err := rec.Recalled()
	if err != nil {
		return nil, err //nolint:wrapcheck // it names the record
	}
	op, err := wallet.DecodeOp(rec.Input)
	if err != nil {
		return nil, fmt.Errorf("read record %d: %w", rec.Seq, err)
	}
	money := amounts.Of(op, r)
	l := &edgereelv1.StatementLine{
		AmountMinor: money.PaymentMinor, CostMinor: money.StakeMinor, WinMinor: money.StepWinMinor, PaidMinor: money.PaidMinor,
		GrantId: money.GrantID, FreeStakeMinor: money.FreeStakeMinor, CappedMinor: money.CappedMinor, Resolution: money.Resolution(op),
		WalletSeq: r.WalletSeq, TimeMs: r.TimeMS, Kind: r.Kind.String(), ChangeMinor: r.BalanceMinor - r.BalanceBeforeMinor, BalanceMinor: r.BalanceMinor,
		HeldMinor: r.HeldMinor, DebtMinor: r.DebtMinor, Game: r.Game, Step: r.Step, ShardSeq: r.Seq, ShardHash: r.Hash.String(),
		CarryChangeFraction: money.CarryChangeFraction, CasinoRound: casinoRound(r.Casino.Bet), CasinoBalanceMinor: r.Casino.BalanceMinor,
		Jackpot: jackpot.PrizeMessage(r.Jackpot),
	}
	if r.Session != 0 {
		l.Session = ref(r.Wallet, r.Session)
	}
	if r.Round != 0 {
		l.Round = ref(r.Wallet, r.Round)
	}
	if p, ok := wallet.PaymentOf(op); ok {
		l.TransactionId, l.OriginalTransactionId, l.Reason = p.TransactionID, p.Original, p.Reason
		l.Person, l.PersonVerified = p.Approver, p.ApproverVerified
	}
	switch o := op.(type) {
	case *wallet.GrantFreeRounds, *wallet.CancelFreeRounds, *wallet.SignOut:
		l.Reason = wallet.MetaOf(op).Reason
	case *wallet.Resolve:
		if l.Reason, l.Person = o.Reason, o.Approver; o.Resolution == wallet.Freeze {
			l.Kind = "freeze"
		}
	case *wallet.SetLimits:
		l.Reason, l.Limits = o.Reason, o.Requested()
	case *wallet.Block:
		if l.Reason, l.Person = o.Reason, o.Person; o.Blocked == 0 {
			l.Kind = "unblock"
		}
	case *wallet.CloseWallet:
		l.Reason, l.Person, l.PersonVerified = o.Reason, o.Approver, o.ApproverVerified
	case *wallet.Play:
		if l.Reason, l.Person = o.Reason, o.Person; o.StakeMinor > 0 {
			l.Mode, l.StakeMinor = o.Mode, o.StakeMinor
		}
	case *wallet.PayJackpot:
		if o.Number == 0 { // the claim was declined, so this only completes its step
			l.Kind = wallet.KindPlay.String()
		}
	case *wallet.Incident:
		l.Reason, l.Person = o.Reason, o.Person
	}
	from := wallet.MetaOf(op)
	l.Actor, l.PersonVerified = from.Holder(), l.GetPersonVerified() || from.RequestedBy(l.GetPerson())
	return l, nil
}
