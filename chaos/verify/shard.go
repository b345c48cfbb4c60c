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

// inspection holds the verification state of one shard. It is not safe for concurrent
// use.
type inspection struct {
	cfg    Config
	result Shard
	// since is the lowest sequence number of this shard in the clients' history, or 0
	// if there is none.
	since uint64
	// goal is the shard's highest known sequence number when the verification began.
	// At least one replica must be read that far.
	goal uint64
	// holders lists the replicas that were read, starting with the most advanced. The
	// clients' history is checked against the journal of holders[0], which is stored
	// in the field first.
	holders  []*replica
	first    journal
	gone     []string
	empty    []string // nodes whose replica has no operation yet
	problems []check.Problem

	replayed, revealed, unrevealed, unknownModuleSteps int
}

// inspect reads all replicas of all shards concurrently. A node that stops responding
// is skipped and reported as unreachable.
func inspect(ctx context.Context, cfg Config, replicas []*replica, goal map[uint32]uint64) ([]*inspection, error) {
	shards := slices.Sorted(maps.Keys(goal))
	all, errs := make([]*inspection, len(shards)), make([]error, len(shards))
	first := since(cfg.History)
	var work sync.WaitGroup
	for i, shard := range shards {
		all[i] = &inspection{cfg: cfg, since: first[shard], goal: goal[shard], result: Shard{Shard: shard, HashEqual: true}}
		work.Go(func() { errs[i] = all[i].read(ctx, replicas) })
	}
	work.Wait()
	return all, errors.Join(errs...)
}

// read compares the replicas of one shard.
func (x *inspection) read(ctx context.Context, replicas []*replica) error {
	shard := x.result.Shard
	var all []*replica
	for _, r := range replicas {
		switch {
		case x.seq(r) > 0:
			all = append(all, r)
		case r.heads[shard] != nil:
			x.empty = append(x.empty, r.node.Name())
		}
	}
	slices.SortStableFunc(all, func(a, b *replica) int { return cmp.Compare(x.seq(b), x.seq(a)) })
	journals := x.readAll(ctx, all)
	if err := ctx.Err(); err != nil {
		return err
	}
	for i, j := range journals {
		if errors.Is(j.err, ErrBadCopy) {
			return fmt.Errorf("shard %d: %w", shard, j.err)
		}
		x.add(all[i], j)
	}
	if len(all) > 0 && len(x.gone) == len(all) {
		return fmt.Errorf("read the journal of shard %d: %w: %w", shard, ErrNoNode, journals[0].err)
	}
	switch {
	case len(all) == 0:
		x.fault(check.Untold, 0, fmt.Sprintf("no node that responded holds an operation of shard %d", shard))
	case !x.complete():
		x.fault(check.Untold, x.goal, "no replica could be read up to this sequence, the highest known head")
	}
	x.result.Replicas, x.result.SumMinor = len(x.holders), worstSum(shard, all)
	x.compareHashes(all)
	x.compareStates(all)
	return nil
}

// seq is a replica's last sequence in this shard.
func (x *inspection) seq(r *replica) uint64 { return r.heads[x.result.Shard].GetShardSeq() }

// complete reports whether at least one replica was read up to the sequence number
// x.goal.
func (x *inspection) complete() bool { return len(x.holders) > 0 && x.seq(x.holders[0]) >= x.goal }

// readAll reads the replicas' journals concurrently and checks their hash chains. It
// keeps the decoded operations of just one journal, the first that is readable.
func (x *inspection) readAll(ctx context.Context, replicas []*replica) []journal {
	shard := x.result.Shard
	journals, checkpoints := make([]journal, len(replicas)), make([]uint64, len(replicas))
	for i, r := range replicas {
		checkpoints[i] = x.seq(r)
	}
	var reading sync.WaitGroup
	for i, r := range replicas {
		if i == 0 || !r.copies(replicas[0], shard) {
			reading.Go(func() { journals[i] = readJournal(ctx, shard, r, checkpoints, i == 0) })
		}
	}
	reading.Wait()
	for i, r := range replicas {
		if i > 0 && r.copies(replicas[0], shard) {
			journals[i] = journals[0]
		}
	}
	for i := 1; i < len(replicas) && journals[i-1].err != nil; i++ {
		if journals[i].err == nil {
			journals[i] = readJournal(ctx, shard, replicas[i], checkpoints, true)
		}
	}
	return journals
}

