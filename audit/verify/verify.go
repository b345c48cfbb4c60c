// Package verify checks the ledger of a running cluster or of offline copies, without
// modifying it. Every replica's journal must be a prefix of the most advanced one, the
// hash chain must be intact, and all accounts must sum to zero. Replayed game steps
// must give the recorded outcomes, and every acknowledged operation must be present.
// Jackpots must agree between the journals, the shards' counters and the registry.
//
// Report.OK is true if all checks passed and every shard was read completely, that is,
// up to its highest known sequence number when the verification began. An unreachable
// node is listed in the report but does not fail the verification. A node that
// responds but cannot read its journal does fail it. If no node responds, Ledger
// returns an error.
//
// History that was deleted after the retention term is not a finding. The checks then start from
// the chain hash at its end, and from the balance before each wallet's first remaining operation.
//
// # Large ledgers
//
// Each journal is read once, as a stream. Memory grows with the wallets, the open
// sessions, the jackpot wins, the history and the findings, but not with the operations: transaction IDs
// and the steps of open sessions go to temporary files. Config.Ranges and
// Config.Checkpoint limit what is read. Report.OK then applies only to Report.Coverage.
//
// # Concurrency
//
// Ledger queries the nodes concurrently and waits for all of them.
package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
)

// Node provides access to one node's replicas, either live or from an offline copy.
type Node interface {
	Name() string
	GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error)
	// ReadJournal calls visit for each operation in the range, in order.
	ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error
	// Replay re-evaluates the recorded game steps in the range. An offline copy
	// returns ErrNoReplay, because it lacks the keys to decrypt server seeds.
	Replay(ctx context.Context, shard uint32, fromSeq, toSeq uint64) (*edgereelv1.ReplayResponse, error)
}

var _ Node = (*client.NodeCaller)(nil)

// ErrNoReplay means that a Node cannot replay game steps because it lacks the keys to
// decrypt server seeds.
var ErrNoReplay = errors.New("an offline copy cannot replay steps")

// Config says what to verify.
type Config struct {
	// Copies, if set, are offline ledger copies to verify instead of a running
	// cluster. Client, Nodes and Token are then ignored.
	Copies []Node

	Client *client.Client
	// Nodes are the names of all nodes of the cluster.
	Nodes []string
	// Unreachable names further nodes, which the caller has already failed to reach.
	Unreachable []string
	// Heads maps each shard that must be verified to the minimum sequence number to
	// read. Other shards are discovered from the nodes.
	Heads map[uint32]uint64
	// Token is an operator token.
	Token string
	// History, if not nil, is compared with the journal.
	History []history.Record
	// Complete asserts that History contains every operation on its wallets during the
	// recording, because no other client used them.
	Complete bool
	// Opened asserts that History covers its wallets from their creation, so it
	// contains every operation on them. Alone asserts that the cluster has no other
	// wallets.
	Opened, Alone bool
	// Refusals also compares the reasons for the refusals in a Complete history with the journal.
	Refusals bool
	// CatchUp is how long to wait for lagging replicas. A replica that still lags is
	// then verified up to its own last operation. The default is 10 s.
	CatchUp time.Duration
	// SkipReplay disables the replay of game outcomes.
	SkipReplay bool
	// Modules holds additional game modules with which to replay steps locally. The
	// reference games are always available.
	Modules [][]byte
	// TablePaths is like Modules, for tables that are read from their files.
	TablePaths []string
	tables     tables // opened by Ledger

	// Ranges, if not empty, limits the verification to these parts of these shards. It
	// cannot be combined with History.
	Ranges map[uint32]Range
	// Checkpoint is the path of a checkpoint file. If the file exists, the verification
	// continues from it. It is replaced if nothing was found besides written-off ranges.
	// It cannot be combined with History, SkipReplay or a range that has a FromSeq.
	Checkpoint string
	// Stop, once it is closed, ends each shard's range at the page that is being read, so that the
	// checkpoint keeps the work so far. It does not interrupt Copies.
	Stop <-chan struct{}
	// TempDir is the directory for temporary files. The default is os.TempDir.
	TempDir string
	// Progress, if not nil, receives the number of operations that have been checked. The
	// calls do not overlap and must not block.
	Progress func(done, total uint64)
}

