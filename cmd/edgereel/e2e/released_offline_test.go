//go:build unix

package e2e

import (
	"context"
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestReleased_WithoutACluster opens, replays and verifies the stored data of every release. The tests
// that start clusters on it cover only some releases in .ci/run; see startedReleases.
func TestReleased_WithoutACluster(t *testing.T) {
	tier.CI(t)
	t.Run("data directory", func(t *testing.T) {
		released.Each(t, func(t *testing.T, r released.Release) {
			dir, k := unpackFolder(t, storedFolder(t, r))
			for _, voter := range []string{"eu-west-1", "us-east-1"} { // the first has its whole log, and the second has snapshots
				copied := t.TempDir()
				copyPrivate(t, copied, dir)
				replayed := replayVoter(t, copied, voter, 0, "ap-south-1")
				replayed.expectEvents(t, k.Events)
			}
		})
	})
	t.Run("backup", func(t *testing.T) {
		released.Since(t, released.V030, func(t *testing.T, r released.Release) {
			dir, _ := unpackWithBackup(t, r)
			planHosts(t, program(t), "reader").onBackup(dir, "verify")
		})
	})
	t.Run("report databases", func(t *testing.T) { released.Since(t, released.V030, migrateReports) })
	t.Run("aged", func(t *testing.T) {
		released.Since(t, released.V040, func(t *testing.T, r released.Release) {
			h := planHosts(t, program(t), "aged")
			state := unpackAged(t, r, h.dir)
			h.onBackup(h.dir, "verify")
			h.prepareAged(state.Recipient, agedArchives, time.Now())
			replayVoter(t, h.dir, "eu-west", agedSegmentRecords).expectEvents(t, state.Events)
		})
	})
	t.Run("areas", func(t *testing.T) {
		released.Since(t, released.V070, func(t *testing.T, r released.Release) {
			h := planAreas(t, program(t), "areas")
			state := unpackAreas(t, r, h.dir)
			h.replayAreas(state.Recipient, state.Events)
		})
	})
	t.Run("restored area", func(t *testing.T) {
		released.Since(t, released.V080, func(t *testing.T, r released.Release) {
			dir := t.TempDir()
			unpack(t, storedBy(r).part("restored-area"), dir)
			state := released.Read[restoredAreaState](t, filepath.Join(dir, "kept.json"))
			h := planAreas(t, program(t), "areas")
			copyPrivate(t, h.dir, filepath.Join(dir, afterFirstStart))
			h.replayAreas(state.Recipient, state.Events)
		})
	})
}

func (h *hosts) replayAreas(recipient string, events map[string]any) {
	h.t.Helper()
	h.onBackup(h.dir, "verify")
	h.prepareStored(h.readPlan(), recipient, time.Now())
	replayVoter(h.t, h.dir, areaVoters[0], 0, areaVoters[1:]...).expectEvents(h.t, events)
}

// lastSeqs has the sequence of each shard's last record.
type lastSeqs map[uint32]uint64

// replayVoter recovers a stopped voter, which loads every snapshot and replays every log as a start
// does. It then verifies the journals.
func replayVoter(t *testing.T, dir, voter string, segmentRecords uint32, others ...string) lastSeqs {
	t.Helper()
	cfg, err := restore.NodeConfig(provision.Folder(dir), voter)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Backup = config.Backup{} // the stored target may not exist here
	options := rebuild.RecoverOptions{SegmentRecords: segmentRecords}
	for _, other := range others {
		options.From = append(options.From, filepath.Join(dir, "nodes", other, "data"))
	}
	recovered, err := rebuild.Recover(t.Context(), cfg, "replayed", options)
	if err != nil || len(recovered.Missing) > 0 {
		t.Fatalf("the recovery of %s lacks %q: %v", voter, recovered.Missing, err)
	}
	cfg.Cluster = "replayed"
	store, err := rebuild.OpenExisting(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	last := lastSeqs{}
	for _, group := range recovered.Groups {
		if group.Shard == 0 {
			continue
		}
		last[group.Shard] = group.LostFromSeq - 1
		if last[group.Shard] < max(1, group.ShardSeq) {
			t.Errorf("shard %d replays to %d, and its journal had %d records", group.Shard, last[group.Shard], group.ShardSeq)
		}
		verifyJournal(t, journal.Config{Dir: store.JournalDir(group.Shard), Shard: group.Shard, SegmentRecords: segmentRecords})
	}
	if len(last) < 2 {
		t.Fatalf("only these shards were replayed: %v", last)
	}
	return last
}

// verifyJournal recomputes every digest of a journal, and the leaf of every record that is not pruned.
func verifyJournal(t *testing.T, cfg journal.Config) {
	t.Helper()
	j, err := journal.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if err := j.Verify(t.Context(), context.Context.Err); err != nil {
		t.Fatal(err)
	}
	last, _ := j.Last()
	err = j.Scan(j.Boundary().Seq+1, last, func(r journal.Record) error {
		record := wallet.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result}
		return record.Verify()
	})
	if err != nil {
		t.Errorf("shard %d: %v", cfg.Shard, err)
	}
}

// expectEvents checks that the replay has reached every event that the release recorded.
func (last lastSeqs) expectEvents(t *testing.T, events map[string]any) {
	t.Helper()
	for _, line := range events {
		fields, _ := line.(map[string]any)
		cursor, _ := fields["cursor"].(string)
		parts := strings.Split(cursor, ":")
		if len(parts) < 3 {
			t.Fatalf("an event has the cursor %q", cursor)
		}
		shard, shardErr := strconv.ParseUint(parts[0], 10, 32)
		seq, seqErr := strconv.ParseUint(parts[2], 10, 64)
		if shardErr != nil || seqErr != nil || seq > last[uint32(shard)] {
			t.Fatalf("the shards end at %v, before the event at %s", last, cursor)
		}
	}
}

// migrateReports migrates a release's report databases, which must keep their rows and give reports.
func migrateReports(t *testing.T, r released.Release) {
	postgres, sqlite, _ := unpackSinks(t, r)
	for _, d := range []storedDatabase{postgres, sqlite} {
		store, err := sqlstore.Open(sqlstore.Config{Database: d.source})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(store.Prepare(t.Context(), []uint32{1, 2, 3, 4}), store.Close()); err != nil {
			t.Fatal(err)
		}
		d.expectRows(t)
		d.expectCorrections(t, r)
	}
}
