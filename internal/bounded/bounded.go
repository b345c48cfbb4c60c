// Package bounded reads files, standard input and responses into memory, up to a limit. Input
// that exceeds the limit is refused, and never cut short.
package bounded

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// TextBytes is the limit of settings, keys and other small texts. It is far more than they need.
const TextBytes = 16 << 20

// lineBytes is the limit of an answer to a prompt.
const lineBytes = 4 << 10

// ErrTooLarge means that the input exceeds its limit.
var ErrTooLarge = errors.New("it is larger than the limit")

func tooLarge(limitBytes int64) error {
	size := limitBytes
	unit := "bytes"
	for _, larger := range []string{"KiB", "MiB", "GiB"} {
		if size < 1024 || size%1024 != 0 {
			break
		}
		size /= 1024
		unit = larger
	}
	return fmt.Errorf("%w of %d %s", ErrTooLarge, size, unit)
}

// Read returns all of r. If r is a file that is too large, it reads nothing.
func Read(r io.Reader, limitBytes int64) ([]byte, error) {
	sizeBytes := sizeOf(r)
	if sizeBytes > limitBytes {
		return nil, tooLarge(limitBytes)
	}
	content, err := readAll(io.LimitReader(r, limitBytes+1), sizeBytes)
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limitBytes {
		return nil, tooLarge(limitBytes)
	}
	return content, nil
}

// sizeOf returns 0 unless r is a regular file.
func sizeOf(r io.Reader) int64 {
	file, ok := r.(fs.File)
	if !ok {
		return 0
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Size()
}

// readAll needs only half the memory if it knows the size.
func readAll(r io.Reader, sizeBytes int64) ([]byte, error) {
	if sizeBytes == 0 {
		return io.ReadAll(r)
	}
	content := bytes.NewBuffer(make([]byte, 0, sizeBytes+bytes.MinRead))
	_, err := content.ReadFrom(r)
	return content.Bytes(), err
}

// ReadFile is like [Read] for a path. Its errors name the file.
func ReadFile(path string, limitBytes int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	content, err := Read(file, limitBytes)
	if errors.Is(err, ErrTooLarge) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, err
}

// Answer returns the line with which a person answers a prompt, without surrounding white space.
// If the input ends first, it returns io.EOF with what it has read.
func Answer(r io.Reader) (string, error) {
	line, err := bufio.NewReaderSize(r, lineBytes).ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return "", tooLarge(lineBytes)
	}
	return string(bytes.TrimSpace(line)), err
}
