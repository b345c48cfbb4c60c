package parquetsink

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

const (
	eventsDir = "events/"
	voidDir   = "void/"
	// cursorKey names the cursor after a file's last row in the file's metadata.
	cursorKey = "edgereel.cursor"
	dayMS     = 24 * 60 * 60 * 1000
)

// draft is a file that is being built in memory. Its rows share a shard, an epoch and a UTC date.
type draft struct {
	first, last row
	rows        int
	begun       time.Time
	data        bytes.Buffer
	writer      *parquet.GenericWriter[row]
}

func newDraft(first row) *draft {
	d := &draft{first: first, begun: time.Now()}
	d.writer = parquet.NewGenericWriter[row](&d.data, parquet.Compression(&parquet.Zstd), parquet.PageBufferSize(64<<10))
	return d
}

// name depends only on the first row.
func (d *draft) name() string {
	r := &d.first
	return fmt.Sprintf("date=%s/%d-%d-%016d-%.16s.parquet", time.UnixMilli(r.TimeMS).UTC().Format(time.DateOnly), r.Shard, r.Epoch, r.Seq, r.ID)
}

// fitting returns how many of the leading rows belong into the file.
func (d *draft) fitting(rows []row) (n int) {
	for n < len(rows) && rows[n].Epoch == d.first.Epoch && rows[n].TimeMS/dayMS == d.first.TimeMS/dayMS {
		n++
	}
	return n
}

func (d *draft) add(rows []row) error {
	d.last, d.rows = rows[len(rows)-1], d.rows+len(rows)
	// If parquet-go v0.32 gets several rows at once, it stores some empty strings as values
	// instead of NULL, depending on the rows before them.
	for i := range rows {
		if _, err := d.writer.Write(rows[i : i+1]); err != nil {
			return err
		}
	}
	return nil
}

// finish completes d.data and returns its cursor. epochs must lead to the last row or beyond.
func (d *draft) finish(epochs []*edgereelv1.EpochStart) (cursor string, err error) {
	r := &d.last
	cursor = api.FormatCursor(&edgereelv1.Cursor{
		Shard: uint32(r.Shard), Epoch: uint32(r.Epoch), Seq: uint64(r.Seq), Hash: r.ID, Epochs: api.EpochsUpTo(epochs, uint64(r.Seq)),
	})
	d.writer.SetKeyValueMetadata(cursorKey, cursor)
	return cursor, d.writer.Close()
}

// readFile returns a stored file and its cursor.
func (s *Sink) readFile(ctx context.Context, name string) ([]byte, *edgereelv1.Cursor, error) {
	data, err := objectstore.ReadAll(ctx, s.store, name)
	if err != nil {
		return nil, nil, err
	}
	file, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", name, err)
	}
	text, _ := file.Lookup(cursorKey)
	cursor, err := api.ParseCursor(text)
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", name, err)
	}
	return data, cursor, nil
}
