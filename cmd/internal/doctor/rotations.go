package doctor

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// readKeys returns the keys in a node's trust record.
func readKeys(ctx context.Context, c *admin.Client, node string) ([]*edgereelv1.TrustKey, error) {
	caller, err := c.Node(node, c.Token)
	if err != nil {
		return nil, err
	}
	res, err := caller.GetTrust(ctx, &edgereelv1.GetTrustRequest{})
	return res.GetKeys(), err
}

// rotations reports key rotations that were started but not finished.
func (c *cluster) rotations() {
	for _, n := range c.nodes {
		if n.KeysErr != nil {
			c.warn("rotations", "not checked: "+n.KeysErr.Error(), "run `edgereel cluster trust`")
		}
		for _, k := range n.Keys {
			check, finish := "rotation of "+k.GetKind(), "finish it with `edgereel cluster rotate "+k.GetKind()+"`"
			switch {
			case k.GetState() == keystore.Staged:
				c.warn(check, "it is unfinished: the previous key is still in use", finish)
			case k.GetState() == keystore.Former && k.GetKind() == keystore.KindAuthority:
				c.warn(check, "it is unfinished: the previous CA is still trusted", finish)
			}
		}
	}
}
