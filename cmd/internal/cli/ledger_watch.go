package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/internal/wait"
)

type ledgerWatch struct {
	reachFlags
	Dir string `arg:"" help:"The directory for checkpoints and pinned keys. It is created if necessary." placeholder:"DIR" type:"path"`
}

func (*ledgerWatch) Help() string {
	return `Fetches a signed checkpoint of every shard from each of its voters, and demands proof
that it extends the checkpoints in DIR. It then stores the new ones and exits, so run
it from a timer, on a host that the cluster's administrators cannot write to. DIR/keys
lists the voters' public keys, for round verify --keys.

A restore starts a new origin. The shard is reported as restored if the new ledger
has all records of the stored checkpoint, and as undone if it does not. An undone
checkpoint is kept, and is reported until you move it out of DIR. So is one that ends
in pruned history, for which the shard is reported as unproved.

Exit codes: 0 the history is intact, 10 it was rewritten, 11 a shard could not be
checked or a restore undid a checkpoint, 1 the cluster is unreachable or DIR is unusable.

Examples:
  edgereel ledger watch checkpoints
  edgereel ledger watch checkpoints --json | jq '.shards[] | select(.status != "consistent")'`
}

// Run checks every shard once.
func (l *ledgerWatch) Run(ctx context.Context, std *streams) error {
	c, err := l.connect(ctx, admin.Options{Scope: admin.AllVoters, StatusTimeout: verifyStatusTime})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Responded(); err != nil {
		return err
	}
	view := c.View()
	report, err := watch.Run(ctx, watch.Config{
		Dir: l.Dir, CodeOf: client.CodeOf, Shards: slices.Collect(maps.Keys(view.Heads())),
		Voters: func(shard uint32) []string {
			for _, s := range view.Shards() {
				if s.GetShard() == shard {
					return s.GetVoters()
				}
			}
			return nil
		},
		Ask: func(ctx context.Context, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
			return askCheckpoint(ctx, c, node, req)
		},
	})
	if err != nil {
		return err
	}
	if l.JSON {
		err = printJSON(std.out, report)
	} else {
		err = printWatched(std.out, report)
	}
	switch {
	case err != nil || report.OK:
		return err
	case report.Rewritten():
		return errVerdict
	}
	return errUnproved
}

// checkpointAttempts bounds the calls to a voter that is busy or still catching up.
const checkpointAttempts = 3

func askCheckpoint(ctx context.Context, c *admin.Client, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
	if !slices.ContainsFunc(c.View(), func(s *edgereelv1.StatusResponse) bool { return s.GetNode() == node }) {
		return nil, errors.New("it does not respond")
	}
	caller, err := c.Node(node, c.Token)
	if err != nil {
		return nil, err
	}
	for attempt := 1; ; attempt++ {
		res, err := caller.GetCheckpoint(ctx, req)
		failed, _ := errors.AsType[*client.Error](err)
		if failed == nil || failed.RetryAfter == 0 && failed.Code != "unavailable" || attempt == checkpointAttempts ||
			!wait.For(ctx, min(cmp.Or(failed.RetryAfter, 200*time.Millisecond), verifyStatusTime)) {
			return res, err
		}
	}
}

func printWatched(out io.Writer, r *watch.Report) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SHARD\tSTATUS\tORIGIN\tRECORDS\tSIGNERS")
	for _, s := range r.Shards {
		fmt.Fprintf(table, "%d\t%s\t%s\t%d\t%d\n", s.Shard, s.Status, printable(cmp.Or(s.Origin, "-")), s.Size, len(s.Signers))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for _, s := range r.Shards {
		for _, note := range s.Notes {
			fmt.Fprintf(out, "Shard %d: %s\n", s.Shard, printable(note))
		}
	}
	for _, key := range r.NewKeys {
		fmt.Fprintf(out, "Pinned the key %s\n", printable(key))
	}
	verdict := "Not all of the history is proved to be intact."
	switch {
	case r.OK:
		verdict = "No stored checkpoint is contradicted, and the new ones are saved."
	case r.Rewritten():
		verdict = "The history was REWRITTEN."
	}
	_, err := fmt.Fprintln(out, verdict)
	return err
}
