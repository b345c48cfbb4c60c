package cli

import (
	"context"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// clusterRotate is `edgereel cluster rotate`.
type clusterRotate struct {
	trustFlags
	Kind string `arg:"" help:"Key to rotate: ${enum}." enum:"authority,seeds,tokens,directory"`
}

// rotateReport is the --json output of cluster rotate.
type rotateReport struct {
	Schema int    `json:"schema"`
	Kind   string `json:"kind"`
	KeyID  string `json:"key_id"` // the id of the key that is now active
}

// Help is shown by --help.
func (*clusterRotate) Help() string {
	return `Replaces a key without interrupting play. Each step waits for every voter and every
live node, and prints which nodes it is waiting for.

  authority  The CA. Nodes trust the new CA, get certificates from it,
             and then drop the old CA. Clients that trust only the old
             CA keep working for three rotations.
  seeds      New sessions use the new key. Former keys still decrypt the
             seeds that they encrypted.
  tokens     New tokens use the new key. To invalidate the former key,
             use edgereel cluster revoke.
  directory  New players' identities use the new key.

Exit codes: 0 done, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster rotate seeds --reason "Bob has left"
  edgereel cluster rotate authority && edgereel cluster login`
}

// Run advances the key rotation step by step until the key is replaced.
func (c *clusterRotate) Run(ctx context.Context, std *streams) error {
	return c.with(ctx, std, func(ctx context.Context, h *changer) error {
		req := &edgereelv1.RotateRequest{Kind: c.Kind, Person: c.Person, Reason: c.Reason}
		report := rotateReport{Schema: 1, Kind: c.Kind}
		err := h.until(ctx, func(n *client.NodeCaller) (bool, error) {
			res, err := n.Rotate(ctx, req)
			if err != nil {
				return false, err
			}
			req.Rotation, report.KeyID = res.GetRotation(), res.GetKeyId()
			if res.GetProgress() != "" {
				h.tell("%s", res.GetProgress())
			}
			return res.GetDone(), nil
		})
		if err != nil {
			return partly(err)
		}
		if c.JSON {
			return printJSON(std.out, report)
		}
		_, err = fmt.Fprintf(std.out, "All nodes use %s key %s now.\n", c.Kind, report.KeyID)
		return err
	})
}

// partly converts a timeout or cancellation into an error with the effect "unknown",
// because some steps of the command may have been applied. It returns other errors
// unchanged.
func partly(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		return err
	}
	return &client.Error{Effect: client.Unknown, Code: "trust_undecided", Err: err, Hint: "`edgereel cluster trust` shows how far the change got."}
}
