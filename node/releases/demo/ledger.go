package demo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// A wallet starts with startingBets times the default bet, clamped to these limits.
	startingBets             = 1000
	minBetMinor, maxBetMinor = 100, 10_000_000_000_000
	// keptRecords is the number of a wallet's operations that can be retried or looked up.
	keptRecords = 16
	// baseBytes is an upper estimate of a ledger's memory without the contents of its records.
	baseBytes = 16 << 10
)

// ledger stands in for the Raft group and the journal of one demo wallet.
type ledger struct {
	wallet  wallet.ID
	state   *wallet.Shard
	records []journal.Record
	service *leader.Service
	rand    io.Reader
	// startMS is the ledger's time at the moment started.
	startMS int64
	started time.Time
}

func startingBalance(brand *wallet.Operator, game, currency string) int64 {
	offer, _ := brand.Offer(game, currency)
	own, _ := brand.OwnCurrency(currency)
	betMinor := max(offer.Bets.DefaultMinor, own.MinStakeMinor, minBetMinor)
	if levels := offer.Bets.LevelsMinor; len(levels) > 0 {
		betMinor = max(betMinor, levels[0])
	}
	return startingBets * min(betMinor, maxBetMinor)
}

func newLedger(cfg *Config, source *wallet.Shard, id wallet.ID, by *edgereelv1.Principal) (*ledger, error) {
	brand, _ := source.OperatorProfile(by.GetOperator())
	balanceMinor := startingBalance(&brand, by.GetGame(), by.GetDemoCurrency())
	state, err := source.NewDemo(&wallet.OpenWallet{Operator: by.GetOperator(), Currency: by.GetDemoCurrency(), Wallet: id}, by.GetGame(), balanceMinor)
	if err != nil {
		return nil, err
	}
	l := &ledger{wallet: id, state: state, rand: cfg.Rand, started: cfg.Now()}
	l.startMS = max(state.Head().TimeMS, l.started.UnixMilli())
	l.service = leader.New(leader.Config{
		Node: cfg.Node, Group: l, Journal: l, Modules: cfg.Modules, Seeds: plainSeeds{}, Metrics: noMetrics{},
		DrawAlgorithm: cfg.DrawAlgorithm, HidesDraws: cfg.HidesDraws, RunsAdapter: cfg.RunsAdapter, Fetch: cfg.Fetch, Now: cfg.Now, Rand: cfg.Rand, Logger: slog.New(slog.DiscardHandler),
	})
	return l, nil
}

// timeMS follows the monotonic clock, so that a step of the host's clock does not stall the demo.
func (l *ledger) timeMS(now time.Time) int64 { return l.startMS + now.Sub(l.started).Milliseconds() }

func (l *ledger) sizeBytes() int {
	size := baseBytes
	for i := range l.records {
		size += cap(l.records[i].Input) + cap(l.records[i].Result)
	}
	return size
}

func (l *ledger) View(fn func(*wallet.Shard)) { fn(l.state) }

func (l *ledger) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	op, repeat, err := task.Prepare(ctx, l.View)
	switch {
	case err != nil:
		return consensus.Answer{}, err
	case repeat != nil:
		return consensus.Answer{Result: *repeat}, nil
	}
	entry := wallet.Entry{Version: l.state.Head().Version, Ops: []wallet.Op{op}}
	// With a known salt, the chain hash would confirm a guess of an open round's state.
	if _, err := io.ReadFull(l.rand, entry.Salt[:]); err != nil {
		return consensus.Answer{}, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotReady, Err: fmt.Errorf("draw a salt: %w", err)}
	}
	out, err := l.state.Apply(entry.Encode())
	if err != nil {
		return consensus.Answer{}, err
	}
	for _, r := range out.Records {
		if len(l.records) == keptRecords {
			l.records = slices.Delete(l.records, 0, 1)
		}
		l.records = append(l.records, journal.Record{
			Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: bytes.Clone(r.Input), Result: bytes.Clone(r.Result),
		})
	}
	if refusal := out.Results[0].Refusal(); refusal != nil {
		return consensus.Answer{}, refusal
	}
	return consensus.Answer{Result: out.Results[0]}, nil
}

func (l *ledger) Get(seq uint64) (journal.Record, error) {
	for _, r := range l.records {
		if r.Seq == seq {
			return r, nil
		}
	}
	return journal.Record{}, &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.CodeUnknownStep, Detail: "a demo keeps only its latest steps"}
}

func (l *ledger) Scan(from, to uint64, fn func(journal.Record) error) error {
	for seq := from; seq <= min(to, l.state.Head().Seq); seq++ {
		r, err := l.Get(seq)
		if err == nil {
			err = fn(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// plainSeeds does not encrypt. A demo's seeds never leave memory, and anonymous callers
// should not exercise the cluster's seed key.
type plainSeeds struct{}

func (plainSeeds) Seal(seed [32]byte, _ [16]byte, _ uint64, _ uint32) ([]byte, string, error) {
	return seed[:], "demo", nil
}

func (plainSeeds) Open(sealed []byte, _ string, _ [16]byte, _ uint64, _ uint32) ([32]byte, error) {
	return [32]byte(sealed), nil
}

type noMetrics struct{}

func (noMetrics) Step(string, string, string, bool, int64, int64) {}
func (noMetrics) Incident(string)                                 {}
func (noMetrics) Evaluated(string, time.Duration)                 {}
