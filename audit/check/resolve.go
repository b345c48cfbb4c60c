package check

import (
	"math"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// never is the return time of an operation whose outcome the client never learned.
const never = int64(math.MaxInt64)

// Settle merges the records of each idempotency key into one and drops rejected
// operations. It looks up each operation of unknown outcome in the ledger. If the
// operation is there, it counts as applied at some time after its call. If not, it is
// dropped. With a nil ledger, unknown outcomes stay unknown.
//
// The caller must not modify the returned records, because most point into the
// history.
func (e *Evidence) Settle() []*history.Record {
	at := make([]int, len(e.facts)) // each key's index in settled, plus 1
	settled := make([]*history.Record, 0, len(e.records))
	for i := range e.records {
		r := &e.records[i]
		switch {
		case r.Effect == history.NotApplied || r.Effect == history.NotAppliedRetryable, !r.Mutating() && r.Effect != history.Applied:
			continue
		case !r.Mutating():
			settled = append(settled, r)
			continue
		case r.Effect == history.Unknown:
			open := *r
			open.ReturnNS, r = never, &open
		}
		if place := at[e.key[i]]; place > 0 {
			merged := merge(*settled[place-1], *r)
			settled[place-1] = &merged
			continue
		}
		settled = append(settled, r)
		at[e.key[i]] = len(settled)
	}
	if e.ledger == nil {
		return settled
	}
	settled = slices.DeleteFunc(settled, func(r *history.Record) bool {
		if r.Effect != history.Unknown {
			return false
		}
		facts := e.ledger.facts[keyOf(r)]
		if len(facts) > 0 {
			fill(r, facts[0])
		}
		return len(facts) == 0
	})
	return e.withExpiry(e.splitClaims(settled))
}

// merge combines two history records that share an idempotency key. The result has the
// earlier call time and the time of the first acknowledgement.
func merge(a, b history.Record) history.Record {
	if a.Effect == history.Unknown && b.Effect == history.Applied {
		a, b = b, a
	}
	a.CallNS = min(a.CallNS, b.CallNS)
	if b.Effect == history.Applied {
		a.ReturnNS = min(a.ReturnNS, b.ReturnNS)
	}
	return a
}

// fill completes a record of unknown outcome with the result from the journal.
func fill(r *history.Record, f *Fact) {
	r.Effect = history.Applied
	r.CostMinor, r.WinMinor, r.RoundWinMinor, r.RoundOpen = f.CostMinor, f.WinMinor, f.RoundWinMinor, f.RoundOpen
	r.BalanceMinor, r.HasBalance, r.WalletSeq, r.CasinoRound = f.BalanceMinor, true, f.WalletSeq, f.CasinoRound
	r.Shard, r.Epoch, r.ShardSeq, r.ShardHash = f.Shard, f.Epoch, f.Seq, f.Hash.String()
	if f.Kind == wallet.KindReverse {
		r.AmountMinor = f.WinMinor - f.CostMinor
	}
}
