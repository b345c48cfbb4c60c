package verify

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/bounded"
)

// An offline copy splits each journal into files called parts. A part covers
// partEntries consecutive sequence numbers, with the same boundaries on every node.
// Its name is the SHA-256 of its content, so identical replicas share the file. The
// content is compressed with zstd and consists of entries in this layout (sizes in
// bytes):
//
//	epoch 4, sequence 8, previous hash 32, leaf 32, salt 32,
//	length 4 and input, length 4 and result; numbers are big-endian
const (
	partEntries = 4096
	partsDir    = "parts"
	partSuffix  = ".zst"
	digestBytes = 32
	// maxPartBytes limits the decompressed size of a part.
	maxPartBytes = 1 << 30
)

// ErrBadCopy means that a ledger copy is incomplete or corrupt.
var ErrBadCopy = errors.New("incomplete or corrupt ledger copy")

func appendEntry(b []byte, e *edgereelv1.JournalEntry) ([]byte, error) {
	b = binary.BigEndian.AppendUint32(b, e.GetEpoch())
	b = binary.BigEndian.AppendUint64(b, e.GetShardSeq())
	for _, digest := range [][]byte{e.GetPrevHash(), e.GetLeaf(), e.GetSalt()} {
		if len(digest) != digestBytes {
			return b, fmt.Errorf("operation %d has a digest of %d bytes", e.GetShardSeq(), len(digest))
		}
		b = append(b, digest...)
	}
	for _, text := range [][]byte{e.GetInput(), e.GetResult()} {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
	}
	return b, nil
}

// cutEntry decodes the first entry in b and returns the rest. The entry shares memory
// with b.
func cutEntry(b []byte) (*edgereelv1.JournalEntry, []byte, error) {
	const head = 4 + 8 + 3*digestBytes
	if len(b) < head {
		return nil, nil, ErrBadCopy
	}
	e := &edgereelv1.JournalEntry{
		Epoch: binary.BigEndian.Uint32(b), ShardSeq: binary.BigEndian.Uint64(b[4:]),
		PrevHash: b[12:44:44], Leaf: b[44:76:76], Salt: b[76:108:108],
	}
	b = b[head:]
	for _, to := range []*[]byte{&e.Input, &e.Result} {
		if len(b) < 4 || uint64(len(b)-4) < uint64(binary.BigEndian.Uint32(b)) {
			return nil, nil, ErrBadCopy
		}
		end := 4 + int(binary.BigEndian.Uint32(b))
		*to, b = b[4:end:end], b[end:]
	}
	return e, b, nil
}

// parts is the path of the directory that holds the journal files of offline ledger
// copies.
type parts string

func (p parts) path(name string) string { return filepath.Join(string(p), name+partSuffix) }

// put stores a part unless it already exists, and returns its name.
func (p parts) put(content []byte) (name string, err error) {
	sum := sha256.Sum256(content)
	name = hex.EncodeToString(sum[:])
	if _, err := os.Stat(p.path(name)); !errors.Is(err, fs.ErrNotExist) {
		return name, err
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return name, err
	}
	defer func() { _ = packer.Close() }() // there is no underlying writer to flush
	unfinished := p.path(name) + ".new"
	if err := os.WriteFile(unfinished, packer.EncodeAll(content, nil), 0o600); err != nil {
		return name, err
	}
	return name, os.Rename(unfinished, p.path(name))
}

// get reads a part and verifies its hash.
func (p parts) get(name string) ([]byte, error) {
	packed, err := bounded.ReadFile(p.path(name), maxPartBytes)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadCopy, err)
	}
	reader, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxPartBytes))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	content, err := reader.DecodeAll(packed, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", p.path(name), ErrBadCopy, err)
	}
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != name {
		return nil, fmt.Errorf("%s: %w: the content does not match its hash", p.path(name), ErrBadCopy)
	}
	return content, nil
}
