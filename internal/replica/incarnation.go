package replica

import (
	"encoding/hex"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
)

// directoryKey is the mark that names the incarnation of the data folder.
const directoryKey = "folder"

// ReadIncarnation finds out which run of which data folder this node is. A folder gets
// its name at its first start; one of an older build gets it now, which is in
// time because nobody remembers anything of it yet.
func ReadIncarnation(store *storage.Store, random io.Reader) (consensus.Life, error) {
	draw := make([]byte, 16)
	if _, err := io.ReadFull(random, draw); err != nil {
		return consensus.Life{}, fmt.Errorf("draw the name of this run: %w", err)
	}
	folder, named := store.Mark(directoryKey)
	if !named {
		folder = []byte(hex.EncodeToString(draw[8:]))
		if err := store.SetMark(directoryKey, folder); err != nil {
			return consensus.Life{}, fmt.Errorf("name the data folder: %w", err)
		}
	}
	return consensus.Life{Folder: string(folder), Boot: store.Boot(), Run: hex.EncodeToString(draw[:8])}, nil
}
