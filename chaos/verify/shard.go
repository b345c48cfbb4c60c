package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/check"
)

// inspection is what one shard came to. It belongs to one goroutine at a time.
type inspection struct {
	cfg    Config
	result Shard
	// since is the first sequence the history speaks of, 0 for none.
	since uint64
	// holders are the replicas that were read, the most advanced first, and first
	// its journal: acknowledged operations are looked for there.
	holders  []*replica
	first    journal
	gone     []string
	problems []check.Problem

	replayed, revealed, unrevealed, strange int
}

// inspect reads all shards at all replicas, at the same time. A node that goes
// away meanwhile is left out and named.
func inspect(ctx context.Context, cfg Config, replicas []*replica) ([]*inspection, error) {
	shards := shardsOf(replicas)
	all, errs := make([]*inspection, len(shards)), make([]error, len(shards))
	first := since(cfg.History)
	var work sync.WaitGroup
	for i, shard := range shards {
		all[i] = &inspection{cfg: cfg, since: first[shard], result: Shard{Shard: shard, HashEqual: true}}
		work.Go(func() { errs[i] = all[i].read(ctx, replicas) })
	}
	work.Wait()
	return all, errors.Join(errs...)
}

// read compares the replicas of one shard.
func (x *inspection) read(ctx context.Context, replicas []*replica) error {
	shard := x.result.Shard
	for _, r := range replicas {
		if r.heads[shard] != nil {
			x.holders = append(x.holders, r)
		}
	}
	slices.SortStableFunc(x.holders, func(a, b *replica) int {
		return cmp.Compare(b.heads[shard].GetShardSeq(), a.heads[shard].GetShardSeq())
	})
	for {
		x.result.ShardSeq = x.holders[len(x.holders)-1].heads[shard].GetShardSeq()
		gone := x.chains(ctx)
		if len(gone) == 0 {
			break
		}
		for _, err := range gone {
			if errors.Is(err, ErrBadCopy) {
				return fmt.Errorf("shard %d: %w", shard, err) // a file that was changed is no node that is away
			}
		}
		if len(gone) == len(x.holders) {
			return fmt.Errorf("read the journal of shard %d: %w: %w", shard, ErrNoNode, gone[x.holders[0]])
		}
		x.gone = append(x.gone, namesOf(gone)...)
		x.holders = slices.DeleteFunc(x.holders, func(r *replica) bool { return gone[r] != nil })
	}
	x.result.Replicas, x.result.SumMinor = len(x.holders), worstSum(shard, x.holders)
	x.states()
	return nil
}

// states holds what the replicas say of their states beside the journal: a sum for
// each currency that moved, and the same of all that stand at the same sequence.
func (x *inspection) states() {
	shard := x.result.Shard
	first := x.holders[0].heads[shard]
	moved := map[string]bool{}
	for _, f := range x.first.facts {
		if f.AmountMinor != 0 && f.Seq <= x.result.ShardSeq {
			moved[f.Currency] = true
		}
	}
	for _, r := range x.holders {
		head := r.heads[shard]
		for _, currency := range slices.Sorted(maps.Keys(moved)) {
			if !slices.ContainsFunc(head.GetSums(), func(s *edgereelv1.CurrencySum) bool { return s.GetCurrency() == currency }) {
				x.fault(check.Untold, head.GetShardSeq(), fmt.Sprintf("node %s tells no sum of its accounts in %s", r.node.Name(), currency))
			}
		}
		if head.GetShardSeq() == first.GetShardSeq() && (head.GetWallets() != first.GetWallets() || head.GetOpenRounds() != first.GetOpenRounds() || head.GetEpoch() != first.GetEpoch()) {
			x.fault(check.Chain, head.GetShardSeq(), fmt.Sprintf("node %s has %d wallets and %d open rounds in epoch %d, node %s %d and %d in epoch %d", r.node.Name(),
				head.GetWallets(), head.GetOpenRounds(), head.GetEpoch(), x.holders[0].node.Name(), first.GetWallets(), first.GetOpenRounds(), first.GetEpoch()))
		}
	}
}

// worstSum is the sum furthest from zero; sums are never added to each other,
// so that two faults cannot hide one another.
func worstSum(shard uint32, holders []*replica) int64 {
	var worst int64
	for _, r := range holders {
		for _, sum := range r.heads[shard].GetSums() {
			if s := sum.GetSumMinor(); worst == 0 && s != 0 {
				worst = s
			}
		}
	}
	return worst
}

