package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

// gapMigrated is the value of a shard's mark once migrateJournalGap has run. Releases up to v0.8.0
// store the number of each boot there instead.
const gapMigrated = "done"

// migrateJournalGap repairs the effect of a fault of v0.1.0, which could skip log entries during
// shutdown and still journal the later ones. It truncates the journal at the gap, so that
// replaying the Raft log writes the correct records. The mark is stored last, so an interrupted
// migration is repeated.
func (m *Manager) migrateJournalGap(r *Replica, logs raft.LogStore, snapshots *storage.Snapshots) error {
	mark, boot := fmt.Sprintf("gapless/%08x", r.Shard), m.Store.Boot()
	switch before, _ := m.Store.Mark(mark); string(before) {
	case gapMigrated:
		return nil
	case fmt.Sprint(boot - 1): // the previous process did not have the fault
	default:
		wrong, err := consensus.BehindGap(logs, snapshots, r.Journal)
		if err != nil {
			// The replica will hit the same error when it opens, and either recover or stop.
			m.Log.Warn("could not verify the end of the journal against the Raft log; the journal is unchanged", "shard", r.Shard, "error", err)
		}
		if len(wrong) > 0 {
			kept := filepath.Join(m.DataDir, fmt.Sprintf("cut-%08x-%d.json", r.Shard, boot))
			if err := truncateJournal(r.Journal, wrong, kept); err != nil {
				return fmt.Errorf("truncate the journal before sequence %d: %w", wrong[0].Seq, err)
			}
			m.Log.Warn("an earlier release skipped entries during shutdown; rewriting the end of the journal from the Raft log",
				"shard", r.Shard, "shard_seq", wrong[0].Seq, "records", len(wrong), "kept", kept)
		}
	}
	return m.Store.SetMark(mark, []byte(gapMigrated))
}

// truncateJournal moves a journal's last records into a file.
//
//nolint:wrapcheck // the caller adds context
func truncateJournal(journal *journal.Journal, last []journal.Record, path string) error {
	f, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(last), f.Sync(), f.Close(), durable.SyncDir(filepath.Dir(path))); err != nil {
		return err
	}
	return journal.Truncate(last[0].Seq - 1)
}
