package dev

import (
	"context"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// withoutAccessPolicy suspends the restrictions that the user has put on the demo operator
// in an earlier run, because dev does not have the user's signing key.
func (c *cluster) withoutAccessPolicy(ctx context.Context, do func() error) error {
	admin := c.client.Operator(c.file.OperatorToken)
	current, err := admin.GetAccess(ctx, &edgereelv1.GetAccessRequest{})
	if err != nil {
		return fmt.Errorf("read the demo operator's access policy: %w", err)
	}
	policy := current.GetPolicy()
	suspended, err := admin.UpdateAccess(ctx, &edgereelv1.UpdateAccessRequest{
		Revision: policy.GetRevision(), RequireSignatures: new(false), Networks: []string{"any"}, Person: "dev", Reason: "open the demo wallets",
	})
	if err != nil {
		return fmt.Errorf("suspend the demo operator's access policy: %w", err)
	}
	failed := do()
	_, err = admin.UpdateAccess(context.WithoutCancel(ctx), &edgereelv1.UpdateAccessRequest{
		Revision: suspended.GetPolicy().GetRevision(), RequireSignatures: new(policy.GetRequireSignatures()), Networks: policy.GetNetworks(),
		Person: "dev", Reason: "restore the policy",
	})
	return errors.Join(failed, err)
}