// nodes returns cfg.Copies if it is set, and otherwise the nodes of the running
// cluster.
func (cfg *Config) nodes() ([]Node, error) {
	if cfg.Copies != nil {
		return cfg.Copies, nil
	}
	nodes := make([]Node, len(cfg.Nodes))
	for i, name := range cfg.Nodes {
		if _, err := cfg.Client.Node(name, cfg.Token); err != nil {
			return nil, err
		}
		nodes[i] = liveNode{cfg.Client, name, cfg.Token}
	}
	return nodes, nil
}

// Report is the verdict.
type Report struct {
	Schema   int       `json:"schema"`
	OK       bool      `json:"ok"` // everything that was requested was read, and no check found anything
	Shards   []Shard   `json:"shards"`
	Replicas []Replica `json:"replicas"` // those that were read or are empty; in each shard the most advanced first

	// Partial is true if a range or a checkpoint limited this run, or a part of a journal
	// was written off.
	Partial         bool       `json:"partial"`
	Coverage        []Coverage `json:"coverage"`         // one for each shard, including those that were not selected
	CheckpointSaved bool       `json:"checkpoint_saved"` // the checkpoint file was written

	TooOld bool `json:"too_old,omitempty"` // this binary is too old to judge a record, so ok is false

	Interrupted bool `json:"interrupted,omitempty"` // a signal ended the run early, so ok is false

	Totals []Total `json:"totals"` // the money in the operations that this run read, by currency; a sum can exceed 64 bits

	Jackpots *Jackpots `json:"jackpots,omitempty"` // absent if there is no pot

	Acknowledged int `json:"acknowledged"` // acknowledged operations in the history, counting each idempotency key once
	Missing      int `json:"missing"`      // of those, how many are not in the journal
	Duplicated   int `json:"duplicated"`   // keys that are in the journal more than once
	// Mismatched counts operations that were acknowledged with a different result from
	// the journal's, or were rejected but journaled.
	Mismatched         int `json:"mismatched"`
	ReplayMismatch     int `json:"replay_mismatch"`     // outcomes that differed on replay
	ConflictingResults int `json:"conflicting_results"` // keys acknowledged with different results
	Unrevealed         int `json:"unrevealed"`          // steps whose seed is still sealed: only the nodes can replay them

	// Replayed counts the game steps that nodes replayed. Revealed counts those
	// replayed locally from a revealed seed.
	Replayed     int `json:"replayed"`
	Revealed     int `json:"revealed"`
	OtherModules int `json:"other_modules"` // steps that only nodes replayed, because their module was not provided
	// These fields count sessions by when their server seed was fixed:
	//   - CommittedFirst: the seed's hash was recorded before the client seed was
	//     known;
	//   - DrawnAtOpening: the client did not ask for the hash in advance;
	//   - NotShown: the ledger version at the time could not record a hash in advance.
	CommittedFirst int `json:"committed_first"`
	DrawnAtOpening int `json:"drawn_at_opening"`
	NotShown       int `json:"not_shown"`
	// Other counts the violations of all other checks: chains, arithmetic, order,
	// linearizability and, with --exclusive, operations that no client requested.
	Other       int             `json:"other"`
	Nodes       []string        `json:"nodes"`
	Unreachable []string        `json:"unreachable"`
	Problems    []check.Problem `json:"problems"` // the first hundred violations, or all of them with --all
	// Found lists all problems, without the limit that applies to Problems.
	Found []check.Problem `json:"-"`
	// Compared are the names of the nodes whose replicas were compared, by shard.
	Compared map[uint32][]string `json:"-"`
	// Examined is the number of operations that each invariant was checked on. It is nil unless
	// Config.Opened is set.
	Examined map[check.Invariant]int `json:"-"`
}

// Replica is one node's copy of a shard.
type Replica struct {
	Shard    uint32 `json:"shard"`
	Node     string `json:"node"`
	ShardSeq uint64 `json:"shard_seq"` // its last sequence, at which it was compared; 0 if it is empty
}

// Shard is the verdict on one shard.
type Shard struct {
	Shard uint32 `json:"shard"`
	// ShardSeq is the highest sequence number that all compared replicas have reached.
	ShardSeq  uint64 `json:"shard_seq"`
	HashEqual bool   `json:"hash_equal"` // whether all replicas have the same chain
	// SumMinor is 0 if the accounts sum to zero in every currency on every replica, as
	// they must. Otherwise it is the first non-zero sum that was found.
	SumMinor int64 `json:"sum_minor"`
	// Replicas is how many nodes were compared. An empty replica does not count.
	Replicas int `json:"replicas"`
}

