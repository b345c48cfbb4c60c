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
	Kind string `arg:"" help:"Which key: ${enum}." enum:"authority,seeds,tokens,directory"`
}

// rotateReport is --json of cluster rotate.
type rotateReport struct {
	Schema int    `json:"schema"`
	Kind   string `json:"kind"`
	KeyID  string `json:"key_id"` // of the key that is active now
}

// Help is shown by --help.
func (*clusterRotate) Help() string {
	return `Replaces a key while players play. Each step waits for every voter and every live node,
and names those that it waits for.

  authority  Nodes trust the new one, take its certificates, then drop the old one.
             Clients that know only the old one go on for three rotations.
  seeds      New sessions use the new key; the former ones still open what they sealed.
  tokens     New tokens use the new key; edgereel cluster revoke ends the former one.
  directory  New players' identities use the new key.

Exit codes: 0 done, 1 refused or out of time (repeat it), 2 usage.

Examples:
  edgereel cluster rotate seeds --reason "Bob has left"
  edgereel cluster rotate authority && edgereel cluster login`
}

// Run repeats steps until the key is replaced.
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

// partly marks a change in steps that ran out of time: some of the steps may be made.
func partly(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		return err
	}
	return &client.Error{Effect: client.Unknown, Code: "trust_undecided", Err: err, Hint: "`edgereel cluster trust` shows how far it is."}
}
