package scenario

// seamless checks that the faults fit the kind of the players' wallets.
func (c *checker) seamless() {
	if l := c.Load; l.Launches && l.Seamless && !l.Jackpots {
		c.bad(0, "load.launches needs players at the transfer brand; remove load.seamless, or add load.jackpots")
	}
	for _, step := range c.Method {
		switch step.Fault {
		case "unreliable_wallet":
			if !c.Load.Seamless {
				c.bad(step.line, "fault %s needs load.seamless: true", step.Fault)
			}
		case "grow", "join_twice", "replaced_node":
			if c.Load.Seamless {
				c.bad(step.line, "fault %s cannot be used with load.seamless, because the new voter would not know the casino's wallet", step.Fault)
			}
		}
	}
}
