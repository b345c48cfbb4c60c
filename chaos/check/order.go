package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/chaos/history"
)

// InOrder reports violations of real-time order. If an operation was called after
// another one returned, it must not precede that one in its wallet. If both are
// writes, it must also come later in its shard. records must come from
// [Evidence.Settle].
func InOrder(records []*history.Record) []Problem {
	var problems []Problem
	byWallet, byShard := map[string][]*history.Record{}, map[uint32][]*history.Record{}
	for _, r := range records {
		// A retried open_wallet returns the shard's current state.
		if r.Effect != history.Applied || r.Kind == history.KindOpenWallet {
			continue
		}
		byWallet[r.Wallet] = append(byWallet[r.Wallet], r)
		if r.Mutating() {
			byShard[r.Shard] = append(byShard[r.Shard], r)
		}
	}
	for _, group := range byWallet {
		problems = append(problems, sweep(group, "wallet", func(r *history.Record) uint64 { return r.WalletSeq }, (*history.Record).Mutating)...)
	}
	for _, group := range byShard {
		problems = append(problems, sweep(group, "shard", func(r *history.Record) uint64 { return r.ShardSeq }, (*history.Record).Mutating)...)
	}
	slices.SortFunc(problems, compareProblems)
	return problems
}

// sweep visits the calls in time order and tracks the highest sequence returned before
// each one. An operation's sequence must not be lower, and must be higher if strict
// returns true for it.
func sweep(group []*history.Record, name string, seq func(*history.Record) uint64, strict func(*history.Record) bool) []Problem {
	calls, returns := slices.Clone(group), slices.Clone(group)
	slices.SortFunc(calls, func(a, b *history.Record) int { return cmp.Compare(a.CallNS, b.CallNS) })
	slices.SortFunc(returns, func(a, b *history.Record) int { return cmp.Compare(a.ReturnNS, b.ReturnNS) })
	var problems []Problem
	var highest uint64
	for _, r := range calls {
		for len(returns) > 0 && returns[0].ReturnNS < r.CallNS {
			highest = max(highest, seq(returns[0]))
			returns = returns[1:]
		}
		if seq(r) < highest || seq(r) == highest && strict(r) {
			problems = append(problems, problem(Order, r, fmt.Sprintf("%s sequence %d, but %d was answered before the call", name, seq(r), highest)))
		}
	}
	return problems
}
