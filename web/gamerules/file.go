package gamerules

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Load returns a valid rules file as UTF-8.
func Load(path string, manifest *gamelogic.Manifest) ([]byte, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := Check(text, manifest); err != nil {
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
	if sheet, err = textfile.Decode(sheet); err != nil {
		return nil, err
	}
	members := bytes.TrimSpace(bytes.TrimSuffix(bytes.TrimSpace(sheet), []byte("}")))
	return slices.Concat(members, []byte(",\n\"rules\": "), bytes.TrimSpace(rules), []byte("\n}\n")), nil
}
