package seglog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
)

// TestOpen_TornLooksLikeRot: a last batch of which several bytes are wrong matches its
// first checksum but for one bit, as a torn one does by chance. It was never whole, so
// it is cut off. With one wrong bit alone it was, and the log is refused.
func TestOpen_TornLooksLikeRot(t *testing.T) {
	fs := memfs.New()
	cfg := testConfig("memory")
	cfg.FS, cfg.SegmentBytes = fs, 64<<10
	l, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	data := bytes.Repeat([]byte("payload "), 1000)
	for i := range uint64(2) {
		g := l.Group(1)
		if err := g.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: data}); err != nil {
			t.Fatal(err)
		}
		if err := g.Await(g.Ticket()); err != nil {
			t.Fatal(err)
		}
	}
	l.Abandon()
	// Added to any bytes, the checksum's own polynomial leaves the checksum as it is.
	unseen := binary.LittleEndian.AppendUint64(nil, 1|uint64(castagnoliPoly)<<1)
	for _, torn := range []bool{false, true} {
		left := fs.Exit().Clone()
		names, err := left.List()
		if err != nil {
			t.Fatal(err)
		}
		last := -1
		var b []byte
		for _, name := range names {
			if at := bytes.LastIndex(left.Bytes(name), []byte(batchMagic)); at > 0 {
				b, last = left.Bytes(name), at
			}
		}
		b[last+3000] ^= 4
		if torn {
			for i, x := range unseen {
				b[last+5000+i] ^= x
			}
		}
		cfg.FS = left
		again, err := Open(cfg)
		var damage *disk.DamageError
		if !torn {
			if !errors.As(err, &damage) {
				t.Errorf("a flipped bit: Open = %v", err)
			}
			continue
		}
		if err != nil {
			t.Fatalf("a torn batch: %v", err)
		}
		if end, err := again.Group(1).LastIndex(); err != nil || end != 1 {
			t.Errorf("the log ends at %d, %v", end, err)
		}
		if err := again.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestOpen_LostSectorOfOneBit: a sector of the last batch held one set bit, and is
// empty. A power loss does that as well as rot, so the log opens, with the whole batch.
func TestOpen_LostSectorOfOneBit(t *testing.T) {
	fs := memfs.New()
	cfg := testConfig("memory")
	cfg.FS, cfg.SegmentBytes = fs, 64<<10
	l, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	data := make([]byte, 4*sectorBytes)
	data[2*sectorBytes] = 0x40
	g := l.Group(1)
	if err := errors.Join(g.StoreLog(&raft.Log{Index: 1, Term: 1, Data: data}), g.Await(g.Ticket())); err != nil {
		t.Fatal(err)
	}
	l.Abandon()
	left := fs.Exit().Clone()
	b := left.Bytes("00000000000000000001.log")
	at := bytes.Index(b, data)
	clear(b[at : at+len(data)])
	cfg.FS = left
	if l, err = Open(cfg); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var got raft.Log
	if err := l.Group(1).GetLog(1, &got); err != nil || !bytes.Equal(got.Data, data) {
		t.Errorf("the entry is not whole: %v", err)
	}
}
