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

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
)

// PlacementFile stores the [Placement] (shard IDs and directory key fingerprint) that
// the data directory was first used with. It is separate from node.db so that it
// survives corruption of that database, and so that an administrator can delete it if
// its contents are wrong.
const PlacementFile = "placement.json"

const placementVersion = 1

// Placement holds the settings that determine which shard has a player's wallet. If
// they changed, the node would miss existing wallets and create empty ones (PROTOCOL
// 1).
type Placement struct {
	Version int `json:"v"`
	// Shards lists all shard IDs in ascending order. They determine the slot map.
	Shards []uint32 `json:"shards"`
	// SlotsPerShard is 0 if wallets use all slots.
	SlotsPerShard int `json:"slots_per_shard,omitempty"`
	// Directory is a fingerprint of the player directory's lookup key, or empty if the
	// node has no such key.
	Directory string `json:"directory"`
	CRC       uint32 `json:"crc"`
}

// PlacementOf returns the placement for a configuration. directory may be nil.
func PlacementOf(cfg *config.Config, directory *seeds.Directory) Placement {
	p := Placement{Version: placementVersion, SlotsPerShard: cfg.SlotsPerShard}
	for _, s := range cfg.Shards {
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
	text := fmt.Appendf(nil, "%d %d %s", p.Version, p.Shards, p.Directory)
	if p.SlotsPerShard != 0 {
		text = fmt.Appendf(text, " %d", p.SlotsPerShard)
	}
	return crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli))
}

// CheckPlacement returns an error if the configured placement conflicts with the
// stored one. Otherwise it reports whether the stored placement is missing or
// incomplete.
func CheckPlacement(data string, configured Placement, log *slog.Logger) (lacks bool, err error) {
	path := filepath.Join(data, PlacementFile)
	stored, err := readPlacement(path, log)
	if err != nil {
		return false, err
	}
	hint := "If the first start used the wrong configuration, remove " + path
	switch {
	case stored == nil:
	case !slices.Equal(stored.Shards, configured.Shards):
		return false, &config.Problem{Key: "shards", Text: fmt.Sprintf(
			"the ids are %d, but the data directory was created with %d: restore that list, because wallets cannot move between shards. %s", configured.Shards, stored.Shards, hint)}
	case stored.SlotsPerShard != configured.SlotsPerShard:
		return false, &config.Problem{Key: "slots_per_shard", Text: fmt.Sprintf(
			"is %d, but the data directory was created with %d: restore that number. %s", configured.SlotsPerShard, stored.SlotsPerShard, hint)}
	case stored.Directory == configured.Directory || configured.Directory == "":
		return false, nil
	case stored.Directory != "":
		return false, &config.Problem{
			Key: "keys.directory", Text: "the data directory was created with another key: restore that key file, because players' wallets cannot be found without it. " + hint,
		}
	}
	return true, nil
}

// EnsurePlacement calls CheckPlacement, and stores the configured placement if the
// stored one is missing or incomplete.
func EnsurePlacement(data string, configured Placement, log *slog.Logger) error {
	if lacks, err := CheckPlacement(data, configured, log); err != nil || !lacks {
		return err
	}
	path := filepath.Join(data, PlacementFile)
	configured.CRC = configured.checksum()
	b, err := json.Marshal(configured)
	if err == nil {
		err = durable.WriteFile(path, append(b, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// CheckSamePlacement returns an error if two data directories have different shard IDs
// or player directory keys. This detects directories from different clusters that
// happen to share a cluster ID.
func CheckSamePlacement(data, other string) error {
	log := slog.New(slog.DiscardHandler)
	a, errA := readPlacement(filepath.Join(data, PlacementFile), log)
	b, errB := readPlacement(filepath.Join(other, PlacementFile), log)
	if a == nil || b == nil {
		return errors.Join(errA, errB)
	}
	if !slices.Equal(a.Shards, b.Shards) || a.Directory != b.Directory && a.Directory != "" && b.Directory != "" {
		return errors.New("it belongs to another cluster: its shards or its player directory key differ")
	}
	return nil
}

// FoundingShards returns the shard IDs that a node's data directory was created with, or the
// configured ones if it has no record of them.
func FoundingShards(cfg *config.Config) ([]uint32, error) {
	stored, err := readPlacement(filepath.Join(cfg.Data, PlacementFile), slog.New(slog.DiscardHandler))
	if stored == nil {
		return PlacementOf(cfg, nil).Shards, err
	}
	return stored.Shards, nil
}

// readPlacement returns nil if the file is missing or corrupt.
func readPlacement(path string, log *slog.Logger) (*Placement, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // a missing file is not an error
	}
	if err != nil {
		return nil, fmt.Errorf("read the data directory's placement: %w", err)
	}
	var p Placement
	if json.Unmarshal(b, &p) != nil || p.CRC != p.checksum() {
		log.Warn("rewriting a corrupt file from the configuration", "file", path)
		return nil, nil //nolint:nilnil,nilerr // a corrupt file is treated as missing
	}
	if p.Version != placementVersion {
		return nil, fmt.Errorf("read %s: version %d needs a newer build", path, p.Version)
	}
	return &p, nil
}
