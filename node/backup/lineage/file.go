package lineage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
)

// File holds the records that a voter knows, in its data directory.
const File = "lineage.json"

// Encode returns the tree as voters store and exchange it: a JSON object of records by ID.
func (t Tree) Encode() []byte {
	text, _ := json.Marshal(t.byID) // these types always encode
	return text
}

// Decode reverses Encode. The IDs serve as checksums, because a voter signs what it decodes.
func Decode(text []byte) (Tree, error) {
	var byID map[string]Record
	if err := json.Unmarshal(text, &byID); err != nil {
		return Tree{}, fmt.Errorf("decode the lineage: %w", err)
	}
	var records []Record
	for id, r := range byID {
		if r.id() != id {
			return Tree{}, fmt.Errorf("decode the lineage: record %q does not match its digest", id)
		}
		records = append(records, r)
	}
	return Tree{}.With(records...), nil
}

// Save replaces the File of a data directory.
func (t Tree) Save(dataDir string) error {
	return durable.WriteFile(filepath.Join(dataDir, File), t.Encode(), 0o600)
}

// Load reads the File of a data directory. The tree is empty if there is none.
func Load(dataDir string) (Tree, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, File))
	if errors.Is(err, fs.ErrNotExist) {
		return Tree{}, nil
	}
	if err != nil {
		return Tree{}, err
	}
	return Decode(text)
}
