package backup

import (
	"crypto/ed25519"
	"errors"
	"io"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestHistoryKey_ReadsOnlyTheSegmentsOfItsSeries(t *testing.T) {
	ctx, store := t.Context(), objectstore.Dir{Root: t.TempDir()}
	classic, _ := age.GenerateX25519Identity()
	postQuantum, _ := age.GenerateHybridIdentity()
	var former []age.Identity
	for recipient, identity := range map[string]age.Identity{classic.Recipient().String(): classic, postQuantum.Recipient().String(): postQuantum} {
		w, err := NewWriter(WriterConfig{Store: store, Cluster: "c", Node: "n", Recipients: []string{recipient}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32))})
		if err != nil {
			t.Fatal(err)
		}
		write := func(out io.Writer) error {
			_, err := io.WriteString(out, "content")
			return err
		}
		segment, segmentErr := w.Put(ctx, Manifest{Kind: KindSegment, Group: 1, First: 1}, write)
		snapshot, snapshotErr := w.Put(ctx, Manifest{Kind: KindSnapshot, Group: 1}, write)
		keys, keysErr := (&Reader{Series: w.Series, identities: []age.Identity{identity}}).HistoryKeys(ctx)
		content, readErr := w.ReadSegment(ctx, segment, keys, nil)
		history, err := age.ParseIdentities(strings.NewReader(keys[segment.HistoryKey]))
		if err := errors.Join(segmentErr, snapshotErr, keysErr, readErr, err); err != nil || string(content) != "content" {
			t.Fatalf("read %q: %v", content, err)
		}
		if _, err := w.ReadSegment(ctx, snapshot, nil, history); !errors.Is(err, ErrWrongKey) {
			t.Errorf("a snapshot with the history key: %v", err)
		}
		keys, _ = (&Reader{Series: w.Series, identities: former}).HistoryKeys(ctx)
		if _, err := w.ReadSegment(ctx, segment, keys, former); !errors.Is(err, ErrWrongKey) {
			t.Errorf("a segment with the keys of a former recipient: %v", err)
		}
		former = append(former, identity, history[0])
	}
}