func namesOf(gone map[*replica]error) []string {
	var names []string
	for r := range gone {
		names = append(names, r.node.Name())
	}
	slices.Sort(names)
	return names
}

// chains reads the journal of every replica, recomputes its chain and compares
// the replicas at their common sequence. It returns the replicas it could not
// read, and then has reported nothing.
func (x *inspection) chains(ctx context.Context) map[*replica]error {
	shard, holders, common := x.result.Shard, x.holders, x.result.ShardSeq
	journals := make([]journal, len(holders))
	var reading sync.WaitGroup
	for i, r := range holders {
		if i == 0 || !r.copies(holders[0], shard) {
			reading.Go(func() { journals[i] = readJournal(ctx, shard, r, common, i == 0) })
		}
	}
	reading.Wait()
	for i, r := range holders[1:] {
		if r.copies(holders[0], shard) {
			journals[i+1] = journal{at: journals[0].at, broken: journals[0].broken, err: journals[0].err}
		}
	}
	gone := map[*replica]error{}
	for i, j := range journals {
		if j.err != nil {
			gone[holders[i]] = j.err
		}
	}
	if len(gone) > 0 {
		return gone
	}
	for i, j := range journals {
		if j.broken != nil {
			x.fault(check.Chain, common, fmt.Sprintf("node %s: %v", holders[i].node.Name(), j.broken))
		}
		if j.broken != nil || j.at != journals[0].at {
			x.result.HashEqual = false
		}
	}
	x.first = journals[0]
	return nil
}

// copies says that a replica's files tell the same as another's, byte for byte:
// what is read in one holds for both.
func (r *replica) copies(other *replica, shard uint32) bool {
	a, isCopy := r.node.(*copied)
	b, alsoCopy := other.node.(*copied)
	head, as := r.heads[shard], other.heads[shard]
	return isCopy && alsoCopy && a.same(b, shard) &&
		head.GetShardSeq() == as.GetShardSeq() && head.GetShardHash() == as.GetShardHash() && head.GetFirstSeq() == as.GetFirstSeq()
}

func (x *inspection) fault(kind string, seq uint64, detail string) {
	x.problems = append(x.problems, check.Problem{Check: kind, Shard: x.result.Shard, Seq: seq, Detail: detail})
}

// replay has the outcomes evaluated again, here where their seeds are public by now,
// and by a replica that holds all of them, another one for each shard.
func (x *inspection) replay(ctx context.Context) error {
	shard := x.result.Shard
	last, from := x.holders[0].heads[shard].GetShardSeq(), max(x.since, 1)
	if last < from || len(x.cfg.History) > 0 && x.since == 0 {
		return nil
	}
	sealed, err := x.evaluate(ctx, from)
	if err != nil {
		return err
	}
	able := slices.DeleteFunc(slices.Clone(x.holders), func(r *replica) bool { return r.heads[shard].GetShardSeq() < last })
	asked := able[int(shard)%len(able)]
	answer, err := asked.node.Replay(ctx, shard, from, last)
	if errors.Is(err, ErrNoReplay) {
		x.unrevealed = sealed
		return nil
	}
	if err != nil {
		return fmt.Errorf("replay shard %d at %s: %w", shard, asked.node.Name(), err)
	}
	x.replayed, x.unrevealed = int(answer.GetReplayed()), int(answer.GetUnrevealed())
	for _, m := range answer.GetMismatches() {
		x.fault(check.ReplayMismatch, m.GetShardSeq(), fmt.Sprintf("node %s: %s", asked.node.Name(), m.GetDetail()))
	}
	return nil
}

// evaluate replays here what is revealed by now, and counts what is not.
func (x *inspection) evaluate(ctx context.Context, from uint64) (sealed int, err error) {
	if len(x.first.games) == 0 {
		return 0, nil
	}
	e, err := newEvaluator(ctx, x.cfg.Modules)
	if err != nil {
		return 0, err
	}
	e.from = from
	e.fault = func(seq uint64, detail string) { x.fault(check.ReplayMismatch, seq, "evaluated here: "+detail) }
	for _, game := range x.first.games {
		if err = e.next(ctx, game); err != nil {
			break
		}
	}
	x.revealed, x.strange = e.done, e.strange
	return e.kept - e.done, errors.Join(err, e.close())
}
