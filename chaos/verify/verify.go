// Package verify asks the nodes of a running cluster whether the ledger is what
// it should be: every replica a prefix of the most advanced one, every entry part of
// the chain, the books balanced, the outcomes reproducible, and everything a
// client was told still there.
//
// Report.OK is true only if no check found anything and every shard was read up to the
// highest head known when the verification began. A node that cannot be reached is listed
// and does not change the verdict. A node that responds but cannot read its journal is a
// finding. It is an error if no node responds. Verification changes nothing.
//
// # Concurrency
//
// Ledger asks the nodes at the same time and returns when all are done.
package verify

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/client"
)

// Node is what one node says of its replicas: a running one, or a copy of what
// it said.
type Node interface {
	Name() string
	GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error)
	// ReadJournal hands every operation of a range to visit, in order.
	ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error
	// Replay evaluates the recorded steps of a range again; ErrNoReplay where
	// only the keys of a running node could open their seeds.
	Replay(ctx context.Context, shard uint32, fromSeq, toSeq uint64) (*edgereelv1.ReplayResponse, error)
}

var _ Node = (*client.NodeCaller)(nil)

// ErrNoReplay means that sealed seeds stay sealed.
var ErrNoReplay = errors.New("a copy evaluates nothing")

// Config says what to verify.
type Config struct {
	// Copies are verified in place of a running cluster; then Client, Nodes and
	// Token are not used.
	Copies []Node

	Client *client.Client
	// Nodes are the names of all nodes of the cluster.
	Nodes []string
	// Heads lists shards that must be verified, each at least up to the given sequence.
	// Without it, a shard is known only if one of its replicas responds.
	Heads map[uint32]uint64
	// Token is an operator's.
	Token string
	// History is compared with the journal; nil compares nothing.
	History []history.Record
	// Complete claims that nobody else used the wallets of the history.
	Complete bool
	// Opened claims that the history's wallets were opened for it: whatever happened
	// on them has a record. Alone claims that the cluster has no other wallets.
	Opened, Alone bool
	// CatchUp is how long nodes that are behind get to reach the others before
	// they are compared where they are; 0 is 10 s.
	CatchUp time.Duration
	// SkipReplay leaves the outcomes out.
	SkipReplay bool
	// Modules are evaluated here beside the reference games.
	Modules [][]byte
}

// nodes are the copies, or the nodes of the running cluster.
func (cfg *Config) nodes() ([]Node, error) {
	if cfg.Copies != nil {
		return cfg.Copies, nil
	}
	nodes := make([]Node, len(cfg.Nodes))
	for i, name := range cfg.Nodes {
		node, err := cfg.Client.Node(name, cfg.Token)
		if err != nil {
			return nil, err
		}
		nodes[i] = node
	}
	return nodes, nil
}

// Report is the verdict.
type Report struct {
	Schema   int       `json:"schema"`
	OK       bool      `json:"ok"` // every shard was read up to its highest known head, and no check found anything
	Shards   []Shard   `json:"shards"`
	Replicas []Replica `json:"replicas"` // those that were read or are empty; in each shard the most advanced first

	Acknowledged int `json:"acknowledged"` // operations that the history says were, each key once
	Missing      int `json:"missing"`      // of those, how many are not in the journal
	Duplicated   int `json:"duplicated"`   // keys that are in the journal more than once
	// Mismatched: acknowledged with another result than the journal's, or refused and yet there.
	Mismatched         int `json:"mismatched"`
	ReplayMismatch     int `json:"replay_mismatch"`     // outcomes that did not come out the same again
	ConflictingResults int `json:"conflicting_results"` // keys acknowledged with different results
	Unrevealed         int `json:"unrevealed"`          // steps whose seed is still sealed: only the nodes can replay them

	// Replayed counts the game steps nodes evaluated again, Revealed those
	// evaluated here, from a seed that is public by now.
	Replayed     int `json:"replayed"`
	Revealed     int `json:"revealed"`
	OtherModules int `json:"other_modules"` // steps that only nodes evaluated: their module was not given
	// CommittedFirst counts the sessions whose seed was committed before the player's part
	// was known, DrawnAtOpening those whose client asked for no commitment, and NotShown
	// those of ledger versions that committed none ahead.
	CommittedFirst int `json:"committed_first"`
	DrawnAtOpening int `json:"drawn_at_opening"`
	NotShown       int `json:"not_shown"`
	// Other counts the faults of every other check: chains, arithmetic, order,
	// linearizability, and with --exclusive operations that nobody asked for.
	Other       int             `json:"other"`
	Nodes       []string        `json:"nodes"`
	Unreachable []string        `json:"unreachable"`
	Problems    []check.Problem `json:"problems"` // the first hundred faults
	// Found are all problems, of which Problems lists the first.
	Found []check.Problem `json:"-"`
	// Compared are the names of the nodes whose replicas were compared, by shard.
	Compared map[uint32][]string `json:"-"`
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
	// ShardSeq is the sequence up to which all compared replicas reach.
	ShardSeq  uint64 `json:"shard_seq"`
	HashEqual bool   `json:"hash_equal"` // whether all replicas have the same chain
	// SumMinor is the worst sum over all accounts of a currency at any node.
	SumMinor int64 `json:"sum_minor"`
	// Replicas is how many nodes were compared. An empty replica does not count.
	Replicas int `json:"replicas"`
}

