package rebalance_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// The client knows only the founders, and the administrator's node ends up without shards.
func TestLongServicesFollowTheShards(t *testing.T) {
	tier.Long(t)
	run(t, 1, func(c *cluster) { c.checkServices([]string{"ap2"}, drain("ap1")) })
}

func TestLongServicesOnSixVoters(t *testing.T) {
	tier.Long(t)
	run(t, 12, func(c *cluster) { c.checkServices([]string{"eu2", "us2", "ap2"}, nil) })
}

func (c *cluster) checkServices(hosts []string, goal *edgereelv1.RebalanceGoal) {
	c.restartWithBackupAndGame()
	c.join("", hosts...)
	patience.NoError(c.T, "disable a game", func() error {
		_, err := c.client.Operator(c.token).SetGame(c.Context(), &edgereelv1.SetGameRequest{Game: "harbor-lines", Reason: "it pays too much"})
		return err
	})
	patience.NoError(c.T, "readiness without shards", c.allReady)
	ctx, cancel := context.WithCancel(c.Context())
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() {
		for ready := time.Now(); wait.For(ctx, 20*time.Millisecond); {
			if err := c.allReady(); err == nil {
				ready = time.Now()
			} else if time.Since(ready) > 200*time.Millisecond { // in virtual time; a transfer of leadership takes less
				c.Errorf("during a move: %v", err)
				return
			}
		}
	})
	sink := &countingSink{cursors: map[uint32]*edgereelv1.Cursor{}, kinds: map[string]int{}}
	feed := c.client.Feed(func() (string, error) { return c.token, nil })
	background.Go(func() {
		analytics.New(slog.New(slog.DiscardHandler), analytics.Pipeline{Name: "test", Feed: feed, Sink: sink, FromHead: true}).Run(ctx)
	})
	added := uint32(len(c.placement().GetPlacement().GetShards()) + 1)
	patience.NoError(c.T, "the feed starts", func() error { return sink.has(added-1, "deposit", 0) })

	func() {
		defer c.pay("eu")()
		c.rebalance(goal)
		c.settle()
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"us"}})
		c.settle()
		patience.NoError(c.T, "the metrics and the load", c.reportsOnlyOwnShards)
	}()
	paid, err := c.client.Operator(c.token).GetWallet(ctx, c.openWallet("payer-eu", "eu"), false)
	c.must(err)
	patience.NoError(c.T, "the feed is complete", func() error {
		// The added shard is read from its beginning, where its operator was set up.
		return errors.Join(sink.has(added, "deposit", int(paid.GetWallet().GetBalanceMinor())), sink.has(added, "operator", 1))
	})
	call(c, (*client.NodeCaller).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: "policy"})
	for shard := uint32(1); shard <= added; shard++ {
		c.checkShard(shard)
	}
	heads, err := c.admin().GetShards(ctx)
	if others := len(heads.GetOtherShards()); others == 0 || others+len(heads.GetShards()) != int(added) {
		c.Errorf("the audit service lists %v: %v", heads, err)
	}
	if _, err := c.admin().HashAt(ctx, added+1, 1); client.CodeOf(err) != "unknown_shard" {
		c.Errorf("a shard that does not exist: %v", err)
	}
	nowMS := time.Now().UnixMilli()
	patience.NoError(c.T, "the backup", func() error {
		if b := call(c, (*client.NodeCaller).GetBackup, &edgereelv1.GetBackupRequest{}); len(b.GetGroups()) != int(added)+1 || b.GetRestorePointMs() < nowMS {
			return fmt.Errorf("it is incomplete: %v", b)
		}
		return nil
	})
	cancel()
	background.Wait()
	c.checkRecovery(int(added))
}

func (c *cluster) restartWithBackupAndGame() {
	key, err := age.GenerateX25519Identity()
	c.must(err)
	target, founders := c.TempDir(), slices.Sorted(maps.Keys(c.nodes))
	c.stop(founders...)
	for name, cfg := range c.configs {
		cfg.Backup.Target.URL, cfg.Backup.Recipients = target, []string{key.Recipient().String()}
		c.configs[name] = cfg
	}
	c.games = slices.DeleteFunc(games.All(), func(g games.Game) bool { return g.ID != "harbor-lines" })
	c.start(founders...)
}

func (c *cluster) allReady() error {
	for name, tel := range c.telemetry {
		if reasons := slices.Concat(tel.Health.Ready.Failing(), tel.Health.Live.Failing()); len(reasons) > 0 {
			return fmt.Errorf("%s: %v", name, reasons)
		}
	}
	return nil
}

