package cli

import (
	"context"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// ledgerWriteOff is `edgereel ledger write-off`.
type ledgerWriteOff struct {
	trustFlags
	Shard uint32 `help:"Shard that has lost segments." required:"" placeholder:"SHARD"`
	From  uint64 `help:"First lost sequence number." required:"" placeholder:"SEQ"`
	To    uint64 `help:"Last lost sequence number." required:"" placeholder:"SEQ"`
}

// writeOffReport is the --json output of ledger write-off.
type writeOffReport struct {
	Schema  int    `json:"schema"`
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
}

func (*ledgerWriteOff) Help() string {
	return `Declares that old journal segments are permanently lost, so that nodes stop fetching
them and their alerts clear. edgereel doctor lists the lost ranges. Balances do not
change, nothing is deleted, and a copy that turns up later can still be put back.

Every voter of the shard first searches its disk and archive. The command is rejected
if one of them has a copy or cannot be asked. Backups are not searched. --reason is
required, and goes into the audit log.

Exit codes: 0 written off, 1 rejected or timed out (run it again), 2 usage.

Example:
  edgereel ledger write-off --shard 2 --from 1 --to 4096 --reason "disk failed"`
}

// Run sends the write-off.
func (c *ledgerWriteOff) Run(ctx context.Context, std *streams) error {
	if strings.TrimSpace(c.Reason) == "" {
		return usage("--reason is required: say how the segments were lost")
	}
	if c.From == 0 || c.To < c.From {
		return usage("--from must be at least 1 and at most --to")
	}
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		req := &edgereelv1.WriteOffRequest{
			Shard: c.Shard, Sequences: &edgereelv1.SequenceRange{FromSeq: c.From, ToSeq: c.To}, Person: c.Person, Reason: c.Reason,
		}
		if _, err := admin.Ask(ctx, h, (*client.NodeCaller).WriteOff, req); err != nil {
			return err
		}
		if c.JSON {
			return printJSON(std.out, writeOffReport{1, c.Shard, c.From, c.To})
		}
		_, err := fmt.Fprintf(std.out, "sequences %d to %d of shard %d are written off\n", c.From, c.To, c.Shard)
		return err
	})
}