// add records the result of reading one replica. It must be called for the most
// advanced replica first.
func (x *inspection) add(r *replica, j journal) {
	name := r.node.Name()
	if j.broken != nil {
		x.result.HashEqual = false
		x.fault(check.Chain, x.seq(r), fmt.Sprintf("node %s: %v", name, j.broken))
	}
	switch {
	case j.gone:
		x.gone = append(x.gone, name)
	case j.corrupt():
		x.fault(check.Chain, x.seq(r), fmt.Sprintf("node %s: %v", name, j.err))
	case j.err != nil:
		x.fault(check.Untold, x.seq(r), fmt.Sprintf("node %s responds, but its journal could not be read; check its log: %v", name, j.err))
	default:
		if len(x.holders) == 0 {
			x.first = j
		}
		x.holders, x.result.ShardSeq = append(x.holders, r), x.seq(r)
	}
}

// compareHashes checks each replica's latest chain hash against the most advanced
// journal, which must have an equal hash at that sequence number. The replicas report
// these hashes directly, so the check also covers replicas whose journals could not be
// read.
func (x *inspection) compareHashes(replicas []*replica) {
	for _, r := range replicas {
		got := r.heads[x.result.Shard].GetShardHash()
		if want, ok := x.first.hashes[x.seq(r)]; ok && got != want && r != x.holders[0] {
			x.result.HashEqual = false
			x.fault(check.Chain, x.seq(r), fmt.Sprintf("the replicas have diverged: node %s has the chain hash %s, node %s has %s",
				r.node.Name(), got, x.holders[0].node.Name(), want))
		}
	}
}

// compareStates checks the totals that the replicas report. Each replica must report
// an account sum for every currency in which money has moved. Replicas at the same
// sequence number must report the same epoch and the same numbers of wallets and open
// rounds. replicas must be sorted by sequence number.
func (x *inspection) compareStates(replicas []*replica) {
	shard := x.result.Shard
	firstMoved := map[string]uint64{}
	for _, f := range x.first.facts {
		if f.AmountMinor != 0 && firstMoved[f.Currency] == 0 {
			firstMoved[f.Currency] = f.Seq
		}
	}
	var peer *replica // the first replica at the same sequence
	for _, r := range replicas {
		head := r.heads[shard]
		for _, currency := range slices.Sorted(maps.Keys(firstMoved)) {
			if firstMoved[currency] <= x.seq(r) && !slices.ContainsFunc(head.GetSums(), func(s *edgereelv1.CurrencySum) bool { return s.GetCurrency() == currency }) {
				x.fault(check.Untold, head.GetShardSeq(), fmt.Sprintf("node %s reports no sum of its accounts in %s", r.node.Name(), currency))
			}
		}
		if peer == nil || x.seq(peer) != x.seq(r) {
			peer = r
		}
		if other := peer.heads[shard]; head.GetWallets() != other.GetWallets() || head.GetOpenRounds() != other.GetOpenRounds() || head.GetEpoch() != other.GetEpoch() {
			x.fault(check.Chain, head.GetShardSeq(), fmt.Sprintf("node %s has %d wallets and %d open rounds in epoch %d, node %s %d and %d in epoch %d", r.node.Name(),
				head.GetWallets(), head.GetOpenRounds(), head.GetEpoch(), peer.node.Name(), other.GetWallets(), other.GetOpenRounds(), other.GetEpoch()))
		}
	}
}

// worstSum returns 0 if the accounts sum to zero in every currency on every replica.
// Otherwise it returns the first non-zero sum. It does not add up the sums, because
// two errors could cancel out.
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

// copies reports whether both replicas are byte-identical offline copies of the shard,
// so that only one has to be read.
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

// replay re-evaluates the game steps. Steps whose server seeds are public are replayed
// locally. One up-to-date node is also asked to replay all steps, since only nodes can
// decrypt the remaining seeds. The choice of node varies by shard to spread the work.
func (x *inspection) replay(ctx context.Context) error {
	if len(x.holders) == 0 {
		return nil
	}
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
	if steps := sealed + x.revealed; x.replayed < steps {
		x.fault(check.Untold, last, fmt.Sprintf("node %s replayed %d of the journal's %d game steps", asked.node.Name(), x.replayed, steps))
	}
	for _, m := range answer.GetMismatches() {
		x.fault(check.ReplayMismatch, m.GetShardSeq(), fmt.Sprintf("node %s: %s", asked.node.Name(), m.GetDetail()))
	}
	return nil
}

// evaluate replays the game steps whose server seeds have been revealed. It returns
// the number of steps that it could not replay.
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
	x.revealed, x.unknownModuleSteps = e.done, e.unknownModuleSteps
	return e.kept - e.done, errors.Join(err, e.close())
}
