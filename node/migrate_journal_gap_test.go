package node_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// gapShard is at home in us-east; gapID names the deposit that a journal has wrong.
const (
	gapShard = 2
	gapID    = "the-one"
)

// rejournal gives a closed node the journal of a build that took the entry of gapID for
// another, or for none, and stopped one record later.
func (c *cluster) rejournal(t *testing.T, i int, as func(entry []byte) []byte, migrated bool) {
	t.Helper()
	store, err := storage.Open(storage.Config{Dir: c.configs[i].Data, Cluster: cluster1, Node: c.configs[i].Node})
	must(t, err)
	j, err := journal.Open(journal.Config{Dir: store.JournalDir(gapShard), Shard: gapShard, SegmentRecords: 32})
	must(t, err)
	defer func() { must(t, errors.Join(j.Close(), store.Close())) }()
	if !migrated {
		must(t, store.SetMark(fmt.Sprintf("gapless/%08x", gapShard), []byte("none")))
	}
	shard, logs, cut := wallet.New(), store.Group(gapShard), uint64(0)
	for index := uint64(1); cut == 0 || shard.Head().Seq == cut; index++ {
		var l raft.Log
		must(t, logs.GetLog(index, &l))
		if cut == 0 && bytes.Contains(l.Data, []byte(gapID)) {
			cut = shard.Head().Seq
			must(t, j.Truncate(cut))
			l.Data = as(l.Data)
		}
		if l.Type != raft.LogCommand || l.Data == nil {
			continue
		}
		out, err := shard.Apply(l.Data)
		must(t, err)
		for _, r := range out.Records {
			must(t, j.Append([]journal.Record{{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result}}))
		}
	}
}

// An earlier build left an entry out while it stopped, and journaled the next. Such nodes
// start and hold what was committed. One whose entry was applied in another way stops,
// and so does one whose journal has already been migrated.
func TestNode_JournalBehindGap(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts nodes again and again")
	}
	leftOut := func([]byte) []byte { return nil }
	for name, tc := range map[string]struct {
		nodes []int
		as    func([]byte) []byte
		// missed are deposits while they are away.
		missed          int
		migrated, stops bool
	}{
		"one node that needs a snapshot": {nodes: []int{2}, as: leftOut, missed: 60},
		"all nodes":                      {nodes: []int{0, 1, 2}, as: leftOut},
		"after the migration":            {nodes: []int{2}, as: leftOut, migrated: true, stops: true},
		"applied in another way": {nodes: []int{2}, stops: true, as: func(entry []byte) []byte {
			return bytes.ReplaceAll(entry, []byte(gapID), []byte("another"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) {
				c := newCluster(t)
				for _, i := range tc.nodes {
					must(t, c.nodes[i].Close())
					c.configs[i].Raft.SnapshotEntries, c.configs[i].Raft.TrailingEntries = 10_000, 10_000
					c.start(i)
				}
				p := c.newPlayer(t, "ann", "us-east", 0)
				ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
				deposit := func(id string) int64 {
					return poll.Value(t, "deposit "+id, patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
						return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
					}).GetBalanceMinor()
				}
				c.verify(t)
				must(t, c.nodes[2].Group(gapShard).Snapshot())
				deposit(gapID)
				deposit("behind")
				c.verify(t)
				for _, i := range tc.nodes {
					must(t, c.nodes[i].Close())
					c.rejournal(t, i, tc.as, tc.migrated)
				}
				for d := range tc.missed {
					deposit(fmt.Sprint("missed-", d))
				}
				if tc.missed > 0 {
					for _, n := range c.nodes[:2] {
						_ = n.Group(gapShard).Snapshot() // it may just have taken one
					}
				}
				for _, i := range tc.nodes {
					c.start(i)
					if kept, _ := filepath.Glob(filepath.Join(c.configs[i].Data, "cut-*")); (len(kept) == 0) != tc.stops {
						t.Errorf("node %d keeps %v", i, kept)
					}
				}
				if tc.stops {
					poll.Value(t, "the node stops and says what to do", patience, func(context.Context) (struct{}, error) {
						if said := fmt.Sprint(c.nodes[2].Err()); !strings.Contains(said, "do not upgrade any other node") {
							return struct{}{}, errors.New(said)
						}
						return struct{}{}, nil
					})
					return
				}
				if got := deposit("last"); got != int64(3+tc.missed) {
					t.Errorf("the balance is %d", got)
				}
				c.verify(t)
			})
		})
	}
}
