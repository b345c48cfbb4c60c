package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"testing/iotest"

	"github.com/edgereel/edgereel/storage/journal"
)

var update = flag.Bool("update", false, "write the golden files anew")

func testImage() image {
	return image{
		tail:     []byte("the tail"),
		segments: []journal.SegmentRef{{First: 1, Last: 64, Bytes: 1000, Digest: [32]byte{1}}, {First: 65, Last: 128, Bytes: 1001, Digest: [32]byte{2}}},
	}
}

// encodeImage gives the bytes of an image with a shard.
func encodeImage(t testing.TB, img image, version byte, shard []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := img.write(&b, version, bytes.NewReader(shard)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// decodeImage reads bytes in pieces of odd sizes.
func decodeImage(b []byte) (img image, shard []byte, err error) {
	img, err = readImage(iotest.OneByteReader(bytes.NewReader(b)), func(r io.Reader) (err error) {
		shard, err = io.ReadAll(r)
		return err
	})
	return img, shard, err
}

func TestImage_Golden(t *testing.T) {
	for version, name := range map[byte]string{imageVersion1: "image-v1.bin", imageVersion2: "image-v2.bin", imageVersion: "image-v3.bin"} {
		img, shard := testImage(), []byte("the shard")
		if version == imageVersion {
			img.segments = nil
		}
		path := filepath.Join("testdata", name)
		if *update {
			if err := os.WriteFile(path, encodeImage(t, img, version, shard), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		golden, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(golden, encodeImage(t, img, version, shard)) {
			t.Errorf("version %d is written in another way: snapshots of running clusters would not be read", version)
		}
		back, read, err := decodeImage(golden)
		if err != nil || !reflect.DeepEqual(back, img) || !bytes.Equal(read, shard) {
			t.Errorf("read %+v with %q, %v", back, read, err)
		}
	}
}

// TestImage_Great: a shard of many chunks is streamed whole.
func TestImage_Great(t *testing.T) {
	shard := make([]byte, 3*maxChunk+5)
	for i := range shard {
		shard[i] = byte(i * 7)
	}
	b := encodeImage(t, testImage(), imageVersion, shard)
	var read bytes.Buffer
	if _, err := readImage(bytes.NewReader(b), func(r io.Reader) error { _, err := io.Copy(&read, r); return err }); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(read.Bytes(), shard) {
		t.Error("read another shard")
	}
	// A reader that stops early has not read the shard.
	if _, err := readImage(bytes.NewReader(b), func(io.Reader) error { return nil }); !errors.Is(err, errImage) {
		t.Errorf("bytes behind the shard: %v", err)
	}
}

func TestImage_Refuses(t *testing.T) {
	for _, version := range []byte{imageVersion1, imageVersion2, imageVersion} {
		b := encodeImage(t, testImage(), version, []byte("the shard"))
		for i := range b {
			bent := bytes.Clone(b)
			bent[i] ^= 0x40
			if _, _, err := decodeImage(bent); err == nil {
				t.Errorf("a bent byte %d of version %d passes", i, version)
			}
			if _, _, err := decodeImage(b[:i]); err == nil {
				t.Errorf("the first %d bytes of version %d pass", i, version)
			}
		}
		newer := bytes.Clone(b)
		newer[len(imageMagic)] = imageVersion + 1
		if _, _, err := decodeImage(reseal(newer)); err == nil {
			t.Error("a newer version passes")
		}
		longer := append(bytes.Clone(b[:len(b)-4]), 1, 2, 3, 0, 0, 0, 0)
		if _, _, err := decodeImage(reseal(longer)); err == nil {
			t.Error("bytes behind the end pass")
		}
	}
}

func reseal(b []byte) []byte {
	body := b[:len(b)-4]
	return binary.BigEndian.AppendUint32(bytes.Clone(body), crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
}

func FuzzImage(f *testing.F) {
	for _, version := range []byte{imageVersion1, imageVersion2, imageVersion} {
		f.Add(encodeImage(f, testImage(), version, []byte("the shard")))
		f.Add(encodeImage(f, image{}, version, nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		// Without its checksum a changed input would never get far.
		if len(b) > 4 {
			b = reseal(b)
		}
		img, shard, err := decodeImage(b)
		if err != nil {
			return
		}
		version := b[len(imageMagic)]
		again, shardAgain, err := decodeImage(encodeImage(t, img, version, shard))
		if err != nil || !reflect.DeepEqual(again, img) || !bytes.Equal(shardAgain, shard) {
			t.Errorf("%x is read but not read again: %v", b, err)
		}
		if version == imageVersion1 && !bytes.Equal(encodeImage(t, img, version, shard), b) {
			t.Errorf("%x is read but written in another way", b)
		}
	})
}
