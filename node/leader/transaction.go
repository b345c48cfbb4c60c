package leader

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// lookUpTransaction returns the status of a transaction ID. It first does a
// linearizable read, so that a lagging replica cannot report a committed transaction
// as never seen.
func (s *Service) lookUpTransaction(ctx context.Context, call *Call, req *edgereelv1.LookUpTransactionRequest) (proto.Message, error) {
	res, err := s.describeTransaction(ctx, call, req)
	if journal.IsPruned(err) {
		return nil, refuse(codePruned, "the transaction id has been used, but its record was deleted after the retention term: do not pay again")
	}
	return res, err
}

func (s *Service) describeTransaction(ctx context.Context, call *Call, req *edgereelv1.LookUpTransactionRequest) (proto.Message, error) {
	id, sentToCasino := wallet.ParseCasinoID(req.GetTransactionId())
	if sentToCasino && req.GetWallet() == "" {
		return s.describeCasinoTransaction(ctx, call, wallet.ID{}, id, req.GetCursor())
	}
	found, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, err
	}
	v := found.View
	if sentToCasino && v.Seamless {
		return s.describeCasinoTransaction(ctx, call, v.Wallet, id, req.GetCursor())
	}
	var t wallet.Transaction
	check := s.checkKeys(func(sh *wallet.Shard) *wallet.KeyCheck {
		return sh.CheckTransaction(v.Operator, v.Wallet, req.GetTransactionId())
	})
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if t = sh.WithCheck(check).FindTransaction(v.Operator, v.Wallet, req.GetTransactionId()); t.Fate == wallet.Expired && !sh.Covers(check) {
			err = uncheckedKeys()
		}
	})
	if err != nil {
		return nil, err
	}
	res := &edgereelv1.LookUpTransactionResponse{Wallet: v.Wallet.String(), Currency: v.Currency.Code, Exponent: uint32(v.Currency.Exponent), Position: s.position(found)}
	records := s.trailOf(ctx, v.Wallet)
	if t.Fate == wallet.Expired {
		if t.Seq, err = records.searchTransaction(v.LastSeq, found.TimeMS, req.GetTransactionId()); err != nil {
			return nil, err
		}
	}
	if t.Seq != 0 {
		if res.Transaction, err = records.line(t.Seq); err != nil {
			return nil, err
		}
	}
	if t.ReversedSeq != 0 {
		if res.Reversal, err = records.line(t.ReversedSeq); err != nil {
			return nil, err
		}
	}
	res.State, res.Meaning = meaning(t)
	res.Undone = t.Undone
	if at := cmp.Or(t.Seq, t.ReversedSeq); at != 0 {
		r, err := records.read(at)
		if err != nil {
			return nil, err
		}
		// Only ids from before ledger version 5 span wallets, so the currency is not an added one.
		if currency, ok := wallet.LookUpCurrency(r.Currency); ok && r.Wallet != v.Wallet {
			res.Wallet, res.Currency, res.Exponent = r.Wallet.String(), currency.Code, uint32(currency.Exponent)
			res.Meaning = "The id was used for another wallet, and is refused for this one. " + res.Meaning
		}
	}
	return res, nil
}

// mostSearched limits how many journal records are searched for a transaction ID that
// has expired, or that a casino was sent.
const mostSearched = 2000

// searchTransaction searches the journal for a transaction whose ID has
// expired. It skips the wallet's operations that are newer than
// wallet.TransactionsKeptMS, and then reads backwards through at most mostSearched
// older ones. It returns the transaction's sequence number, or 0 if there is no match.
func (t *trail) searchTransaction(lastSeq uint64, nowMS int64, id string) (uint64, error) {
	if lastSeq == 0 {
		return 0, nil
	}
	newest, err := t.read(lastSeq)
	if err != nil {
		return 0, err
	}
	oldest := newest
	at, err := t.findBack(newest, func(r *wallet.Result) bool {
		oldest = r
		return r.TimeMS > nowMS-wallet.TransactionsKeptMS
	})
	for n := 0; err == nil && at != nil && n < mostSearched; n++ {
		line, err := t.line(at.Seq)
		if err != nil || line.GetTransactionId() == id {
			return at.Seq, err
		}
		oldest = at
		if at, err = t.before(at); err != nil {
			return 0, err
		}
	}
	if err == nil && at == nil && oldest.Back != 0 { // the search has ended at the boundary
		_, err = t.record(oldest.Seq - oldest.Back)
	}
	return 0, err
}

// meaning returns a transaction's API state and an explanation for the caller.
func meaning(t wallet.Transaction) (edgereelv1.TransactionState, string) {
	switch {
	case t.Fate == wallet.Expired && t.Seq != 0:
		return edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED, "It is in the ledger. It is so old that only the wallet's statement tells whether it was reversed. Do not send it again."
	case t.Undone:
		return edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN, "A restore has undone it. To book it again, repeat the original call; to discard it, cancel the id with Reverse."
	case t.Fate == wallet.Booked:
		return edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED, "It is in the ledger. Do not send it again under another id."
	case t.Fate == wallet.Reversed:
		return edgereelv1.TransactionState_TRANSACTION_STATE_REVERSED, "It was applied, and undone later."
	case t.Fate == wallet.Cancelled:
		return edgereelv1.TransactionState_TRANSACTION_STATE_CANCELLED, "It was cancelled before it arrived, and is refused when it does."
	case t.Fate == wallet.Expired:
		return edgereelv1.TransactionState_TRANSACTION_STATE_EXPIRED,
			"It was applied or cancelled longer ago than ids are kept, and is not among the newest operations of this wallet from that time. The wallet's statement has it. Do not pay again."
	}
	return edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN,
		"No copy of it was applied. It was refused, never sent, or is still on its way. To send it, use the same id; to be sure that none arrives, cancel the id with Reverse."
}
