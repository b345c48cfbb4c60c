package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// clusterRotate is `edgereel cluster rotate`.
type clusterRotate struct {
	trustFlags
	Kind      string        `arg:"" help:"Key to rotate: ${enum}." enum:"authority,seeds,tokens,directory"`
	FormerFor time.Duration `help:"For tokens: how long former keys stay valid, at least 1h. The default is 90 days, or until the last token that the cluster has issued with a key expires." placeholder:"DURATION"`

	ReadmitStopped bool `help:"For authority: let the edges that are stopped now return with their old keys. Do not use it if a key may have leaked."`
}

// rotateReport is the --json output of cluster rotate.
type rotateReport struct {
	Schema int    `json:"schema"`
	Kind   string `json:"kind"`
	KeyID  string `json:"key_id"` // the id of the key that is now active
	// FormerKeys lists the token keys that are still accepted.
	FormerKeys []formerKeyReport `json:"former_keys,omitempty"`
	// StoppedNodes lists the nodes that were not running. After a rotation of the CA without --readmit-stopped, they must join again.
	StoppedNodes []string `json:"stopped_nodes,omitempty"`
}

type formerKeyReport struct {
	KeyID       string `json:"key_id"`
	ExpiresAtMS int64  `json:"expires_at_ms"` // 0 if the key does not expire
}

// Validate rejects flags that do not fit the kind of key.
func (c *clusterRotate) Validate() error {
	if c.FormerFor != 0 && (c.Kind != "tokens" || c.FormerFor < time.Hour || c.FormerFor > 100*365*24*time.Hour) {
		return errors.New("--former-for applies only to tokens, and must be between 1h and 100 years")
	}
	if c.ReadmitStopped && c.Kind != "authority" {
		return errors.New("--readmit-stopped applies only to authority")
	}
	return nil
}

func (*clusterRotate) Help() string {
	return `Replaces a key without interrupting play. Each step waits for every voter and every
live node, and prints which nodes it is waiting for. The result names the stopped
edges, which must join again after a rotation of the CA without --readmit-stopped.

  authority  The CA. Nodes trust the new CA, get new private keys and
             certificates, and then drop the old CA. Clients that trust
             only the old CA keep working for three rotations. Rotate it
             first, without --readmit-stopped, when somebody with access
             has left.
  seeds      New sessions use the new key. Former keys still decrypt the
             seeds that they encrypted.
  tokens     New tokens use the new key. The former key stays valid until
             it expires, or until edgereel cluster revoke token-key.
  directory  New players' identities use the new key.

Exit codes: 0 done, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster rotate seeds --reason "Bob has left"
  edgereel cluster rotate authority && edgereel cluster login`
}

// Run advances the key rotation step by step until the key is replaced.
func (c *clusterRotate) Run(ctx context.Context, std *streams) error {
	return c.with(ctx, std, func(ctx context.Context, h *admin.Client) error {
		req := &edgereelv1.RotateRequest{Kind: c.Kind, Person: c.Person, Reason: c.Reason, FormerTtlSeconds: uint32(c.FormerFor / time.Second), ReadmitStopped: c.ReadmitStopped}
		report := rotateReport{Schema: 1, Kind: c.Kind}
		err := h.Until(ctx, func(n *client.NodeCaller) (bool, error) {
			res, err := n.Rotate(ctx, req)
			if err != nil {
				return false, err
			}
			req.Rotation, report.KeyID, report.StoppedNodes = res.GetRotation(), res.GetKeyId(), res.GetStoppedNodes()
			for _, k := range res.GetFormerKeys() {
				report.FormerKeys = append(report.FormerKeys, formerKeyReport{k.GetKeyId(), k.GetExpiresAtMs()})
			}
			if res.GetProgress() != "" {
				h.Tell("%s", res.GetProgress())
			}
			return res.GetDone(), nil
		})
		if err != nil {
			return partly(err)
		}
		for _, k := range report.FormerKeys {
			until := "it is revoked"
			if k.ExpiresAtMS != 0 {
				until = timeOf(k.ExpiresAtMS)
			}
			h.Tell("former key %s can still sign valid tokens until %s: `edgereel cluster revoke token-key %[1]s` ends it now", k.KeyID, until)
		}
		if c.JSON {
			return printJSON(std.out, report)
		}
		_, err = fmt.Fprintln(std.out, report.summary(c.ReadmitStopped))
		return err
	})
}

func (r rotateReport) summary(readmitted bool) string {
	if len(r.StoppedNodes) == 0 {
		return fmt.Sprintf("All nodes use %s key %s now.", r.Kind, r.KeyID)
	}
	fate := "learn of it when they start"
	if r.Kind == "authority" && !readmitted {
		fate = "are locked out until they join again (`edgereel cluster invite --help`)"
	} else if readmitted {
		fate = "can use their old keys to get a new certificate when they start (if a key has leaked, rotate again without --readmit-stopped)"
	}
	return fmt.Sprintf("The running nodes use %s key %s now.\nThese stopped nodes %s: %s", r.Kind, r.KeyID, fate, strings.Join(r.StoppedNodes, ", "))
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
