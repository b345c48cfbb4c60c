package repair

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/storage"
)

// What nobody has mended of a journal stands in the status of its shard.
func TestUnread(t *testing.T) {
	dir := t.TempDir()
	journal, err := storage.OpenJournal(storage.JournalConfig{Dir: dir, Shard: 1, SegmentRecords: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()
	var prev [32]byte
	for seq := uint64(1); seq <= 6; seq++ {
		r := storage.Record{Seq: seq, Prev: prev}
		if err := journal.Append([]storage.Record{r}); err != nil {
			t.Fatal(err)
		}
		prev = r.Hash()
	}
	if text := DescribeDamage(journal); text != "" {
		t.Errorf("a whole journal: %s", text)
	}
	segments, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(segments) != 3 {
		t.Fatal(segments, err)
	}
	if err := os.Remove(segments[1]); err != nil {
		t.Fatal(err)
	}
	_ = journal.VerifySegment(journal.Sealed()[1])
	if text := DescribeDamage(journal); !strings.HasPrefix(text, "1 segments") || !strings.Contains(text, "from sequence 3 on") {
		t.Errorf("without a segment: %q", text)
	}
}
