package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
)

// InOrder reports violations of real-time order. If operation B was called after
// operation A on the same wallet had returned, B must not have a lower wallet sequence
// number than A. If A and B are writes to the same shard, B must have a higher shard
// sequence number. records must come from [Evidence.Settle].
func InOrder(records []*history.Record) []Problem {
	var problems []Problem
	byWallet, byShard := map[string][]*history.Record{}, map[uint32][]*history.Record{}
	for _, r := range records {
		// Skip open_wallet, because a retry of it returns the shard's current sequence
		// number instead of that of the original operation.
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

// sweep compares each operation's sequence number with the highest one that had been
// returned before the operation was called. A lower number is a violation. An equal
// number is also a violation if strict returns true for the operation.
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
