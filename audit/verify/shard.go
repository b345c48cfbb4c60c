package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/gamelogic/record"
)

// inspection holds the verification state of one shard. It is not safe for concurrent
// use.
type inspection struct {
	cfg    Config
	result Shard
	// since is the lowest sequence number of this shard in the clients' history, or 0
	// if there is none.
	since uint64
	// goal is the sequence number up to which at least one replica must be read. It is the
	// end of the requested range, or else the highest known head at the start.
	goal uint64
	// fromSeq and toSeq limit what is read.
	fromSeq, toSeq uint64
	// stopSeq is where Config.Stop ends the range, or 0. The readers of all replicas share it.
	stopSeq atomic.Uint64
	// saved is the previous run's checkpoint, and resumed is this shard's position in it.
	// resumed is zero if there is none.
	saved   *checkpoint
	resumed position
	// keep selects the wallets whose operations are compared with the history.
	keep     func(wallet string) bool
	progress *progress
	// holders lists the replicas that were read, starting with the most advanced. The
	// clients' history is checked against the journal of holders[0], which is stored
	// in the field first.
	holders  []*replica
	first    journalResult
	gone     []string
	unread   []Replica // those that are empty or end before the range
	problems []check.Problem
	tooOld   bool // a journal has a record that is too new for this build
}

// inspect reads all replicas of all shards concurrently. A node that stops responding
// is skipped and reported as unreachable. The caller must close the inspections, even
// after an error.
func inspect(ctx context.Context, cfg Config, replicas []*replica, goal map[uint32]uint64, saved *checkpoint) ([]*inspection, error) {
	wallets := map[string]bool{}
	for i := range cfg.History {
		wallets[cfg.History[i].Wallet] = true
	}
	first, progress := since(cfg.History), &progress{report: cfg.Progress, byShard: map[uint32]uint64{}}
	var all []*inspection
	for _, shard := range slices.Sorted(maps.Keys(goal)) {
		if !cfg.selects(shard) {
			continue
		}
		wanted, resumed := cfg.Ranges[shard], saved.positions[shard]
		if wanted.ToSeq != 0 && wanted.ToSeq < resumed.Seq {
			return nil, fmt.Errorf("%w: the checkpoint already covers shard %d up to sequence %d", ErrBadRange, shard, resumed.Seq)
		}
		x := &inspection{
			cfg: cfg, result: Shard{Shard: shard, HashEqual: true}, since: first[shard], goal: cmp.Or(wanted.ToSeq, goal[shard]),
			fromSeq: max(wanted.FromSeq, resumed.Seq+1), toSeq: cmp.Or(wanted.ToSeq, math.MaxUint64), saved: saved, resumed: resumed,
			keep: func(wallet string) bool { return cfg.Alone || wallets[wallet] }, progress: progress,
		}
		last := x.fromSeq - 1
		for _, r := range replicas {
			last = max(last, x.end(r))
		}
		progress.total += last - (x.fromSeq - 1)
		all = append(all, x)
	}
	errs := make([]error, len(all))
	var work sync.WaitGroup
	for i, x := range all {
		work.Go(func() { errs[i] = x.read(ctx, replicas) })
	}
	work.Wait()
	return all, errors.Join(errs...)
}

func (x *inspection) close() { x.first.audit.close() }

// read compares the replicas of one shard.
func (x *inspection) read(ctx context.Context, replicas []*replica) error {
	shard := x.result.Shard
	var all []*replica
	var head uint64
	for _, r := range replicas {
		head = max(head, x.seq(r))
		switch {
		case x.seq(r) >= cmp.Or(x.resumed.Seq, x.fromSeq):
			all = append(all, r)
		case r.heads[shard] != nil:
			x.unread = append(x.unread, Replica{shard, r.node.Name(), x.seq(r)})
		}
	}
	slices.SortStableFunc(all, func(a, b *replica) int { return cmp.Compare(x.seq(b), x.seq(a)) })
	journals := x.readAll(ctx, all)
	x.shortenIfStopped()
	failed := ctx.Err()
	for i, j := range journals {
		x.add(all[i], j)
		if j.fatal() && failed == nil {
			failed = fmt.Errorf("shard %d: %w", shard, j.err)
		}
	}
	if failed != nil {
		return failed
	}
	if len(all) > 0 && len(x.gone) == len(all) {
		return fmt.Errorf("read the journal of shard %d: %w: %w", shard, ErrNoNode, journals[0].err)
	}
	switch {
	case head == 0:
		x.fault(check.Untold, 0, fmt.Sprintf("no node that responded holds an operation of shard %d", shard))
	case head < x.resumed.Seq:
		x.fault(check.Chain, head, fmt.Sprintf("the journal ends here, but %v: the history was restored or cut short, unless the nodes that hold it did not respond", x.resumed))
	case len(all) == 0 || head < x.goal:
		x.fault(check.Untold, head, "the journal ends here, before the end of the requested range")
	case x.first.pruned != nil && x.first.pruned.GetToSeq() >= x.toSeq:
		x.fault(check.Untold, x.toSeq, "the requested range was deleted after the retention term")
	case x.prunesHistory():
		x.fault(check.Untold, x.since, "the clients' history begins here, in records that were deleted after the retention term")
	case !x.complete():
		x.fault(check.Untold, x.goal, "no replica could be read up to this sequence, the highest known head")
	}
	x.result.Replicas, x.result.SumMinor = len(x.holders), worstSum(shard, all)
	x.compareHashes(all, journals)
	x.compareStates(all)
	return nil
}

