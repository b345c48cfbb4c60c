package doctor

import "github.com/edgereel/edgereel/node/config"

// approvals warns if one token can give both approvals. The switch is permanent, so a node
// that reports by-name while another reports by-token is merely behind.
func (c *cluster) approvals() {
	reported := map[string]bool{}
	for _, status := range c.view {
		if r := status.GetRegistry(); r != nil && r.GetLeader() == "" && r.GetRegistrySeq() == 0 {
			continue // an empty replica does not know the policy
		}
		reported[status.GetApprovals()] = true
	}
	if reported[config.ApprovalsByName] && !reported[config.ApprovalsByToken] {
		c.warn("approvals", "approvers' names are not verified, so one token can give both approvals",
			"issue personal tokens, then run `edgereel cluster approvals by-token`; see docs/reference/access.md")
	}
}
