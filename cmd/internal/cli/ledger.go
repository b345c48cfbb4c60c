package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/releases/push"
)

// ledgerGroup is `edgereel ledger`.
type ledgerGroup struct {
	Verify      ledgerVerify `cmd:"" group:"For auditors:" help:"Verify the ledger on every node."`
	ExportRound ledgerRound  `cmd:"" group:"For auditors:" help:"Export a round's record or its signed proof."`
	Watch       ledgerWatch  `cmd:"" group:"For auditors:" help:"Store signed checkpoints, and detect rewritten history."`
	Follow      ledgerFollow `cmd:"" group:"For auditors:" help:"Print the ledger's events as JSON lines."`

	Retention retentionGroup `cmd:"" group:"For administrators:" help:"Delete history after a term, and place legal holds."`
	WriteOff  ledgerWriteOff `cmd:"" rare:"" help:"Declare journal segments permanently lost."`
}

type ledgerVerify struct {
	reachFlags
	History   string   `help:"Compare the ledger with the responses that play --history recorded." placeholder:"FILE" type:"existingfile"`
	Module    []string `help:"Also re-evaluate the steps of this module or table locally. May be repeated." placeholder:"GAME.wasm" type:"existingfile"`
	Exclusive bool     `help:"Assume that no other client used the history's wallets, and report operations that are not in the history."`
	All       bool     `help:"List every violation, instead of the first hundred."`

	Checkpoint string `help:"Continue from this file if it exists, and save the new position in it." placeholder:"FILE" type:"path"`
	Shard      uint32 `help:"Verify only this shard." placeholder:"N"`
	From       uint64 `help:"Start at this sequence of --shard." placeholder:"SEQ"`
	To         uint64 `help:"Stop after this sequence of --shard." placeholder:"SEQ"`
}

func (*ledgerVerify) Help() string {
	return `Queries every member of the cluster. It compares each replica, at its own last
sequence, with the most up-to-date one. It recomputes every journal's hash chain,
checks that all entries sum to zero, and re-evaluates the recorded outcomes. With
--history, every acknowledged operation must be in the journal exactly once, with
the same win and balance. It also repeats jackpot draws, and compares contributions
and prizes with the pots, for which it waits up to 30 seconds.

A node that does not respond is listed and does not change the verdict. A corrupt
journal segment is a finding. History that was pruned after the retention term is not,
and the output says where each shard begins.

With --checkpoint, a run reads only what is new, and fails if the history no longer
continues the checkpoint. Ctrl-C then saves what was verified, and exits with 1. A
partial run lists what it did not prove. Large ledgers need temporary files in TMPDIR.

Exit codes: 0 the ledger is correct, 10 it is not, 1 cluster unreachable or checkpoint
unusable, 11 nothing wrong was found, but a part was written off, or a shard, a pot or a
responding node's journal could not be read completely, or this binary is too old to
judge a record. In a partial run, they apply to the requested part.

Examples:
  edgereel ledger verify
  edgereel ledger verify --checkpoint ledger.checkpoint
  edgereel ledger verify --shard 2 --from 1000000 --to 2000000
  edgereel ledger verify --module game.wasm
  edgereel ledger verify --history h.jsonl --json`
}

// verifyStatusTime is the timeout of a node's status request. Verification skips the
// replicas of a node that does not respond in time.
const verifyStatusTime = 5 * time.Second

// Run verifies the ledger.
func (l *ledgerVerify) Run(ctx context.Context, std *streams) error {
	ranges, err := l.ranges()
	if err != nil {
		return err
	}
	records, err := readHistory(l.History)
	if err != nil {
		return err
	}
	cluster, err := l.connect(ctx, admin.Options{Scope: admin.AllVoters, StatusTimeout: verifyStatusTime})
	if err != nil {
		return err
	}
	defer cluster.Close()
	status, err := newStatusReport(cluster.Nodes)
	if err != nil {
		return err
	}
	cfg := verify.Config{Client: cluster.Client, Heads: cluster.View().Heads(), Token: cluster.Token, History: records, Complete: l.Exclusive}
	cfg.Ranges, cfg.Checkpoint, cfg.Unreachable = ranges, l.Checkpoint, status.Unreachable
	if _, known := cfg.Heads[l.Shard]; l.Shard != 0 && !known {
		return usage("the cluster has no shard %d; its shards are %v", l.Shard, slices.Sorted(maps.Keys(cfg.Heads)))
	}
	for _, n := range status.Nodes {
		cfg.Nodes = append(cfg.Nodes, n.Node)
	}
	for _, path := range l.Module {
		if table.IsFile(path) {
			cfg.TablePaths = append(cfg.TablePaths, path)
			continue
		}
		game, err := bounded.ReadFile(path, push.MaxModuleBytes)
		if err != nil {
			return fmt.Errorf("read the module: %w", err)
		}
		cfg.Modules = append(cfg.Modules, game)
	}
	progress := startProgress(std.err, progressWords{"verifying", "verified", "operations"}, 0, !l.JSON && isTerminal(std.err))
	cfg.Progress = progress.set
	if l.Checkpoint != "" {
		signaled, stop := interruptible(ctx)
		defer stop()
		cfg.Stop = signaled.Done()
	}
	report, err := verify.Ledger(ctx, cfg)
	progress.end()
	if errors.Is(err, verify.ErrBadRange) {
		return usage("%v", err)
	}
	if err != nil {
		return err
	}
	if l.All {
		report.Problems = append(report.Problems[:0], report.Found...)
	}
	if l.JSON {
		err = printJSON(std.out, report)
	} else {
		err = printVerdict(std.out, report, cfg.Heads, l.History != "")
	}
	switch {
	case err == nil && report.Interrupted && report.CheckpointSaved:
		return errors.New("interrupted: the checkpoint has what was verified, and the same command continues from it")
	case err != nil || report.OK:
		return err
	case onlyIncomplete(report):
		return errUnproved
	}
	return errVerdict
}

