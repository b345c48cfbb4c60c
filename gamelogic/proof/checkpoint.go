package proof

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
)

// checkpoint is the file of finished blocks, version 1.
type checkpoint struct {
	Version     int            `json:"checkpoint"`
	Module      string         `json:"module_digest"`
	Mode        string         `json:"mode"`
	StakeMinor  int64          `json:"stake_minor"`
	Seed        uint64         `json:"seed"`
	Rounds      uint64         `json:"rounds"`
	BlockRounds uint64         `json:"block_rounds"`
	Strata      bool           `json:"strata,omitempty"`
	Blocks      map[int]*block `json:"blocks"`          // keyed by block number
	Parts       *partTally     `json:"parts,omitempty"` // of the full blocks
}

func (r *run) missing() []int {
	var list []int
	for i, b := range r.blocks {
		if b == nil {
			list = append(list, i)
		}
	}
	return list
}

func (r *run) header() checkpoint {
	digest := r.g.Digest()
	return checkpoint{
		Version: 1, Module: hex.EncodeToString(digest[:]), Mode: r.cfg.Mode, StakeMinor: r.cfg.StakeMinor,
		Seed: r.cfg.Seed, Rounds: r.cfg.Rounds, BlockRounds: BlockRounds, Strata: r.cfg.Strata,
	}
}

// resume loads finished blocks from the checkpoint, if there is one. The checkpoint
// may be for a different number of rounds; a block is reused if it has the same size
// in both runs.
func (r *run) resume() error {
	if r.cfg.Checkpoint == "" {
		return nil
	}
	const maxCheckpointBytes = 1 << 30
	raw, err := bounded.ReadFile(r.cfg.Checkpoint, maxCheckpointBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the checkpoint: %w", err)
	}
	var c checkpoint
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&c); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrCheckpoint, r.cfg.Checkpoint, err)
	}
	want := r.header()
	if c.Version != want.Version || c.Module != want.Module || c.Mode != want.Mode || c.StakeMinor != want.StakeMinor ||
		c.Seed != want.Seed || c.BlockRounds != want.BlockRounds || c.Strata != want.Strata {
		return fmt.Errorf("%w: %s belongs to another simulation (module %.12s, mode %s, stake %d, seed %d)",
			ErrCheckpoint, r.cfg.Checkpoint, c.Module, c.Mode, c.StakeMinor, c.Seed)
	}
	r.parts = r.parts.plus(c.Parts)
	var unused bool
	for i, b := range c.Blocks {
		if b == nil || i < 0 || b.Rounds == 0 || b.Rounds > BlockRounds || len(b.Digest) != 64 {
			return fmt.Errorf("%w: %s: block %d is corrupt", ErrCheckpoint, r.cfg.Checkpoint, i)
		}
		if _, err := hex.DecodeString(b.Digest); err != nil {
			return fmt.Errorf("%w: %s: block %d: %w", ErrCheckpoint, r.cfg.Checkpoint, i, err)
		}
		if i < len(r.blocks) && b.Rounds == r.size(i) {
			r.blocks[i] = b
			r.done += b.Rounds
		} else if b.Rounds == BlockRounds {
			unused = true
		}
	}
	if unused { // the tally of a longer run cannot be divided
		r.parts = nil
	}
	return nil
}

// save writes the checkpoint atomically, by renaming a temporary file.
func (r *run) save() error {
	if r.cfg.Checkpoint == "" {
		return nil
	}
	c := r.header()
	c.Blocks, c.Parts = make(map[int]*block), r.parts
	for i, b := range r.blocks {
		if b != nil && b.hidden == nil {
			c.Blocks[i] = b
		}
	}
	raw, err := json.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode the checkpoint: %w", err)
	}
	if err := durable.WriteFile(r.cfg.Checkpoint, append(raw, '\n'), 0o600); err != nil {
		return fmt.Errorf("write the checkpoint: %w", err)
	}
	return nil
}
