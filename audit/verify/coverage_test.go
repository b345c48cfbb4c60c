package verify

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// dyingNode stops responding when its journal is requested.
type dyingNode struct {
	Node
	dead bool
}

func (n *dyingNode) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	if n.dead {
		return nil, io.ErrClosedPipe
	}
	return n.Node.GetShards(ctx)
}

func (n *dyingNode) ReadJournal(context.Context, uint32, uint64, uint64, func(*edgereelv1.JournalEntry) error) error {
	n.dead = true
	return io.ErrClosedPipe
}

// edgeNode holds no replica.
type edgeNode struct{ Node }

func (edgeNode) GetShards(context.Context) (*edgereelv1.GetShardsResponse, error) {
	return &edgereelv1.GetShardsResponse{}, nil
}

// idleNode replays nothing and reports no mismatch.
type idleNode struct{ Node }

func (idleNode) Replay(context.Context, uint32, uint64, uint64) (*edgereelv1.ReplayResponse, error) {
	return &edgereelv1.ReplayResponse{}, nil
}

// depositAt applies a deposit to one replica only.
func (w *world) depositAt(node, id string, amountMinor int64) {
	op := &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: w.id, TransactionID: id, AmountMinor: amountMinor, Currency: "EUR"}}
	c := w.copies[node]
	out, err := c.shard.Apply((&wallet.Entry{Version: 1, Proposer: "n", StampMS: w.now + 1000, Ops: []wallet.Op{op}}).Encode())
	if err != nil {
		w.t.Fatal(err)
	}
	r := out.Records[0]
	c.records = append(c.records, journal.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result})
}

func TestLedger_PassesOnlyOnWhatItRead(t *testing.T) {
	const segment = "00000000000000000001.seg"
	corruption := &storage.DamageError{File: segment, Reason: "checksum does not match"}
	w := played(t)
	records := w.copies["eu"].records
	cut := func(node string, seq int) {
		w.copies[node] = replayed(w.t, &copyOf{shard: wallet.New(), records: slices.Clone(records[:seq])})
	}
	for name, test := range map[string]struct {
		prepare func(*Config)
		// problems counts the expected problems by check; one of them contains detail.
		problems map[string]int
		detail   string
		replicas int
	}{
		"an empty replica":             {func(*Config) { cut("ap", 0) }, nil, "", 2},
		"replicas at three sequences":  {func(*Config) { cut("ap", 3); cut("eu", 9) }, nil, "", 3},
		"a node dies while it is read": {func(c *Config) { c.Copies[0] = &dyingNode{Node: c.Copies[0]} }, nil, "", 2},
		"divergence beside an empty replica": {func(*Config) {
			w.depositAt("eu", "t2", 100)
			w.depositAt("us", "t2", 900_000)
			cut("ap", 0)
		}, map[string]int{check.Chain: 1}, "diverged: node us", 2},
		"divergence of the middle replica": {func(*Config) {
			w.depositAt("eu", "t2", 100)
			w.depositAt("us", "t2", 900_000)
			w.depositAt("us", "t3", 1)
		}, map[string]int{check.Chain: 1}, "diverged: node eu", 3},
		"one corrupt journal": {func(*Config) { w.copies["eu"].scanErr = corruption }, map[string]int{check.Chain: 1}, segment, 2},
		"a missing segment": {func(*Config) {
			w.copies["us"].scanErr = &fs.PathError{Op: "open", Path: segment, Err: fs.ErrNotExist}
		}, map[string]int{check.Chain: 1}, segment, 2},
		"two corrupt journals and an empty one": {func(*Config) {
			w.copies["eu"].scanErr, w.copies["us"].scanErr = corruption, corruption
			cut("ap", 0)
		}, map[string]int{check.Chain: 2, check.Untold: 1}, segment, 0},
		"a read error without a code": {func(*Config) {
			w.copies["us"].scanErr = errors.New("hidden from the caller")
		}, map[string]int{check.Untold: 1}, "node us responds", 2},
		"the only replica with the head dies": {func(c *Config) {
			c.Copies[0] = &dyingNode{Node: c.Copies[0]}
			cut("us", 6)
			cut("ap", 6)
		}, map[string]int{check.Untold: 1}, "highest known head", 2},
		"only an empty replica": {func(c *Config) {
			c.Copies, c.History = c.Copies[:1], nil
			cut("eu", 0)
		}, map[string]int{check.Untold: 1}, "shard 1", 0},
		"only an edge": {func(c *Config) {
			c.Copies, c.History = []Node{edgeNode{c.Copies[0]}}, nil
		}, map[string]int{check.Untold: 1}, "holds a replica", 0},
		"a shard without a responding replica": {func(c *Config) { c.Heads = map[uint32]uint64{2: 0} }, map[string]int{check.Untold: 1}, "shard 2", 3},
		"a replay that skips steps": {func(c *Config) {
			c.Copies, c.SkipReplay = []Node{idleNode{c.Copies[0]}}, false
		}, map[string]int{check.Untold: 1}, "replayed 0 of the journal's 10", 1},
	} {
		t.Run(name, func(t *testing.T) {
			w.t = t
			for _, node := range nodeNames {
				cut(node, len(records))
			}
			c := w.reach()
			defer c.Close()
			cfg := Config{Client: c, Nodes: nodeNames, Token: "t", History: w.records, CatchUp: time.Nanosecond, SkipReplay: true}
			var err error
			if cfg.Copies, err = cfg.nodes(); err != nil {
				t.Fatal(err)
			}
			test.prepare(&cfg)
			r, err := Ledger(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			problems, details := map[string]int{}, ""
			for _, p := range r.Problems {
				problems[p.Check]++
				details += p.Detail + "\n"
			}
			if r.OK != (test.problems == nil) || !maps.Equal(problems, test.problems) || !strings.Contains(details, test.detail) {
				t.Errorf("ok is %v with problems %v, want %v with %q", r.OK, r.Problems, test.problems, test.detail)
			}
			if len(r.Compared[1]) != test.replicas {
				t.Errorf("compared %v, want %d replicas", r.Compared[1], test.replicas)
			}
			if r.OK && r.Acknowledged != len(w.records) {
				t.Errorf("%d of %d acknowledged operations were checked", r.Acknowledged, len(w.records))
			}
		})
	}
}
