package replica

import (
	"encoding/hex"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// directoryKey is the metadata key of the data directory's random ID.
const directoryKey = "folder"

// ReadIncarnation returns the IDs of the data directory and of this process. If the
// directory has no ID yet, it generates and stores one. This is also safe for a
// directory from a release without IDs, because no peer has recorded an earlier ID or
// progress for that directory to compare against.
func ReadIncarnation(store *storage.Store, random io.Reader) (consensus.Life, error) {
	draw := make([]byte, 16)
	if _, err := io.ReadFull(random, draw); err != nil {
		return consensus.Life{}, fmt.Errorf("generate an ID for this process: %w", err)
	}
	dirID, named := store.Mark(directoryKey)
	if !named {
		dirID = []byte(hex.EncodeToString(draw[8:]))
		if err := store.SetMark(directoryKey, dirID); err != nil {
			return consensus.Life{}, fmt.Errorf("store the data directory's ID: %w", err)
		}
	}
	return consensus.Life{Folder: string(dirID), Boot: store.Boot(), Run: hex.EncodeToString(draw[:8])}, nil
}
