package doctor

import "slices"

// hasEngineFault reports whether a node found the given fault in its game engine at its start.
func (n Node) hasEngineFault(fault string) bool {
	return slices.Contains(n.Metrics.raised("edgereel_engine_fault", "fault"), fault)
}

// engines reports the nodes that cannot run games as compiled code.
func (c *cluster) engines() {
	for _, n := range c.nodes {
		switch {
		case n.hasEngineFault("self_test"):
			c.fail("games on "+n.Name, "its compiler computed wrong outcomes in the self-test, so it leaves play to the other voters",
				"do not install this release on more hosts of that kind; move the node to another host, and report the error in its log")
		case n.hasEngineFault("interpreter") && c.view.Votes(n.Name):
			c.warn("games on "+n.Name, "they run in the interpreter, which takes at least 20 times the CPU time",
				"allow executable memory (systemd's MemoryDenyWriteExecute forbids it), on amd64 use a CPU with SSE4.1, and restart the node")
		}
	}
}