// maxProblems limits the length of Report.Problems. The report's counters still
// include all problems.
const maxProblems = 100

// ErrNoNode means that no node responded.
var ErrNoNode = errors.New("no node answered")

// Ledger verifies the ledger of a cluster.
func Ledger(ctx context.Context, cfg Config) (report *Report, err error) {
	// It reads the oldest records first, so pruning can overtake it only near its start.
	const attempts = 3
	for range attempts {
		if report, err = verifyOnce(ctx, cfg); !isOvertaken(err) {
			break
		}
	}
	return report, err
}

func verifyOnce(ctx context.Context, cfg Config) (*Report, error) {
	if claims, _ := token.Peek(cfg.Token); claims.HasRole(token.RoleAuditor) && !claims.AuditsCluster() {
		return nil, fmt.Errorf("the token of %s is limited to one operator: use a token that may audit the whole cluster", claims.Holder())
	}
	if err := cfg.checkRanges(); err != nil {
		return nil, err
	}
	saved, err := openCheckpoint(cfg.Checkpoint)
	if err != nil {
		return nil, err
	}
	defer saved.close()
	if cfg.tables, err = openTables(ctx, cfg.TablePaths); err != nil {
		return nil, err
	}
	defer cfg.tables.close()
	cfg.CatchUp = cmp.Or(cfg.CatchUp, 10*time.Second)
	report := &Report{Schema: 1, Shards: []Shard{}, Replicas: []Replica{}, Nodes: []string{}, Unreachable: append([]string{}, cfg.Unreachable...), Problems: []check.Problem{}, Compared: map[uint32][]string{}}
	goal, err := barrier(ctx, cfg)
	if err != nil {
		return nil, err
	}
	for shard, seq := range cfg.Heads {
		goal[shard] = max(goal[shard], seq)
	}
	nodes, err := cfg.nodes()
	if err != nil {
		return nil, err
	}
	replicas, err := survey(ctx, cfg, nodes, goal, report)
	if err != nil {
		return nil, err
	}
	if err := reached(goal, replicas); err != nil {
		return nil, err
	}
	// A shard that only the checkpoint or a range names must not be passed over.
	for _, shard := range slices.AppendSeq(slices.Collect(maps.Keys(saved.positions)), maps.Keys(cfg.Ranges)) {
		if _, known := goal[shard]; !known {
			goal[shard] = 0
		}
	}
	shards, err := inspect(ctx, cfg, replicas, goal, saved)
	for _, s := range shards {
		defer s.close()
	}
	if err != nil {
		return nil, err
	}
	inPots, err := report.checkJackpots(ctx, &cfg, replicas, shards, goal)
	if err != nil {
		return nil, err
	}
	report.conclude(shards, append(report.compareHistory(cfg, shards), inPots...))
	report.cover(shards, goal)
	if cfg.Opened {
		report.countExamined()
	}
	report.Totals = sumTotals(shards)
	if cfg.Checkpoint != "" && report.balanced() && check.Count(report.Found, check.WrittenOff) == len(report.Found) {
		if err := saved.replace(cfg.Checkpoint, shards); err != nil {
			return nil, fmt.Errorf("the verification found nothing wrong, but its checkpoint was not saved: %w", err)
		}
		report.CheckpointSaved = true
	}
	return report, nil
}

// compareHistory joins the shards' ledgers, and returns the problems in them and in the
// history.
func (r *Report) compareHistory(cfg Config, shards []*inspection) []check.Problem {
	ledger := check.NewLedger(nil)
	var problems []check.Problem
	for _, s := range shards {
		audit := s.first.audit
		if !s.coversHistory() {
			// Leave this shard out of the history check, which would otherwise report
			// the unread operations as lost.
			cfg.History = withoutShard(cfg.History, s.result.Shard)
		}
		switch {
		case audit == nil:
		case s.coversHistory() || s.since == 0:
			ledger.Merge(audit.ledger)
		default:
			problems = append(problems, audit.ledger.Problems()...)
		}
	}
	evidence := check.Compare(cfg.History, ledger)
	r.Acknowledged = evidence.Acknowledged()
	return append(problems, r.judge(evidence, ledger, &cfg)...)
}

