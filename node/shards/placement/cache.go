package placement

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/config"
)

// CacheFile is the file in the data directory with the newest recorded placement that the
// node has seen. It lets the node start while the registry has no quorum.
const CacheFile = "shards.json"

// ErrCorrupt means that CacheFile fails its checksum.
var ErrCorrupt = errors.New(CacheFile + " is corrupt")

type cache struct {
	Record json.RawMessage `json:"record"`
	CRC32  uint32          `json:"crc32"`
}

// Load returns the placement that applies to the node's data directory. With an error, it
// returns the placement in node.yaml.
func Load(cfg *config.Config) (*Placement, error) {
	recorded, err := ReadCache(cfg.Data)
	return Resolve(cfg, recorded), err
}

// ReadCache returns the placement that is cached in a data directory, or nil if there is none.
func ReadCache(dir string) (*Placement, error) {
	b, err := os.ReadFile(filepath.Clean(filepath.Join(dir, CacheFile)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the cached placement: %w", err)
	}
	var c cache
	if json.Unmarshal(b, &c) != nil || len(c.Record) == 0 || crc32.ChecksumIEEE(c.Record) != c.CRC32 {
		return nil, ErrCorrupt
	}
	return Decode(c.Record)
}

// WriteCache durably stores a recorded placement in a data directory.
func WriteCache(dir string, p *Placement) error {
	b, err := json.Marshal(p)
	if err == nil {
		b, err = json.Marshal(cache{Record: b, CRC32: crc32.ChecksumIEEE(b)})
	}
	if err == nil {
		err = durable.WriteFile(filepath.Join(dir, CacheFile), b, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cache the placement: %w", err)
	}
	return nil
}
