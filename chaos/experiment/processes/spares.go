package processes

import "github.com/edgereel/edgereel/client"

// Spare is a host that is not a founder. It can be started once it has joined the cluster.
type Spare struct {
	client.Node
	// Dir is the directory for its node.yaml, which must have the addresses Listen and Admin.
	Dir, Listen, Admin string
}

// Spares returns the hosts that Config.Spares has reserved. Names and ClientNodes include them.
func (c *Cluster) Spares() (spares []Spare) {
	for _, m := range c.members {
		if m.spare {
			spares = append(spares, Spare{client.Node{Name: m.name, Region: m.region, Address: m.front.String()}, m.dir, m.real.String(), m.admin.String()})
		}
	}
	return spares
}
