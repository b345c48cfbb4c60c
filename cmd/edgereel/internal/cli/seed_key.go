package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/seeds"
)

// clusterSeedKey is `edgereel cluster seed-key`.
type clusterSeedKey struct {
	Files []string      `arg:"" name:"file" help:"All copies of the cluster's seeds.json." type:"path"`
	In    time.Duration `help:"When sessions begin to use the key: by then every node must have it." default:"24h" placeholder:"DURATION"`
	Copy  bool          `help:"Make no key: give the other files the keys of the first."`
	JSON  bool          `help:"Print JSON, see docs/cli-json.md."`
}

// seedKeyReport is --json of cluster seed-key.
type seedKeyReport struct {
	Schema     int      `json:"schema"`
	Files      []string `json:"files"` // those that have the key now
	KeyID      string   `json:"key_id"`
	UsedFromMS int64    `json:"used_from_ms"` // when sessions begin to use it; 0 with --copy
}

// Help is shown by --help.
func (*clusterSeedKey) Help() string {
	return `Whoever has the key and a copy of the ledger can foresee the outcomes of open sessions.
A new one bounds what a stolen one is worth. The present keys stay in the file, for the
sessions that began with them.

All nodes need the same key. Make it once, bring the file to every node that votes, and
restart them in turn before the time has come: a node without the key cannot lead the
sessions that use it. A wrapped file is read only in the folder that it was made for:
bring each node its own, and use --copy in the place of cp.

Exit codes: 0 made, 1 refused, 2 usage.

Examples:
  edgereel cluster seed-key prod/keys/seeds.json prod/nodes/*/seeds.json
  edgereel cluster seed-key seeds.json --in 72h --json | jq .used_from_ms`
}

// Run makes the key.
func (c *clusterSeedKey) Run(ctx context.Context, std *streams) error {
	if c.In < 0 {
		return usage("--in %s is in the past; write it like 24h", c.In)
	}
	var ring *seeds.Ring
	for _, file := range c.Files {
		copied, err := seeds.LoadRing(file, nil)
		if err != nil {
			return err
		}
		if ring == nil {
			ring = copied
		}
		if c.Copy && slices.ContainsFunc(copied.KeyIDs(), func(id string) bool { return !slices.Contains(ring.KeyIDs(), id) }) {
			return fmt.Errorf("%s has a key that %s lacks, and would lose it: name the file with all keys first", file, c.Files[0])
		}
		if !c.Copy && !slices.Equal(copied.KeyIDs(), ring.KeyIDs()) {
			return fmt.Errorf("%s has other keys than %s: copy the keys first, with --copy and the file with more keys in front", file, c.Files[0])
		}
	}
	if c.Copy {
		return c.copy(ctx, ring, std)
	}
	from := time.Now().Add(c.In)
	ring, err := ring.Succeed(from)
	if err != nil {
		return err
	}
	for i, file := range c.Files {
		if err := ring.Save(file); err != nil {
			return fmt.Errorf("%d of %d files have the new key, give it to the others with --copy: %w", i, len(c.Files), err)
		}
		noteChange(ctx)
	}
	ids := ring.KeyIDs()
	report := seedKeyReport{1, c.Files, ids[len(ids)-1], from.UnixMilli()}
	if c.JSON {
		return printJSON(std.out, report)
	}
	_, err = fmt.Fprintf(std.out, "Sessions use key %s from %s on. Before that bring seeds.json to every node that votes, and restart them in turn.\n", report.KeyID, timeOf(report.UsedFromMS))
	return err
}

// copy gives all files the keys of the first. Each stays wrapped as it is.
func (c *clusterSeedKey) copy(ctx context.Context, ring *seeds.Ring, std *streams) error {
	for _, file := range c.Files[1:] {
		if err := ring.Save(file); err != nil {
			return fmt.Errorf("%w: mend that, and run this again", err)
		}
		noteChange(ctx)
	}
	ids := ring.KeyIDs()
	if c.JSON {
		return printJSON(std.out, seedKeyReport{Schema: 1, Files: c.Files, KeyID: ids[len(ids)-1]})
	}
	_, err := fmt.Fprintf(std.out, "All files have the %d keys of %s.\n", len(ids), c.Files[0])
	return err
}
