package doctor

import (
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// readWideTokens returns the valid tokens that have a brand's name but read every brand, and
// are not an administrator's.
func readWideTokens(ctx context.Context, c *admin.Client) (wide []*edgereelv1.IssuedToken, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*responseTimeout)
	defer cancel()
	for req := (&edgereelv1.ListTokensRequest{}); ; {
		var page *edgereelv1.ListTokensResponse
		err := c.Step(ctx, func(n *client.NodeCaller) (err error) {
			page, err = n.ListTokens(ctx, req)
			return err
		})
		for _, t := range page.GetTokens() {
			if t.GetNamesBrand() && t.GetTenant() == string(token.TenantCluster) && !t.GetRevoked() && !slices.Contains(t.GetRoles(), token.RoleAdmin) {
				wide = append(wide, t)
			}
		}
		if req.AfterNumber = page.GetNextAfterNumber(); err != nil || req.GetAfterNumber() == 0 {
			return wide, err
		}
	}
}

// wideTokens warns of tokens with which one brand may be reading the others.
func (c *cluster) wideTokens() {
	for _, n := range c.nodes {
		if n.WideTokensErr != nil && len(c.found) == 0 { // otherwise the cause has been reported
			c.warn("tokens", fmt.Sprintf("they were not checked: %v", n.WideTokensErr), "run `edgereel cluster tokens`")
		}
		for _, t := range n.WideTokens {
			c.warn("tokens", fmt.Sprintf("token %d has the name of the brand %s, but reads every brand", t.GetNumber(), t.GetHolder()),
				"issue it again, which limits it to the brand, and revoke the old one with `edgereel cluster revoke holder NAME --tenant cluster`")
		}
	}
}