func (c *cluster) reportsOnlyOwnShards() error {
	loaded := 0
	for name, n := range c.nodes {
		status, err := n.Status(c.Context(), &edgereelv1.StatusRequest{WithMetrics: true})
		c.must(err)
		for _, metric := range []string{"edgereel_shard_sequence{", "edgereel_journal_bytes{", "edgereel_journal_missing_operations{"} {
			if series := strings.Count(status.GetMetrics(), metric); series != len(status.GetShards()) {
				return fmt.Errorf("%s has %d shards and %d series of %s", name, len(status.GetShards()), series, metric)
			}
		}
		for _, s := range status.GetShards() {
			if rate := s.GetLoad().GetOperationsPerSecond(); s.GetLoad().GetWallets() == 1 && rate >= 3 && rate <= 5 {
				loaded++
			}
		}
	}
	if loaded != 3 {
		return fmt.Errorf("%d replicas report the payer's rate", loaded)
	}
	return nil
}

// checkShard checks a shard's settings, and audits it through the administrator's node.
func (c *cluster) checkShard(shard uint32) {
	var head wallet.Head
	for _, n := range c.nodes {
		if g := n.Group(shard); g != nil && g.Leads() {
			g.View(func(s *wallet.Shard) {
				head = s.Head()
				if game, _ := s.BuildsOf("harbor-lines"); !game.Halted || !s.RequiresTokens() {
					c.Errorf("shard %d: the game is disabled: %t, approvals need tokens: %t", shard, game.Halted, s.RequiresTokens())
				}
			})
		}
	}
	patience.NoError(c.T, fmt.Sprint("audit shard ", shard), func() error {
		var records uint64
		hash, err := c.admin().HashAt(c.Context(), shard, head.Seq)
		_, replayErr := c.admin().Replay(c.Context(), shard, 1, 0)
		err = errors.Join(err, replayErr, c.admin().ReadJournal(c.Context(), shard, 1, head.Seq, func(*edgereelv1.JournalEntry) error { records++; return nil }))
		if err == nil && (hash != head.Hash.String() || records != head.Seq) {
			err = fmt.Errorf("got %d records and the hash %s, want %+v", records, hash, head)
		}
		return err
	})
	_, err := c.admin().WriteOff(c.Context(), &edgereelv1.WriteOffRequest{Shard: shard, Sequences: &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: 16}, Person: "sre", Reason: "test"})
	if client.CodeOf(err) != "not_lost" {
		c.Errorf("a write-off of intact history in shard %d: %v", shard, err)
	}
}

// checkRecovery checks that a recovery needs all hosts of the surviving region.
func (c *cluster) checkRecovery(shards int) {
	c.stop(slices.Collect(maps.Keys(c.nodes))...)
	opts := rebuild.RecoverOptions{SegmentRecords: 16}
	if _, err := rebuild.Recover(c.Context(), c.configs["ap1"], "next", opts); err == nil || !strings.Contains(err.Error(), "--from") {
		c.Fatalf("a recovery from a part of the shards: %v", err)
	}
	opts.From = []string{c.configs["ap2"].Data}
	if result, err := rebuild.Recover(c.Context(), c.configs["ap1"], "next", opts); err != nil || len(result.Groups) != shards+1 {
		c.Errorf("recovered %+v: %v", result, err)
	}
}

// countingSink counts the events of the change feed by kind.
type countingSink struct {
	mu      sync.Mutex
	cursors map[uint32]*edgereelv1.Cursor
	kinds   map[string]int
	starts  []*edgereelv1.Cursor
}

func (s *countingSink) Starts(context.Context) ([]*edgereelv1.Cursor, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.starts == nil {
		return nil, analytics.ErrEmpty
	}
	return s.starts, nil
}

func (s *countingSink) Start(_ context.Context, cursors []*edgereelv1.Cursor) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starts = cursors
	return nil
}

func (*countingSink) Prepare(context.Context, []uint32) error { return nil }

func (s *countingSink) Cursor(_ context.Context, shard uint32) (*edgereelv1.Cursor, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.cursors[shard], analytics.StartOf(s.starts, shard)), nil
}

func (s *countingSink) Write(_ context.Context, batch analytics.Batch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursors[batch.From.GetShard()] = batch.GetCursor()
	for _, e := range batch.GetEvents() {
		s.kinds[e.GetKind()]++
	}
	return nil
}

func (s *countingSink) has(shards uint32, kind string, events int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.cursors) != int(shards) || s.kinds[kind] != events {
		return fmt.Errorf("got %v from %d shards, want %d of %s from %d", s.kinds, len(s.cursors), events, kind, shards)
	}
	return nil
}
