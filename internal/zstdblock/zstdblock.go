// Package zstdblock compresses byte strings that fit into memory. Its calls share no state.
package zstdblock

import (
	"bytes"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

const (
	magic = "\x28\xb5\x2f\xfd"
	// maxPlainBytes keeps a corrupt block from exhausting the memory.
	maxPlainBytes = 256 << 20
)

// Compress returns one Zstandard frame. Another build may return other bytes for the same input.
func Compress(plain []byte) []byte {
	w, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true), zstd.WithWindowSize(1<<20))
	if err != nil {
		panic(err) // the options are valid
	}
	return bytes.Clone(w.EncodeAll(plain, nil))
}

// IsCompressed reports whether b begins like a result of [Compress]. No JSON text does.
func IsCompressed(b []byte) bool { return bytes.HasPrefix(b, []byte(magic)) }

// Decompress reverses [Compress].
func Decompress(b []byte) ([]byte, error) {
	r, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxPlainBytes))
	if err != nil {
		return nil, fmt.Errorf("create a decompressor: %w", err)
	}
	defer r.Close()
	plain, err := r.DecodeAll(b, nil)
	if err != nil {
		return nil, fmt.Errorf("decompress: %w", err)
	}
	return plain, nil
}