// ranges checks the flags that select a part of the ledger.
func (l *ledgerVerify) ranges() (map[uint32]verify.Range, error) {
	switch {
	case l.History != "" && (l.Shard != 0 || l.Checkpoint != ""):
		return nil, usage("--history is compared with the whole ledger: omit --shard and --checkpoint")
	case l.From != 0 && l.Checkpoint != "":
		return nil, usage("--checkpoint determines where to start: omit --from")
	case l.To != 0 && l.To < l.From:
		return nil, usage("--from %d is after --to %d", l.From, l.To)
	case l.Shard != 0:
		return map[uint32]verify.Range{l.Shard: {FromSeq: l.From, ToSeq: l.To}}, nil
	case l.From != 0 || l.To != 0:
		return nil, usage("each shard has its own sequence numbers: add --shard")
	}
	return nil, nil
}

// onlyIncomplete reports whether the report's only findings are checks that could not
// be completed.
func onlyIncomplete(r *verify.Report) bool {
	return len(r.Found) > 0 && check.Count(r.Found, check.Untold)+check.Count(r.Found, check.WrittenOff) == len(r.Found) &&
		!slices.ContainsFunc(r.Shards, func(s verify.Shard) bool { return !s.HashEqual || s.SumMinor != 0 })
}

// maxHistoryBytes limits a history, all of which the verifier keeps in memory.
const maxHistoryBytes = 2 << 30

func readHistory(path string) ([]history.Record, error) {
	if path == "" {
		return nil, nil
	}
	text, err := textfile.ReadFileUpTo(path, maxHistoryBytes)
	if err != nil {
		return nil, err
	}
	records, err := history.Read(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return records, nil
}

// printVerdict prints a verification report. Under load, replicas are always a few
// operations apart. A replica is therefore listed as behind only if it lacks
// operations that its shard already had when verification started.
func printVerdict(out io.Writer, r *verify.Report, headsAtStart map[uint32]uint64, withHistory bool) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SHARD\tSEQUENCE\tREPLICAS\tHASH\tSUM")
	heads := map[uint32]uint64{}
	for _, replica := range r.Replicas {
		heads[replica.Shard] = max(heads[replica.Shard], replica.ShardSeq)
	}
	for _, s := range r.Shards {
		equal := "equal"
		if !s.HashEqual {
			equal = "DIFFERENT"
		} else if s.Replicas < 2 {
			equal = "not compared"
		}
		fmt.Fprintf(table, "%d\t%d\t%d\t%s\t%d\n", s.Shard, heads[s.Shard], s.Replicas, equal, s.SumMinor)
	}
	fmt.Fprintf(table, "\noutcomes\t%d evaluated again by nodes, %d here, %d differ; %d from seeds not revealed yet\n",
		r.Replayed, r.Revealed, r.ReplayMismatch, r.Unrevealed)
	if r.OtherModules > 0 {
		fmt.Fprintf(table, "\t%d steps belong to modules that are not built into this binary: pass them with --module GAME.wasm to evaluate them here\n", r.OtherModules)
	}
	fmt.Fprintf(table, "seeds\t%d sessions committed to the server seed before the client seed was known, %d drew it afterwards; %d from ledger versions before %d have no record of the order\n",
		r.CommittedFirst, r.DrawnAtOpening, r.NotShown, record.CommittedSince)
	printJackpotCoverage(table, r.Jackpots)
	if withHistory {
		fmt.Fprintf(table, "history\t%d acknowledged: %d missing, %d duplicated, %d mismatched, %d with conflicting results\n",
			r.Acknowledged, r.Missing, r.Duplicated, r.Mismatched, r.ConflictingResults)
	}
	for _, replica := range r.Replicas {
		if replica.ShardSeq < headsAtStart[replica.Shard] {
			fmt.Fprintf(table, "behind\t%s has shard %d up to sequence %d\n", replica.Node, replica.Shard, replica.ShardSeq)
		}
	}
	if len(r.Unreachable) > 0 {
		fmt.Fprintf(table, "not reached\t%s\n", strings.Join(r.Unreachable, ", "))
	}
	printCoverage(table, r)
	if err := table.Flush(); err != nil {
		return err
	}
	for _, p := range r.Problems {
		fmt.Fprintln(out, "  "+p.String())
	}
	verdict := "The ledger is right."
	if onlyIncomplete(r) && r.TooOld {
		verdict = "The ledger is NOT verified: " + record.ErrTooOld.Error() + "."
	} else if r.Interrupted && r.CheckpointSaved {
		verdict = "The ledger is NOT verified: the run was interrupted, and has found nothing wrong so far."
	} else if onlyIncomplete(r) {
		verdict = "The ledger is NOT verified: a part of it could not be checked."
	} else if !r.OK {
		verdict = "The ledger is NOT right."
	} else if r.Partial {
		verdict = "The part of the ledger that was checked is right."
	} else if isPruned(r) {
		verdict = "The ledger is right from where its history begins."
	}
	_, err := fmt.Fprintln(out, "\n"+verdict)
	return err
}
