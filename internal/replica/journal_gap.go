package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// repairJournalGap cuts off what an earlier build journaled behind entries that it left out while
// it stopped; the log, which stays, writes the right records. It looks only where the run
// before this one left no word that it makes no gaps.
func (m *Manager) repairJournalGap(r *Replica, logs raft.LogStore, snapshots *storage.Snapshots) error {
	mark, boot := fmt.Sprintf("gapless/%08x", r.Shard), m.Store.Boot()
	if before, _ := m.Store.Mark(mark); string(before) != fmt.Sprint(boot-1) {
		wrong, err := consensus.BehindGap(logs, snapshots, r.Journal)
		if err != nil {
			// The replica meets the same, and mends it or stops.
			m.Log.Warn("the log does not confirm the journal's end, which stays as it is", "shard", r.Shard, "error", err)
		}
		if len(wrong) > 0 {
			kept := filepath.Join(m.DataDir, fmt.Sprintf("cut-%08x-%d.json", r.Shard, boot))
			if err := truncateJournal(r.Journal, wrong, kept); err != nil {
				return fmt.Errorf("cut the journal before sequence %d: %w", wrong[0].Seq, err)
			}
			m.Log.Warn("an earlier build left entries out while it stopped: the journal's end is written again from the log",
				"shard", r.Shard, "shard_seq", wrong[0].Seq, "records", len(wrong), "kept", kept)
		}
	}
	return m.Store.SetMark(mark, fmt.Append(nil, boot))
}

// truncateJournal moves a journal's last records into a file.
//
//nolint:wrapcheck // the caller adds context
func truncateJournal(journal *storage.Journal, last []storage.Record, path string) error {
	segments, tail, err := journal.At(last[0].Seq - 1)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(last), f.Sync(), f.Close(), storage.SyncDir(filepath.Dir(path))); err != nil {
		return err
	}
	return journal.ResetTo(segments, tail)
}
