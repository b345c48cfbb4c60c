package journal

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// journalOrigin supplies another journal's segments.
type journalOrigin struct {
	journal     *Journal
	cold, lacks Ranges
	requests    int
}

func (o *journalOrigin) LastSeq() uint64 { return o.journal.shape.end(o.journal.table.sealedCount()) }

func (o *journalOrigin) Segment(_ context.Context, first uint64) ([]byte, error) {
	switch o.requests++; {
	case o.cold.Contains(first):
		return nil, errors.New("it is in cold storage")
	case o.lacks.Contains(first):
		return nil, fs.ErrNotExist
	}
	return o.journal.files.readFile(segmentName(first))
}

const originRecords = 20 * testSegment

func openWithOrigin(t *testing.T, archive SegmentArchive) (*Journal, *journalOrigin) {
	t.Helper()
	origin, cfg := &journalOrigin{journal: openWith(t, memoryConfig(nil), originRecords)}, memoryConfig(archive)
	cfg.Origin = origin
	j := openWith(t, cfg, 0)
	restoreFrom(t, j, origin.journal, originRecords)
	return j, origin
}

// copyOrigin runs CopyOrigin for ten minutes of virtual time.
func copyOrigin(j *Journal, freeBytes int64) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	j.CopyOrigin(ctx, func(sizeBytes int64) error {
		if sizeBytes > freeBytes {
			return errors.New("the disk is too small")
		}
		return nil
	})
}

func TestJournal_ReadsOriginWithoutFillingTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, origin := openWithOrigin(t, nil)
		if copyOrigin(j, origin.journal.Bytes()/2); j.Bytes() > 0 || origin.requests != 1 {
			t.Fatalf("%d requests copied %d bytes of a history that does not fit", origin.requests, j.Bytes())
		}
		read := 0
		noError(t, j.Scan(1, originRecords, func(scanned Record) error {
			got, err := j.Get(scanned.Seq)
			if want, _ := origin.journal.Get(scanned.Seq); got.Hash() == want.Hash() && scanned.Hash() == want.Hash() {
				read++
			}
			return err
		}))
		if read != originRecords || origin.requests != 21 {
			t.Errorf("read %d records with %d requests", read, origin.requests)
		}
	})
}

func TestJournal_ColdOriginIsNotLost(t *testing.T) {
	for name, archive := range map[string]SegmentArchive{"disk": nil, "archive": &memoryArchive{files: map[string][]byte{}}} {
		synctest.Test(t, func(t *testing.T) {
			j, origin := openWithOrigin(t, archive)
			cold, lost := Range{10*testSegment + 1, 12 * testSegment}, Range{1, testSegment}
			origin.cold, origin.lacks = Ranges{cold}, Ranges{lost}
			if copyOrigin(j, 1<<30); !slices.Equal(j.InOrigin(), origin.cold) || origin.requests > 40 {
				t.Fatalf("%s: %v are left after %d requests", name, j.InOrigin(), origin.requests)
			}
			if _, err := j.Get(cold.First); !errors.Is(err, ErrArchived) || j.ConfirmLost(t.Context(), cold) == nil {
				t.Errorf("%s: a cold record counts as lost: %v", name, err)
			}
			noError(t, j.ConfirmLost(t.Context(), lost))
			origin.cold = nil
			if copyOrigin(j, 1<<30); !slices.Equal(j.Unavailable(), origin.lacks) || (j.Bytes() == 0) != (archive != nil) {
				t.Errorf("%s: %v are unavailable, and the disk has %d bytes", name, j.Unavailable(), j.Bytes())
			}
			noError(t, j.VerifyRanges(t.Context(), Ranges{{lost.Last + 1, originRecords}}, context.Context.Err))
		})
	}
}
