package restore

import (
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

// cashHeader is released, so new columns go at its end.
const cashHeader = "time,operator,kind,transaction_id,wallet,currency,amount_minor,reverses,shard,sequence,epoch,approver,reason"

// UndonePayment is a payment that the operator should repeat or cancel.
type UndonePayment struct {
	Origin

	Kind          string `json:"kind"` // deposit, withdraw, reverse, chargeback or correction
	TransactionID string `json:"transaction_id"`
	AmountMinor   int64  `json:"amount_minor"` // negative for a debit
	Reverses      string `json:"reverses"`     // the transaction that a reversal or chargeback names
	Approver      string `json:"approver"`
	Reason        string `json:"reason"`
}

func (p UndonePayment) row() []string {
	return cells(TimeText(p.TimeMS), p.Operator, p.Kind, p.TransactionID, p.Wallet, p.Currency, p.AmountMinor, p.Reverses, p.Shard, p.ShardSeq, p.Epoch, p.Approver, p.Reason)
}

// reservePayment records an undone operation in the ledger if it is a payment (PROTOCOL 47).
func (r *run) reservePayment(s *shard, op wallet.Op, res *wallet.Result, check *wallet.KeyCheck) error {
	p, ok := wallet.PaymentOf(op)
	if !ok {
		return nil
	}
	if check == nil { // its keys were first used after the restored position
		check = s.state.Shard.CheckKeys(op)
	}
	sh, movedMinor := s.state.Shard.WithCheck(check), amounts.Of(op, res).PaymentMinor
	if sh.Rebooks(op) != nil { // an earlier restore has undone it too
		return nil
	}
	if res.Tombstone {
		movedMinor = -sh.CancelledDepositMinor(&p)
	}
	if err := r.openUndoneWallet(s, p.Wallet); err != nil {
		return err
	}
	return r.apply(s, &wallet.UndonePayment{Meta: r.meta(), Payment: p, Epoch: res.Epoch, Seq: res.Seq, TimeMS: res.TimeMS, MovedMinor: movedMinor})
}

// openUndoneWallet opens the wallet of an undone operation if that is newer than the restored time.
// The money has moved even if the backup has no player for it.
func (r *run) openUndoneWallet(s *shard, id wallet.ID) error {
	if _, exists := s.state.Shard.WalletBlock(id); exists {
		return nil
	}
	s.AddedWallets++
	v, _ := s.newest.View(id)
	return r.apply(s, &wallet.OpenWallet{Meta: r.meta(), Operator: v.Operator, Currency: v.Currency.Code, Wallet: id})
}

// undonePayments includes those of earlier restores that are still outstanding.
func (s *shard) undonePayments() (list []UndonePayment) {
	for _, u := range s.state.Shard.UndonePayments() {
		p := &u.Payment
		list = append(list, UndonePayment{
			Origin: s.originOf(&wallet.Result{Wallet: p.Wallet, TimeMS: u.TimeMS, Epoch: u.Epoch, Seq: u.Seq}),
			Kind:   p.Kind.String(), TransactionID: p.TransactionID, AmountMinor: u.MovedMinor, Reverses: p.Original, Approver: p.Approver, Reason: p.Reason,
		})
	}
	return list
}
