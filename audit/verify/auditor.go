package verify

import (
	"context"
	"fmt"
	"math"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/wallet"
)

// noReplay is the value of auditor.replayFrom that disables the replay.
const noReplay = math.MaxUint64

// auditor checks the operations of one shard as they are read. It is not safe for
// concurrent use.
type auditor struct {
	auditState
	shard      uint32
	modules    [][]byte
	tables     tables
	replayFrom uint64

	chain  *check.ChainReader
	ledger *check.Ledger
	seeds  seedOrder
	keys   keySet
	totals totals
	steps  stepLog
	local  *evaluator // nil until a seed is revealed
	remote nodeReplay

	jackpots Jackpots
	problems []check.Problem
	// unrevealed counts this run's steps whose sessions are not closed, and notReplayed
	// those whose session's opening was not read.
	unrevealed, notReplayed int
}

// auditState is part of a checkpoint, so its field names must not change.
type auditState struct {
	Cluster string
	Epoch   uint32
	// Partial is true if operations were skipped.
	Partial    bool
	WrittenOff []Range
	// FirstMoved holds the sequence number of the first payment in each currency.
	FirstMoved map[string]uint64
	// Releases holds the sequence number of each module's latest release.
	Releases map[wallet.Hash]uint64
	// Sessions holds the open sessions, and LastSession each wallet's highest number.
	Sessions    map[wallet.Ref]*session
	LastSession map[wallet.ID]uint64
	// FirstSession holds the first session that each wallet opened after skipped operations.
	FirstSession map[wallet.ID]uint64
	Jackpots     jackpotState
}

func newAuditor(x *inspection, node Node, chain *check.ChainReader) *auditor {
	a := &auditor{
		auditState: auditState{
			FirstMoved: map[string]uint64{}, Releases: map[wallet.Hash]uint64{},
			Sessions: map[wallet.Ref]*session{}, LastSession: map[wallet.ID]uint64{}, FirstSession: map[wallet.ID]uint64{},
			Jackpots: jackpotState{Owners: map[wallet.ID]string{}, Pools: map[string]poolSettings{}, Pots: map[wallet.PotID]*potHistory{}},
		},
		shard: x.result.Shard, modules: x.cfg.Modules, tables: x.cfg.tables, replayFrom: x.replayFrom(), chain: chain, ledger: check.NewLedger(x.keep),
		steps: stepLog{spool: spool{dir: x.cfg.TempDir}}, totals: totals{},
	}
	a.keys = keySet{dir: x.cfg.TempDir, duplicate: func(firstSeq, seq uint64) {
		a.fault(check.Duplicated, seq, fmt.Sprintf("the same transaction id is at sequence %d", firstSeq))
	}}
	a.remote = nodeReplay{shard: a.shard, node: node, fault: a.fault}
	a.remote.ranged, _ = node.(rangeReplayer)
	if x.fromSeq > x.resumed.Seq+1 {
		a.skip()
	}
	return a
}

// skip forgets everything that unread operations may have changed.
func (a *auditor) skip() {
	a.Partial, a.seeds.partial = true, true
	a.ledger.Skip()
	a.Jackpots.skip()
	clear(a.seeds.next)
	clear(a.Releases)
	clear(a.FirstSession)
	clear(a.Sessions)
}

// forgetOpenings gives up replaying the sessions of a checkpoint that need pruned records.
func (a *auditor) forgetOpenings(prunedSeq uint64) {
	for _, s := range a.Sessions {
		if s.OpenedSeq <= prunedSeq {
			s.OpenedSeq, s.RoundSeqs = 0, nil
		}
	}
}

func (a *auditor) fault(kind string, seq uint64, detail string) {
	a.problems = append(a.problems, check.Problem{Check: kind, Shard: a.shard, Seq: seq, Detail: detail})
}

// faultIn is like fault, for an operation on a wallet.
func (a *auditor) faultIn(f *check.Fact, kind, detail string) {
	a.problems = append(a.problems, check.Problem{Check: kind, Wallet: f.Wallet, Key: f.Key, Shard: a.shard, Seq: f.Seq, Detail: detail})
}

// add checks the entry that a.chain has just read. f is nil if it affects no wallet.
func (a *auditor) add(ctx context.Context, entry *edgereelv1.JournalEntry, f *check.Fact) error {
	seq, op := entry.GetShardSeq(), a.chain.Op()
	a.Epoch = entry.GetEpoch()
	switch o := op.(type) {
	case *wallet.Genesis:
		a.Cluster = o.Cluster
	case *wallet.NewEpoch:
		a.Cluster = o.Cluster
		clear(a.Sessions) // they take no more steps, and no record closes them
	case *wallet.Release:
		a.Releases[o.Live.Digest] = seq
		if o.Canary != nil {
			a.Releases[o.Canary.Digest] = seq
		}
	}
	res, err := wallet.DecodeResult(entry.GetResult())
	if err != nil {
		return fmt.Errorf("record %d: %w", seq, err)
	}
	a.Jackpots.followSettings(seq, op)
	opened, err := a.seeds.follow(seq, op, entry.GetResult())
	if err != nil || f == nil {
		return err
	}
	if opened != nil && opened.fault != "" {
		a.faultIn(f, check.ReplayMismatch, opened.fault)
	}
	a.followJackpots(f, op, res)
	a.ledger.Add(f)
	a.totals.add(f, op, res.Jackpot.PrizeMinor)
	if f.AmountMinor != 0 && a.FirstMoved[f.Currency] == 0 {
		a.FirstMoved[f.Currency] = seq
	}
	for _, key := range f.TransactionKeys() {
		if err := a.keys.add(key, seq); err != nil {
			return err
		}
	}
	return a.followSession(ctx, f, op, entry.GetInput())
}

// finish completes the checks after the last entry. It may be retried if the node failed.
func (a *auditor) finish(ctx context.Context) error {
	if err := a.remote.finish(ctx); err != nil {
		return err
	}
	if err := a.keys.finish(); err != nil {
		return fmt.Errorf("%w: %w", errLocal, err)
	}
	return nil
}

// count adds the numbers of steps and sessions to a report.
func (a *auditor) count(r *Report) {
	r.Replayed += a.remote.replayed
	r.Unrevealed += a.unrevealed
	r.CommittedFirst += a.seeds.first
	r.DrawnAtOpening += a.seeds.late
	r.NotShown += a.seeds.unshown
	if a.local == nil {
		return
	}
	r.Revealed += a.local.done
	r.OtherModules += a.local.unknownModuleSteps
	if a.remote.offline {
		r.Unrevealed += a.local.unknownModuleSteps // nobody replayed these either
	}
}

// close releases the temporary files and the game modules. a may be nil.
func (a *auditor) close() {
	if a == nil {
		return
	}
	a.keys.close()
	a.steps.close()
	if a.local != nil {
		_ = a.local.close() // this only frees memory
	}
}