// withoutShard returns a history without the wallets of one shard.
func withoutShard(records []history.Record, shard uint32) []history.Record {
	wallets := map[string]bool{}
	for i := range records {
		if records[i].Shard == shard {
			wallets[records[i].Wallet] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(records), func(r history.Record) bool { return wallets[r.Wallet] })
}

// judge checks the history against the ledger. The checks only read, so they run
// concurrently.
func (r *Report) judge(e *check.Evidence, ledger *check.Ledger, cfg *Config) []check.Problem {
	settle, requests := sync.OnceValue(e.Settle), 0
	checks := []func() []check.Problem{
		ledger.Problems,
		e.Durable,
		e.SameResults,
		func() []check.Problem {
			switch {
			case cfg.Opened:
				return e.NoInventionSinceOpening()
			case cfg.Complete:
				return e.NoInvention()
			}
			return nil
		},
		func() []check.Problem {
			settled := settle()
			return append(check.InOrder(settled), check.Linearizable(settled, check.LinearConfig{Complete: cfg.Complete})...)
		},
		func() (problems []check.Problem) {
			if cfg.Refusals && cfg.Complete {
				problems, requests = e.Refusals(settle())
			}
			return problems
		},
	}
	found := make([][]check.Problem, len(checks))
	var work sync.WaitGroup
	for i, one := range checks {
		work.Go(func() { found[i] = one() })
	}
	work.Wait()
	if cfg.Opened {
		r.Examined = e.Examined(settle())
		r.Examined[check.TrueRefusals] = requests
	}
	return slices.Concat(found...)
}

// conclude fills in the report from the findings.
func (r *Report) conclude(shards []*inspection, problems []check.Problem) {
	if len(shards) == 0 {
		problems = append(problems, check.Problem{Check: check.Untold, Detail: "no node that responded holds a replica"})
	}
	for _, s := range shards {
		r.Shards, r.TooOld = append(r.Shards, s.result), r.TooOld || s.tooOld
		r.Interrupted = r.Interrupted || s.stopSeq.Load() != 0
		for _, holder := range s.holders {
			r.Compared[s.result.Shard] = append(r.Compared[s.result.Shard], holder.node.Name())
			r.Replicas = append(r.Replicas, Replica{s.result.Shard, holder.node.Name(), s.seq(holder)})
		}
		r.Replicas = append(r.Replicas, s.unread...)
		r.Unreachable = append(r.Unreachable, s.gone...)
		problems = append(problems, s.problems...)
		if audit := s.first.audit; audit != nil {
			audit.count(r)
			problems = append(problems, audit.problems...)
		}
	}
	problems = countDuplicatesOnce(problems)
	slices.Sort(r.Unreachable)
	r.Unreachable = slices.Compact(r.Unreachable)
	r.Nodes = slices.DeleteFunc(r.Nodes, func(name string) bool { return slices.Contains(r.Unreachable, name) })
	r.Missing = check.Count(problems, check.Missing)
	r.Duplicated = check.Count(problems, check.Duplicated)
	r.Mismatched = check.Count(problems, check.Mismatched)
	r.ConflictingResults = check.Count(problems, check.Conflicting)
	r.ReplayMismatch = check.Count(problems, check.ReplayMismatch)
	r.Other = len(problems) - r.Missing - r.Duplicated - r.Mismatched - r.ConflictingResults - r.ReplayMismatch
	r.Found = problems
	r.Problems = append(r.Problems, problems[:min(len(problems), maxProblems)]...)
	r.OK = len(problems) == 0 && r.balanced() && !r.Interrupted
}

// countExamined adds the invariants that this package checks itself to r.Examined.
func (r *Report) countExamined() {
	r.Examined[check.NoReroll] = max(r.Replayed, r.Revealed)
	for _, s := range r.Shards {
		if s.Replicas > 0 {
			r.Examined[check.ZeroSum] += int(s.ShardSeq)
		}
		if s.Replicas > 1 {
			r.Examined[check.EqualChains] += int(s.ShardSeq)
		}
	}
}

// balanced reports whether the replicas of every shard agree and sum to zero.
func (r *Report) balanced() bool {
	return !slices.ContainsFunc(r.Shards, func(s Shard) bool { return !s.HashEqual || s.SumMinor != 0 })
}

// countDuplicatesOnce keeps the first report of each duplicated operation. Several checks
// can find the same one.
func countDuplicatesOnce(problems []check.Problem) []check.Problem {
	seen := map[[2]uint64]bool{}
	return slices.DeleteFunc(problems, func(p check.Problem) bool {
		if p.Check != check.Duplicated {
			return false
		}
		at := [2]uint64{uint64(p.Shard), p.Seq}
		repeated := seen[at]
		seen[at] = true
		return repeated
	})
}
