package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// historyRun is a cluster with one wallet in shard 2, which receives deposits of one cent.
type historyRun struct {
	*cluster
	wallet   string
	deposits int
}

func newHistoryRun(t *testing.T, change func(*config.Config)) *historyRun {
	t.Helper()
	c := newClusterWith(t, change)
	h := &historyRun{cluster: c, wallet: c.newPlayer(t, "ann", "us-east", 0).wallet}
	h.depositMore(70)
	return h
}

func (h *historyRun) operatorClient() edgereelv1connect.OperatorServiceClient {
	return edgereelv1connect.NewOperatorServiceClient(h.client(0, h.operator))
}

func (h *historyRun) deposit(ctx context.Context, number int) (*edgereelv1.CashResponse, error) {
	return h.operatorClient().Deposit(ctx, &edgereelv1.DepositRequest{Wallet: h.wallet, TransactionId: fmt.Sprint("d", number), AmountMinor: 1, Currency: "EUR"})
}

// depositMore makes new deposits, and checks that every deposit so far was booked once.
func (h *historyRun) depositMore(n int) {
	h.t.Helper()
	for range n {
		h.deposits++
		res := poll.Value(h.t, "deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) { return h.deposit(ctx, h.deposits) })
		if res.GetBalanceMinor() != int64(h.deposits) {
			h.t.Fatalf("the balance is %d after %d deposits", res.GetBalanceMinor(), h.deposits)
		}
	}
}

func (h *historyRun) journalDir(i int) string {
	return filepath.Join(h.configs[i].Data, "journal", "00000002")
}

// restartWithoutJournal restarts a node that has a snapshot but no journal segment.
func (h *historyRun) restartWithoutJournal(i int) {
	h.t.Helper()
	h.await(i, "catches up", func(*edgereelv1.ShardStatus) bool { return true })
	_ = h.nodes[i].Group(2).Snapshot() // fails if the newest snapshot is up to date
	must(h.t, h.nodes[i].Close())
	must(h.t, os.RemoveAll(h.journalDir(i)))
	h.start(i)
}

// await waits until a node has caught up with node 0 and its status satisfies done.
func (h *historyRun) await(i int, what string, done func(*edgereelv1.ShardStatus) bool) {
	h.t.Helper()
	seq := h.nodes[0].Group(2).Status().Head.Seq
	poll.Value(h.t, fmt.Sprintf("node %d %s", i, what), patience, func(ctx context.Context) (any, error) {
		s, err := h.standsAt(ctx, i, 2)
		if err == nil && (s.GetShardSeq() < seq || s.GetTrouble() != "" || !done(s)) {
			err = fmt.Errorf("status %v", s)
		}
		return nil, err
	})
}

func (h *historyRun) awaitError(prefix, text string, call func(context.Context) error) {
	h.t.Helper()
	poll.Value(h.t, prefix+" with "+text, patience, func(ctx context.Context) (any, error) {
		err := call(ctx)
		if err == nil {
			h.t.Fatalf("the call succeeded, want %s", prefix)
		}
		if d := api.DetailOf(err); api.EffectWord(d.GetEffect())+": "+d.GetCode() == prefix && strings.Contains(err.Error(), text) {
			err = nil
		}
		return nil, err
	})
}

func (h *historyRun) writeOff(from, to uint64, reason string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := edgereelv1connect.NewHistoryServiceClient(h.client(0, h.operator)).WriteOff(ctx, &edgereelv1.WriteOffRequest{
			Shard: 2, Sequences: &edgereelv1.SequenceRange{FromSeq: from, ToSeq: to}, Person: "Ann", Reason: reason,
		})
		return err
	}
}

func (h *historyRun) retryFirst(ctx context.Context) error {
	_, err := h.deposit(ctx, 1)
	return err
}

func isFirstSegment(ranges []*edgereelv1.SequenceRange) bool {
	return len(ranges) == 1 && ranges[0].GetFromSeq() == 1 && ranges[0].GetToSeq() == 32
}

