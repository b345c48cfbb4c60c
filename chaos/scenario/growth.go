package scenario

import "slices"

// growth checks the order and the settings of the steps that grow and shrink the cluster.
func (c *checker) growth() {
	var resized []string
	for _, i := range c.Plan() {
		resizes := i.Fault.Name == "grow" || i.Fault.Name == "shrink"
		if i.DuringMoves && (resizes || len(resized) != 1) {
			c.bad(i.Line, "during_moves is only for a fault between grow and shrink")
		}
		if !resizes {
			continue
		}
		resized = append(resized, i.Fault.Name)
		if !i.Whom.IsZero() {
			c.bad(i.Line, "fault %s affects all regions and takes no selector", i.Fault.Name)
		}
	}
	if len(resized) == 0 {
		return
	}
	if !slices.Equal(resized, []string{"grow", "shrink"}) {
		c.bad(0, "method: a scenario may grow once, and must then shrink once")
	}
	if !c.BlastRadius.AwaitReturn || c.BlastRadius.Regions == 0 {
		c.bad(0, "blast_radius: grow needs await_return and regions, because its duration varies and it adds nodes")
	}
	if c.Target.Shards < 2 || !slices.Equal(c.Target.Nodes, []int{1, 1, 1}) {
		c.bad(0, "target: grow needs three regions with one node each, and at least two shards")
	}
}
