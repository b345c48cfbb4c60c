package checkpoint

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/mod/sumdb/note"

	"github.com/edgereel/edgereel/internal/textfile"
)

// Keys lists verifier keys in the format of c2sp.org/signed-note.
type Keys []string

// ParseKeys reads one key from each line. It skips empty lines and those that start with #.
func ParseKeys(text []byte) (keys Keys, err error) {
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if !utf8.ValidString(line) {
			return nil, fmt.Errorf("line %d: %w", i+1, textfile.ErrNotUTF8)
		}
		keys = append(keys, line)
	}
	_, err = keys.verifiers()
	return keys, err
}

func (k Keys) verifiers() (note.Verifiers, error) {
	var list []note.Verifier
	for i, key := range k {
		v, err := note.NewVerifier(key)
		if err != nil {
			return nil, fmt.Errorf("key %d is not a verifier key of the form NAME+ID+KEY: %w", i+1, err)
		}
		if !slices.Contains(k[:i], key) { // a repeated key would be ambiguous
			list = append(list, v)
		}
	}
	return note.VerifierList(list...), nil
}
