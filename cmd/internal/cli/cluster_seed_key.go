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
	In    time.Duration `help:"Delay until new sessions use the key. Every node must have it by then." default:"24h" placeholder:"DURATION"`
	Copy  bool          `help:"Copy the keys of the first file to the other files, without generating a key."`
	JSON  bool          `help:"Print JSON, see docs/cli-json.md."`
}

// seedKeyReport is the --json output of cluster seed-key.
type seedKeyReport struct {
	Schema     int      `json:"schema"`
	Files      []string `json:"files"` // the files that now contain the key
	KeyID      string   `json:"key_id"`
	UsedFromMS int64    `json:"used_from_ms"` // when new sessions start to use the key; 0 with --copy
}

func (*clusterSeedKey) Help() string {
	return `Anyone who has the seed key and a copy of the ledger can predict the outcomes of
open sessions. Adding a new key limits the damage from a stolen one. The existing
keys stay in the file for the sessions that use them. This command edits files; to
replace the key without restarts, use edgereel cluster rotate seeds.

All nodes need the same key. Generate it once, copy the file to every voter, and
restart the voters one at a time before the key takes effect. A node without the key
cannot lead the sessions that use it. A wrapped file can be read only in the
directory that it was created for, so give each node its own file and use --copy
instead of cp.

Exit codes: 0 done, 1 rejected, 2 usage.

Examples:
  edgereel cluster seed-key prod/keys/seeds.json prod/nodes/*/seeds.json
  edgereel cluster seed-key seeds.json --in 72h --json | jq .used_from_ms`
}

// Run generates a seed key and adds it to every given key file. With --copy, it copies
// the existing keys instead.
func (c *clusterSeedKey) Run(ctx context.Context, std *streams) error {
	if c.In < 0 {
		return usage("--in %s is in the past; use a positive duration such as 24h", c.In)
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
			return fmt.Errorf("%s has a key that %s lacks, and would lose it: list the file that has all keys first", file, c.Files[0])
		}
		if !c.Copy && !slices.Equal(copied.KeyIDs(), ring.KeyIDs()) {
			return fmt.Errorf("%s and %s contain different keys: first run with --copy, listing the file with more keys first", file, c.Files[0])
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
			return fmt.Errorf("%d of %d files have the new key; add it to the others with --copy: %w", i, len(c.Files), err)
		}
		noteChange(ctx)
	}
	ids := ring.KeyIDs()
	report := seedKeyReport{1, c.Files, ids[len(ids)-1], from.UnixMilli()}
	if c.JSON {
		return printJSON(std.out, report)
	}
	_, err = fmt.Fprintf(std.out, "New sessions use key %s from %s. Before then, copy seeds.json to every voter and restart the voters one at a time.\n", report.KeyID, timeOf(report.UsedFromMS))
	return err
}

// copy writes the keys of the first file to the other files. It does not change how
// each file is encrypted.
func (c *clusterSeedKey) copy(ctx context.Context, ring *seeds.Ring, std *streams) error {
	for _, file := range c.Files[1:] {
		if err := ring.Save(file); err != nil {
			return fmt.Errorf("%w: fix that, and run the command again", err)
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
