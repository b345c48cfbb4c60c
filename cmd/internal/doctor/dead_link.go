package doctor

import "slices"

// deadLinksTo returns the healthy voters that cannot call a node, provided that another one can.
func (c *cluster) deadLinksTo(node string) (from []string) {
	for _, verdict := range c.view.Verdicts() {
		var calling, failing []string
		votes := false
		for _, v := range verdict.GetVoters() {
			switch {
			case v.GetNode() == node:
				votes = true
			case v.GetProblem() != "":
			case slices.Contains(v.GetUnreached(), node):
				failing = append(failing, v.GetNode())
			default:
				calling = append(calling, v.GetNode())
			}
		}
		if votes && len(calling) > 0 {
			from = append(from, failing...)
		}
	}
	slices.Sort(from)
	return slices.Compact(from)
}
