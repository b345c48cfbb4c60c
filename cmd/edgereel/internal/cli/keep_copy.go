package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

// clusterKeepCopy is `edgereel cluster keep-copy`.
type clusterKeepCopy struct {
	Config   string `help:"The configuration of the stopped node, on this machine." required:"" placeholder:"FILE" type:"path"`
	Shard    uint32 `help:"The shard whose replicas differ." required:"" placeholder:"N"`
	Outvoted bool   `help:"Also where a majority held something else: for cluster recover, when every other copy is lost."`
	JSON     bool   `help:"Print JSON, see docs/cli-json.md."`
}

// keepCopyReport is --json of cluster keep-copy.
type keepCopyReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	Shard  uint32 `json:"shard"`
	// Epoch and ShardSeq are where the difference was found.
	Epoch    uint32 `json:"epoch"`
	ShardSeq uint64 `json:"shard_seq"`
}

// Help is shown by --help.
func (*clusterKeepCopy) Help() string {
	return `Where the replicas of a shard differ and no majority agrees, each of them stays
stopped, also after a restart. This names the right one: stop its node, run this
there, and start the node. Voters that were away then get what it holds, and a copy
that differs from it is replaced. Run it on one node only.

The kept copy needs a majority: itself and voters that have not stopped. Where all
have stopped, or the others are lost, use cluster recover on the right node instead.

cluster status says which replica led when the difference was found. Unless it had
only just been elected, players were told what that one holds.
Afterwards prove the ledger: edgereel ledger verify.

Exit codes: 0 done, 1 refused, 2 usage.

Example:
  edgereel cluster keep-copy --config node.yaml --shard 2`
}

// Run lifts the stop of the copy.
func (k *clusterKeepCopy) Run(ctx context.Context, std *streams) error {
	cfg, err := config.Read(k.Config)
	if err != nil {
		return err
	}
	d, err := node.KeepCopy(cfg, k.Shard, k.Outvoted)
	if err != nil {
		return fmt.Errorf("keep the copy: %w", err)
	}
	noteChange(ctx)
	if k.JSON {
		return printJSON(std.out, keepCopyReport{Schema: 1, Node: cfg.Node, Shard: k.Shard, Epoch: d.Epoch, ShardSeq: d.Seq})
	}
	_, err = fmt.Fprintf(std.out, "%s keeps its copy of shard %d, which differed at sequence %d of epoch %d. Start the node.\n", cfg.Node, k.Shard, d.Seq, d.Epoch)
	return err
}