// The only copy of the oldest segment, in a shared archive, is destroyed.
func TestLostHistory_CostsOnlyItsRecords(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		archive := t.TempDir()
		h := newHistoryRun(t, func(cfg *config.Config) { cfg.Storage.Archive = config.Archive{Folder: archive, AfterHours: 1e-4} })
		for i := range h.nodes {
			h.await(i, "archives", func(*edgereelv1.ShardStatus) bool {
				local, _ := filepath.Glob(filepath.Join(h.journalDir(i), "*.seg"))
				return len(local) <= 1
			})
		}
		h.awaitError("not_applied: not_lost", "intact copy", h.writeOff(1, 32, "by mistake"))
		must(t, h.nodes[2].Close())
		files, err := filepath.Glob(filepath.Join(archive, "00000002", "*", "*.seg"))
		must(t, err)
		intact, err := os.ReadFile(files[0])
		must(t, err)
		rewrite(t, files[0], func(b []byte) []byte { clear(b[200:]); return b })
		h.awaitError("unknown: unresolved", "sequence", h.retryFirst)
		h.awaitError("not_applied: not_lost", "could not be asked", h.writeOff(1, 32, "too early"))
		for range 2 { // compacts the logs, so that node 2 needs a snapshot
			h.depositMore(35)
			_, _ = h.nodes[0].Group(2).Snapshot(), h.nodes[1].Group(2).Snapshot()
		}
		h.start(2)
		h.await(2, "catches up and reports the loss", func(s *edgereelv1.ShardStatus) bool {
			return isFirstSegment(s.GetLost()) && isFirstSegment(s.GetMissing())
		})
		if lost := h.sumAll(t, "journal_lost_operations"); lost < 32 {
			t.Errorf("the metric counts %v lost operations", lost)
		}

		h.awaitError("not_applied: invalid", "reason", h.writeOff(1, 32, " "))
		h.awaitError("not_applied: not_lost", "whole segments", h.writeOff(2, 32, "misaligned"))
		h.awaitError("not_applied: not_lost", "33 to 64", h.writeOff(1, 64, "too much"))
		for range 2 {
			poll.Value(t, "write off", patience, func(ctx context.Context) (any, error) { return nil, h.writeOff(1, 32, "bad sector")(ctx) })
		}
		h.restartWithoutJournal(2)
		h.checkWrittenOff(t)
		h.awaitFeed(2, &edgereelv1.Cursor{Shard: 2}, map[string]int{"gap 1-32": 1})
		cursor := h.awaitFeed(0, &edgereelv1.Cursor{Shard: 2}, map[string]int{"gap 1-32": 1})

		for _, n := range h.nodes {
			must(t, n.Close())
		}
		_, err = rebuild.Recover(t.Context(), h.configs[0], "test-2", rebuild.RecoverOptions{SegmentRecords: 32})
		must(t, err)
		h.become("test-2")
		h.start(0)
		h.depositMore(1)
		h.awaitError("unknown: written_off", "1 to 32", h.retryFirst)
		h.awaitFeed(0, cursor, map[string]int{"new_epoch": 1, "rewind": 0})
		must(t, os.WriteFile(filepath.Join(h.journalDir(0), fmt.Sprintf("%020d.seg", 1)), intact, 0o600))
		must(t, h.nodes[0].Close())
		h.start(0)
		poll.Value(t, "a copy that turns up is used", patience, func(ctx context.Context) (any, error) { return nil, h.retryFirst(ctx) })
		h.depositMore(1)
	})
}

func (h *historyRun) checkWrittenOff(t *testing.T) {
	t.Helper()
	for _, i := range []int{0, 2} {
		h.await(i, "knows the write-off", func(s *edgereelv1.ShardStatus) bool {
			return isFirstSegment(s.GetWrittenOff()) && len(s.GetMissing()) == 0
		})
	}
	h.awaitError("unknown: written_off", "1 to 32", h.retryFirst)
	h.awaitError("unknown: written_off", "1 to 32", func(ctx context.Context) error {
		_, err := h.operatorClient().GetStatement(ctx, &edgereelv1.GetStatementRequest{Wallet: h.wallet})
		return err
	})
	h.awaitError("not_applied: history_missing", "1 to 32", func(ctx context.Context) error {
		_, err := h.audit(2).HashAt(ctx, &edgereelv1.HashAtRequest{Shard: 2, ShardSeq: 5})
		return err
	})
	h.depositMore(1)
	heads, err := h.audit(2).GetShards(t.Context(), &edgereelv1.GetShardsRequest{})
	must(t, err)
	for _, head := range heads.GetShards() {
		if isFirstSegment(head.GetWrittenOff()) != (head.GetShard() == 2) {
			t.Errorf("an auditor sees %v", head)
		}
	}
	log, err := edgereelv1connect.NewStaffServiceClient(h.client(0, h.operator)).ReadAuditLog(t.Context(), &edgereelv1.ReadAuditLogRequest{})
	if err != nil || strings.Count(log.String(), "bad sector") != 1 {
		t.Errorf("the audit log is %v, %v", log, err)
	}
}

// Two voters lack the history, and have too little disk space to fetch it.
func TestLostHistory_LastCopyIsNotRemoved(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		h := newHistoryRun(t, func(*config.Config) {})
		for i := range 2 {
			h.free[i].Store(1500)
			h.restartWithoutJournal(i)
		}
		admin, leaving := edgereelv1connect.NewClusterServiceClient(h.client(0, h.operator)), h.configs[2].Node
		poll.Value(t, "drain", patience, func(ctx context.Context) (any, error) {
			return admin.Drain(ctx, &edgereelv1.DrainRequest{Node: leaving})
		})
		h.depositMore(1)
		h.awaitError("unknown: unresolved", "sequences 1 to 64", h.retryFirst)
		remove := func(ctx context.Context) error {
			_, err := admin.RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: 2, Node: leaving})
			return err
		}
		h.awaitError("not_applied_retryable: last_copy", "1 to 64", remove)
		h.awaitError("not_applied: not_lost", "intact copy", h.writeOff(1, 32, "by mistake"))
		h.free[0].Store(50_000)
		h.free[1].Store(50_000)
		poll.Value(t, "remove the voter", patience, func(ctx context.Context) (any, error) { return nil, remove(ctx) })
		must(t, h.nodes[2].Close())
		poll.Value(t, "retry", patience, func(ctx context.Context) (any, error) { return nil, h.retryFirst(ctx) })
		h.depositMore(1)
	})
}
