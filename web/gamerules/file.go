package gamerules

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// Load returns a valid rules file as UTF-8. The file may have a byte order mark, or be UTF-16.
func Load(path string, manifest *gamelogic.Manifest) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // nothing was written
	text, err := io.ReadAll(io.LimitReader(transform.NewReader(file, unicode.BOMOverride(transform.Nop)), MaxBytes+1))
	if err == nil {
		err = Check(text, manifest)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// AddToSheet returns a PAR sheet with the rules as its last key. The rules are thereby signed,
// replicated and backed up with the sheet.
func AddToSheet(sheet, rules []byte) ([]byte, error) {
	parsed, err := gate.ParsePAR(sheet)
	if err != nil {
		return nil, err
	}
	if len(parsed.Rules) > 0 {
		return nil, errors.New(`the PAR sheet already has the key "rules"`)
	}
	if sheet, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), sheet); err != nil {
		return nil, err
	}
	members := bytes.TrimSpace(bytes.TrimSuffix(bytes.TrimSpace(sheet), []byte("}")))
	return slices.Concat(members, []byte(",\n\"rules\": "), bytes.TrimSpace(rules), []byte("\n}\n")), nil
}
