package languages

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

const (
	// MaxBytes limits a file as UTF-8 without white space, so that it fits into one request.
	MaxBytes = 56 << 10
	// maxSavedBytes leaves space for indentation and escapes.
	maxSavedBytes = 1 << 20
)

var errTooLarge = fmt.Errorf("the file is larger than %d KiB without its white space: shorten the texts", MaxBytes>>10)

// Compact returns a saved file as UTF-8 without white space or needless escapes. The file may have
// a byte order mark, or be UTF-16. Only its syntax is checked, because the node may know other texts.
func Compact(r io.Reader) ([]byte, error) {
	members, err := readObject(r)
	if err != nil {
		return nil, err
	}
	return encode(members, ""), nil
}

func readObject(r io.Reader) (members map[string]any, err error) {
	text, err := textfile.ReadUpTo(r, maxSavedBytes)
	switch {
	case errors.Is(err, bounded.ErrTooLarge):
		return nil, errTooLarge
	case err != nil:
		return nil, err
	}
	err = json.Unmarshal(text, &members)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, fmt.Errorf("line %d is not valid JSON: %w", lineAt(text, syntax.Offset), syntax)
	}
	switch {
	case err != nil || members == nil:
		return nil, errors.New("the file must be a JSON object with the keys language, page, errors and jackpot")
	case len(encode(members, "")) > MaxBytes:
		return nil, errTooLarge
	}
	return members, checkKeys(text)
}

// checkKeys refuses valid JSON in which an object repeats a key. Unmarshal keeps only the last value,
// and so drops a text or a whole section.
func checkKeys(text []byte) error {
	err := jsontext.NewDecoder(bytes.NewReader(text), jsontext.AllowInvalidUTF8(true)).SkipValue()
	if at, ok := errors.AsType[*jsontext.SyntacticError](err); ok && errors.Is(err, jsontext.ErrDuplicateName) {
		return fmt.Errorf("line %d repeats the key %.40q: keep only one", lineAt(text, at.ByteOffset), at.JSONPointer.LastToken())
	}
	return err
}

func lineAt(text []byte, offset int64) int { return 1 + bytes.Count(text[:offset], []byte("\n")) }
