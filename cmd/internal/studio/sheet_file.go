package studio

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

// writeSheet writes a PAR sheet to path, or to out if path is empty. It keeps the design and the
// rules of an existing sheet, because a game cannot supply them.
func writeSheet(path string, sheet *gate.PAR, out io.Writer, p *Progress) error {
	old, err := sheetToUpdate(path, sheet.ID)
	if err != nil {
		return err
	}
	if old != nil {
		sheet.Design, sheet.Rules = old.Design, old.Rules
		p.say("the sheet keeps its design and rules: check that they still describe the game")
	}
	text, err := json.MarshalIndent(sheet, "", " ")
	if text = append(text, '\n'); err == nil && path == "" {
		_, err = out.Write(text)
	} else if err == nil {
		err = os.WriteFile(path, text, 0o644) //nolint:gosec // the directory's permissions control access
	}
	if err != nil {
		return fmt.Errorf("write the PAR sheet: %w", err)
	}
	return nil
}

// readSheet returns a PAR sheet's bytes as they were saved, because reports and releases have their
// digest. It fails if they are not readable text.
func readSheet(path string) ([]byte, error) {
	saved, err := bounded.ReadFile(path, bounded.TextBytes)
	if err != nil {
		return nil, err
	}
	if _, err := textfile.Read(bytes.NewReader(saved)); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return saved, nil
}

// sheetToUpdate returns the sheet at path if it has a design or rules. It fails if overwriting the
// file could lose them.
func sheetToUpdate(path, game string) (*gate.PAR, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, nil //nolint:nilerr // there is no file, or it is a pipe or a terminal, whose reading would block
	}
	text, err := textfile.ReadFile(path)
	if err != nil || len(bytes.TrimSpace(text)) == 0 {
		return nil, err
	}
	switch old, err := gate.ParsePAR(text); {
	case err != nil:
		return nil, fmt.Errorf("%s was not changed, because it is not a valid PAR sheet: %w; correct it, or choose another file", path, err)
	case old.Design == nil && old.Rules == nil:
		return nil, nil
	case old.ID != game:
		return nil, fmt.Errorf("%s was not changed, because it has the design or rules of game %s: change its id to %s, or choose another file", path, old.ID, game)
	default:
		return old, nil
	}
}
