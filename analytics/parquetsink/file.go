package parquetsink

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strconv"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	eventsDir = "events/"
	voidDir   = "void/"
	// cursorKey names the cursor after a file's last row in the file's metadata.
	cursorKey = "edgereel.cursor"
	dayMS     = 24 * 60 * 60 * 1000
)

// codec has the lowest level that encodes data without repetitions, which halves the hexadecimal ids.
var codec = &zstd.Codec{Level: zstd.SpeedBetterCompression}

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
	d.writer = parquet.NewGenericWriter[row](&d.data, parquet.Compression(codec), parquet.PageBufferSize(64<<10), parquet.MaxRowsPerRowGroup(fullRows))
	return d
}

// name depends only on the first row.
func (d *draft) name() string {
	r := &d.first
	return fmt.Sprintf("date=%s/%d-%d-%016d-%.16s.parquet", dateOf(r.TimeMS), r.Shard, r.Epoch, r.Seq, r.ID)
}

// fileName matches the name of a draft, and that of a merged file, which adds its last sequence.
var fileName = regexp.MustCompile(`^(\d+)-(\d+)-(\d{16})-[0-9a-f]{16}(?:-(\d{16})-\w+)?\.parquet$`)

// parseName returns the position of a file's first row. For a merged file, last is the position
// that no row is past, and otherwise it equals first. ours is false for another program's file.
func parseName(name string) (first, last row, ours bool) {
	match := fileName.FindStringSubmatch(path.Base(name))
	if match == nil {
		return first, last, false
	}
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(match[i], 10, 64) // 0 for the part that is missing
		return n
	}
	first = row{Shard: int32(number(1)), Epoch: int32(number(2)), Seq: number(3)}
	return first, row{Shard: first.Shard, Epoch: first.Epoch, Seq: max(first.Seq, number(4))}, true
}

// extend adds a row to a draft, which may be nil.
func extend(d *draft, r row) (*draft, error) {
	if d == nil {
		d = newDraft(r)
	}
	return d, d.add([]row{r})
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
func (s *Sink) readFile(ctx context.Context, name string) (*parquet.File, *edgereelv1.Cursor, error) {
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
	return file, cursor, nil
}

// eachRow reads a file in order to rewrite it, and therefore refuses one that it cannot read whole.
func eachRow(file *parquet.File, visit func(row) error) error {
	known := parquet.SchemaOf(row{})
	for _, column := range file.Schema().Columns() {
		if _, ok := known.Lookup(column...); !ok {
			return fmt.Errorf("it has the unknown column %s; upgrade this instance", column[0])
		}
	}
	reader, rows := parquet.NewGenericReader[row](file), make([]row, 256)
	defer func() { _ = reader.Close() }() // the file is in memory
	for left := file.NumRows(); left > 0; {
		clear(rows) // the reader would add to their maps
		n, err := reader.Read(rows)
		if left -= int64(n); err != nil && (left > 0 || !errors.Is(err, io.EOF)) {
			return err
		}
		for i := range rows[:n] {
			if err := visit(rows[i]); err != nil {
				return err
			}
		}
	}
	return nil
}
