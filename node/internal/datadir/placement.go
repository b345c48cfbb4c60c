package datadir

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
)

// PlacementFile has the placement that the data folder first started with. It is a file of
// its own so that it outlives a damaged node.db, and so that a person can remove a wrong one.
const PlacementFile = "placement.json"

const placementVersion = 1

// Placement is what decides where a player's wallet is found. With another one a node would
// miss the wallets, and open their players empty ones (PROTOCOL 1).
type Placement struct {
	Version int `json:"v"`
	// Shards are the ids of all shards, rising. The slot map follows from them.
	Shards []uint32 `json:"shards"`
	// Directory is a fingerprint of the directory's lookup key, empty without one.
	Directory string `json:"directory"`
	CRC       uint32 `json:"crc"`
}

// PlacementOf returns the placement for a configuration. directory may be nil.
func PlacementOf(shards []config.Shard, directory *seeds.Directory) Placement {
	p := Placement{Version: placementVersion}
	for _, s := range shards {
		p.Shards = append(p.Shards, s.ID)
	}
	slices.Sort(p.Shards)
	if directory != nil {
		nobody := directory.Lookup("", "", "")
		p.Directory = hex.EncodeToString(nobody[:8])
	}
	return p
}

func (p Placement) checksum() uint32 {
	return crc32.Checksum(fmt.Appendf(nil, "%d %d %s", p.Version, p.Shards, p.Directory), crc32.MakeTable(crc32.Castagnoli))
}

// CheckPlacement refuses another placement than the one that the data folder has. It says
// whether the folder lacks this one, or a part of it.
func CheckPlacement(data string, configured Placement, log *slog.Logger) (lacks bool, err error) {
	path := filepath.Join(data, PlacementFile)
	stored, err := readPlacement(path, log)
	if err != nil {
		return false, err
	}
	hint := "If the first start was the wrong one, remove " + path
	switch {
	case stored == nil:
	case !slices.Equal(stored.Shards, configured.Shards):
		return false, &config.Problem{Key: "shards", Text: fmt.Sprintf(
			"the ids are %d, but the data folder began with %d: put that list back, because wallets cannot move between shards. %s", configured.Shards, stored.Shards, hint)}
	case stored.Directory == configured.Directory || configured.Directory == "":
		return false, nil
	case stored.Directory != "":
		return false, &config.Problem{
			Key: "keys.directory", Text: "the data folder began with another key: put that file back, because no other one finds the players' wallets. " + hint,
		}
	}
	return true, nil
}

// EnsurePlacement is checkPlacement, and a folder without a placement takes this one.
func EnsurePlacement(data string, configured Placement, log *slog.Logger) error {
	if lacks, err := CheckPlacement(data, configured, log); err != nil || !lacks {
		return err
	}
	path := filepath.Join(data, PlacementFile)
	configured.CRC = configured.checksum()
	b, err := json.Marshal(configured)
	if err == nil {
		err = storage.WriteFileAtomic(path, append(b, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// readPlacement gives nil where the file is missing or damaged.
func readPlacement(path string, log *slog.Logger) (*Placement, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // there is none
	}
	if err != nil {
		return nil, fmt.Errorf("read which shards the data folder began with: %w", err)
	}
	var p Placement
	if json.Unmarshal(b, &p) != nil || p.CRC != p.checksum() {
		log.Warn("a damaged file is written anew from the configuration", "file", path)
		return nil, nil //nolint:nilnil,nilerr // a damaged one counts as none
	}
	if p.Version != placementVersion {
		return nil, fmt.Errorf("read %s: version %d needs a newer build", path, p.Version)
	}
	return &p, nil
}
