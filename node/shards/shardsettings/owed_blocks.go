package shardsettings

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/wallet"
)

// owedFile is in the data directories of a restored area until the other areas have its blocks.
const owedFile = "owed-blocks.json"

// OwedBlock is the block state that a wallet outside a restored area should have (PROTOCOL 62).
type OwedBlock struct {
	Wallet wallet.ID         `json:"wallet"`
	Blocks wallet.BlockState `json:"blocks"`
}

// OwedBlocks lists them by the wallet's shard.
type OwedBlocks map[uint32][]OwedBlock

// Save stores the list in a data directory, or deletes the stored one if it is empty.
func (o OwedBlocks) Save(dataDir string) error {
	path := filepath.Join(dataDir, owedFile)
	if len(o) == 0 {
		return os.RemoveAll(path)
	}
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, text, 0o600)
}

// LoadOwedBlocks returns an empty list if the data directory has none.
func LoadOwedBlocks(dataDir string) (o OwedBlocks, _ error) {
	text, err := os.ReadFile(filepath.Join(dataDir, owedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return OwedBlocks{}, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", owedFile, err)
	}
	return o, nil
}