// maxProblems bounds what a report lists; the counts are complete.
const maxProblems = 100

// ErrNoNode means that no node could be asked.
var ErrNoNode = errors.New("no node answered")

// Ledger verifies the ledger of a cluster.
func Ledger(ctx context.Context, cfg Config) (*Report, error) {
	cfg.CatchUp = cmp.Or(cfg.CatchUp, 10*time.Second)
	report := &Report{Schema: 1, Shards: []Shard{}, Replicas: []Replica{}, Nodes: []string{}, Unreachable: []string{}, Problems: []check.Problem{}, Compared: map[uint32][]string{}}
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
	wallets := map[string]bool{}
	for i := range cfg.History {
		wallets[cfg.History[i].Wallet] = true
	}
	ledger := check.NewLedger(func(wallet string) bool { return cfg.Alone || wallets[wallet] })
	shards, err := inspect(ctx, cfg, replicas, goal)
	if err != nil {
		return nil, err
	}
	for _, s := range shards {
		if !s.complete() && s.goal > 0 {
			// An operation that could not be read must not be reported as lost.
			cfg.History = withoutShard(cfg.History, s.result.Shard)
			continue
		}
		for _, fact := range s.first.facts {
			ledger.Add(fact)
		}
		s.first.facts = nil
	}
	// The outcomes are evaluated beside the search for an order.
	var work sync.WaitGroup
	errs := make([]error, len(shards))
	if !cfg.SkipReplay {
		for i, s := range shards {
			work.Go(func() { errs[i] = s.replay(ctx) })
		}
	}
	evidence := check.Compare(cfg.History, ledger)
	report.Acknowledged = evidence.Acknowledged()
	problems := judge(evidence, ledger, &cfg)
	work.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	report.conclude(shards, problems)
	return report, nil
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

// judge holds the history against the ledger. The checks read both, and run at the
// same time.
func judge(e *check.Evidence, ledger *check.Ledger, cfg *Config) []check.Problem {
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
			settled := e.Settle()
			return append(check.InOrder(settled), check.Linearizable(settled, check.LinearConfig{Complete: cfg.Complete})...)
		},
	}
	found := make([][]check.Problem, len(checks))
	var work sync.WaitGroup
	for i, one := range checks {
		work.Go(func() { found[i] = one() })
	}
	work.Wait()
	return slices.Concat(found...)
}

// conclude sums up what was found.
func (r *Report) conclude(shards []*inspection, problems []check.Problem) {
	if len(shards) == 0 {
		problems = append(problems, check.Problem{Check: check.Untold, Detail: "no node that responded holds a replica"})
	}
	for _, s := range shards {
		r.Shards = append(r.Shards, s.result)
		for _, holder := range s.holders {
			r.Compared[s.result.Shard] = append(r.Compared[s.result.Shard], holder.node.Name())
			r.Replicas = append(r.Replicas, Replica{s.result.Shard, holder.node.Name(), s.seq(holder)})
		}
		for _, name := range s.empty {
			r.Replicas = append(r.Replicas, Replica{Shard: s.result.Shard, Node: name})
		}
		r.Unreachable = append(r.Unreachable, s.gone...)
		r.Replayed, r.Revealed, r.Unrevealed = r.Replayed+s.replayed, r.Revealed+s.revealed, r.Unrevealed+s.unrevealed
		r.OtherModules += s.strange
		seeds := &s.first.seeds
		r.CommittedFirst, r.DrawnAtOpening, r.NotShown = r.CommittedFirst+seeds.first, r.DrawnAtOpening+seeds.late, r.NotShown+seeds.unshown
		problems = append(problems, slices.Concat(s.first.swaps, s.problems)...)
	}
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
	r.OK = len(problems) == 0
	for _, s := range r.Shards {
		r.OK = r.OK && s.HashEqual && s.SumMinor == 0
	}
}
