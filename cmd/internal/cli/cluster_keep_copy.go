package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/repair"
)

// clusterKeepCopy is `edgereel cluster keep-copy`.
type clusterKeepCopy struct {
	Config   string `help:"The configuration of the stopped node, on this machine." required:"" placeholder:"FILE" type:"path"`
	Shard    uint32 `help:"Shard whose replicas have diverged." required:"" placeholder:"N"`
	Outvoted bool   `help:"Keep the replica even if a majority disagreed with it. Use this before cluster recover if all other replicas are lost."`
	JSON     bool   `help:"Print JSON, see docs/cli-json.md."`
}

// keepCopyReport is the --json output of cluster keep-copy.
type keepCopyReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	Shard  uint32 `json:"shard"`
	// Epoch and ShardSeq are the position at which the divergence was detected.
	Epoch    uint32 `json:"epoch"`
	ShardSeq uint64 `json:"shard_seq"`
}

func (*clusterKeepCopy) Help() string {
	return `If the replicas of a shard diverge and no majority agrees, each of them stops and
stays stopped across restarts. This command declares one replica correct. Stop its
node, run the command on its host, and start the node. Voters that were offline then
replicate from it, and any replica that differs from it is replaced. Run it on one
node only.

The kept replica must be able to form a quorum with voters that have not stopped. If
all replicas have stopped, or the others are lost, run cluster recover on the
correct node instead.

cluster status shows which replica was the leader when the divergence was detected.
Unless it had only just been elected, its state is the one that players saw.

Afterwards, run edgereel ledger verify.

Exit codes: 0 done, 1 rejected, 2 usage.

Example:
  edgereel cluster keep-copy --config node.yaml --shard 2`
}

// Run allows the stopped replica to start again.
func (k *clusterKeepCopy) Run(ctx context.Context, std *streams) error {
	cfg, err := config.Read(k.Config)
	if err != nil {
		return err
	}
	d, err := repair.KeepCopy(cfg, k.Shard, k.Outvoted)
	if err != nil {
		return fmt.Errorf("keep the replica: %w", err)
	}
	noteChange(ctx)
	if k.JSON {
		return printJSON(std.out, keepCopyReport{Schema: 1, Node: cfg.Node, Shard: k.Shard, Epoch: d.Epoch, ShardSeq: d.Seq})
	}
	_, err = fmt.Fprintf(std.out, "%s keeps its replica of shard %d, which diverged at sequence %d of epoch %d. Start the node.\n", cfg.Node, k.Shard, d.Seq, d.Epoch)
	return err
}