// seq is a replica's last sequence in this shard.
func (x *inspection) seq(r *replica) uint64 { return r.heads[x.result.Shard].GetShardSeq() }

// end is the last sequence to read from a replica.
func (x *inspection) end(r *replica) uint64 { return min(x.seq(r), x.toSeq) }

// complete reports whether at least one replica was read up to the sequence number
// x.goal.
func (x *inspection) complete() bool { return len(x.holders) > 0 && x.seq(x.holders[0]) >= x.goal }

// readAll reads the replicas' journals concurrently and checks their hash chains. It
// audits the operations of just one journal, the first that is readable.
func (x *inspection) readAll(ctx context.Context, replicas []*replica) []journalResult {
	shard := x.result.Shard
	journals, ends := make([]journalResult, len(replicas)), make([]uint64, len(replicas))
	for i, r := range replicas {
		ends[i] = x.end(r)
	}
	var reading sync.WaitGroup
	for i, r := range replicas {
		if i == 0 || !r.copies(replicas[0], shard) {
			reading.Go(func() { journals[i] = x.readJournal(ctx, r, ends, i == 0) })
		}
	}
	reading.Wait()
	for i, r := range replicas {
		if i > 0 && r.copies(replicas[0], shard) {
			journals[i] = journals[0]
		}
	}
	for i := 1; i < len(replicas) && journals[i-1].err != nil && !journals[i-1].fatal(); i++ {
		if journals[i].err == nil {
			journals[i] = x.readJournal(ctx, replicas[i], ends, true)
		}
	}
	return journals
}

// add records the result of reading one replica. It must be called for the most
// advanced replica first.
func (x *inspection) add(r *replica, j journalResult) {
	name := r.node.Name()
	if j.broken != nil {
		x.result.HashEqual = false
		x.fault(check.Chain, x.seq(r), fmt.Sprintf("node %s: %v", name, j.broken))
	}
	for _, lost := range j.writtenOff {
		detail := fmt.Sprintf("sequences %d to %d were lost and written off, so they cannot be verified", lost.FromSeq, lost.ToSeq)
		if !slices.ContainsFunc(x.problems, func(p check.Problem) bool { return p.Detail == detail }) {
			x.fault(check.WrittenOff, lost.FromSeq, detail)
		}
	}
	switch {
	case j.gone:
		x.gone = append(x.gone, name)
	case errors.Is(j.err, record.ErrTooOld):
		x.tooOld, x.problems = true, append(x.problems, j.earlier...)
		x.fault(check.Untold, x.seq(r), fmt.Sprintf("node %s: %v", name, j.err))
	case j.corrupt():
		x.fault(check.Chain, x.seq(r), fmt.Sprintf("node %s: %v", name, j.err))
	case j.err != nil:
		x.fault(check.Untold, x.seq(r), fmt.Sprintf("node %s responds, but its journal could not be read; check its log: %v", name, j.err))
	default:
		if len(x.holders) == 0 {
			x.first = j
		}
		x.holders, x.result.ShardSeq = append(x.holders, r), x.end(r)
	}
}

// compareHashes checks each replica's latest chain hash against the most advanced
// journal, which must have an equal hash at that sequence number. The replicas report
// these hashes directly, so the check also covers replicas whose journals could not be
// read. If the range ends before a replica does, its recomputed hash is used.
func (x *inspection) compareHashes(replicas []*replica, journals []journalResult) {
	for i, r := range replicas {
		got, known := r.heads[x.result.Shard].GetShardHash(), true
		if x.end(r) < x.seq(r) {
			got, known = journals[i].hashes[x.end(r)]
		}
		if want, ok := x.first.hashes[x.end(r)]; ok && known && got != want && r != x.holders[0] {
			x.result.HashEqual = false
			x.fault(check.Chain, x.end(r), fmt.Sprintf("the replicas have diverged: node %s has the chain hash %s, node %s has %s",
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
	var firstMoved map[string]uint64
	if x.first.audit != nil {
		firstMoved = x.first.audit.FirstMoved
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
		if !slices.EqualFunc(head.GetJackpots(), peer.heads[shard].GetJackpots(), func(a, b *edgereelv1.JackpotCounter) bool { return proto.Equal(a, b) }) {
			x.fault(jackpotCheck, head.GetShardSeq(), fmt.Sprintf("nodes %s and %s have different jackpot counters", r.node.Name(), peer.node.Name()))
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

// replayFrom returns the first sequence number whose game step is replayed. With a
// history, that is where the history begins in this shard.
func (x *inspection) replayFrom() uint64 {
	if x.cfg.SkipReplay || len(x.cfg.History) > 0 && x.since == 0 {
		return noReplay
	}
	return max(x.since, 1)
}

// coversHistory reports whether all operations since the start of the history were read.
func (x *inspection) coversHistory() bool {
	return (x.complete() || x.goal == 0) && !x.prunesHistory() &&
		!slices.ContainsFunc(x.first.writtenOff, func(lost Range) bool { return lost.ToSeq >= x.since })
}

// prunesHistory reports whether the clients' history begins in pruned records.
func (x *inspection) prunesHistory() bool {
	return x.since != 0 && x.since <= x.first.pruned.GetToSeq()
}
