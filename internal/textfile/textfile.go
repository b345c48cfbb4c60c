// Package textfile turns the bytes of a file that a user has saved into text. It is the only
// package that knows about encodings and byte order marks.
//
// A file is UTF-8 unless a byte order mark says that it is UTF-16. No other encoding is guessed,
// because a wrong guess would silently change names and ids.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/edgereel/edgereel/internal/bounded"
)

// ErrNotUTF8 means that a value has bytes of another encoding, such as Windows-1252.
var ErrNotUTF8 = errors.New("the text is not UTF-8: save the file as UTF-8")

var (
	errZeroByte = errors.New("the text has a zero byte, so it is binary or UTF-16 without a byte order mark: save the file as UTF-8")
	errDamaged  = errors.New("a character is damaged (U+FFFD): correct it, and save the file as UTF-8")
)

// replacement is what the UTF-16 decoder writes for bytes that it cannot read.
var replacement = []byte(string(utf8.RuneError))

func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode removes a byte order mark and converts UTF-16 to UTF-8. It refuses a file that is not text.
// It keeps bytes that are not UTF-8, because they may be in a comment or an unused column, so the
// caller must check the values that it uses.
func Decode(raw []byte) ([]byte, error) {
	if line := mixedLine(raw); line > 0 {
		return nil, fmt.Errorf("line %d: %w", line, errMixed)
	}
	text, _, err := transform.Bytes(decoder(), raw)
	if err != nil {
		return nil, fmt.Errorf("decode the text: %w", err)
	}
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return nil, errorAt(text, at, errZeroByte)
	}
	if at := bytes.Index(text, replacement); at >= 0 && !bytes.HasSuffix(raw, text) { // UTF-8 is not converted, so the author wrote it
		return nil, errorAt(text, at, errDamaged)
	}
	return text, nil
}

// Check returns an error with the first line of decoded text that is not UTF-8.
func Check(text []byte) error {
	at := 0
	for line := range bytes.Lines(text) {
		if !utf8.Valid(line) {
			return errorAt(text, at, ErrNotUTF8)
		}
		at += len(line)
	}
	return nil
}

func errorAt(text []byte, at int, cause error) error {
	return fmt.Errorf("line %d: %w", 1+bytes.Count(text[:at], []byte("\n")), cause)
}

// Read returns all of r as valid UTF-8. It refuses more than [bounded.TextBytes].
func Read(r io.Reader) ([]byte, error) { return ReadUpTo(r, bounded.TextBytes) }

// ReadUpTo is like [Read], with another limit.
func ReadUpTo(r io.Reader, limitBytes int64) ([]byte, error) {
	raw, err := bounded.Read(r, limitBytes)
	if err != nil {
		return nil, err
	}
	return decodeChecked(raw)
}

// ReadFile is like [Read] for a path. Its errors name the file.
func ReadFile(path string) ([]byte, error) { return ReadFileUpTo(path, bounded.TextBytes) }

// ReadFileUpTo is like [ReadFile], with another limit.
func ReadFileUpTo(path string, limitBytes int64) ([]byte, error) {
	return readFile(path, limitBytes, decodeChecked)
}

// ReadUnchecked is like [ReadFile], but keeps bytes that are not UTF-8. It suits formats such as
// PEM, whose parsers accept only ASCII values and skip comments in any encoding.
func ReadUnchecked(path string) ([]byte, error) { return readFile(path, bounded.TextBytes, Decode) }

func decodeChecked(raw []byte) ([]byte, error) {
	text, err := Decode(raw)
	if err != nil {
		return nil, err
	}
	if err := Check(text); err != nil {
		return nil, err
	}
	return text, nil
}

func readFile(path string, limitBytes int64, decode func([]byte) ([]byte, error)) ([]byte, error) {
	raw, err := bounded.ReadFile(path, limitBytes)
	if err != nil {
		return nil, err
	}
	text, err := decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// NewReader converts like [Decode], but as a stream, and refuses nothing. Pass each line that is
// used to [CheckLine].
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, decoder()) }

// CheckLine returns an error if a line from [NewReader] cannot be read.
func CheckLine(line []byte) error {
	switch {
	case bytes.IndexByte(line, 0) >= 0:
		return errZeroByte
	case !utf8.Valid(line):
		return ErrNotUTF8
	case bytes.Contains(line, replacement):
		return errDamaged
	}
	return nil
}
