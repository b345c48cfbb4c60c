package wallet_test

import (
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/wallet"
)

// roundAudit gives every round of a world to the auditor's checker, which has its own arithmetic.
// A change to the ledger that the checker does not know would convict an honest house. It maps each
// session to its opening and the records of its latest round.
type roundAudit map[wallet.Ref][]*edgereelv1.JournalEntry

func (a roundAudit) follow(r *wallet.Record) error {
	res, err := wallet.DecodeResult(r.Result)
	if err != nil {
		return err
	}
	session := wallet.Ref{Wallet: res.Wallet, Number: res.Session}
	entry := &edgereelv1.JournalEntry{Epoch: r.Epoch, ShardSeq: r.Seq, Input: r.Input, Result: r.Result}
	if res.Kind == wallet.KindOpenSession {
		a[session] = []*edgereelv1.JournalEntry{entry}
	}
	if a[session] == nil || res.Kind != wallet.KindPlay && res.Kind != wallet.KindIncident && res.Kind != wallet.KindPayJackpot && !res.Resolved {
		return nil
	}
	round := append(slices.Clone(a[session]), entry)
	if a[session] = round; res.RoundOpen {
		return nil
	}
	a[session] = round[:1]
	return fairness.CheckRecords(round)
}
