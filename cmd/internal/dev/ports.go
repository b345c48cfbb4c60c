package dev

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// portsFrom assigns two consecutive ports to each node, starting at base.
func portsFrom(base int) []ports {
	all := make([]ports, len(sites))
	for i := range all {
		all[i] = ports{Public: base + 2*i, Admin: base + 2*i + 1}
	}
	return all
}

// checkPorts returns an error that lists each unavailable port and the node that needs
// it.
func checkPorts(all []ports) error {
	var inUse []error
	for i, p := range all {
		for _, need := range []struct {
			network, what string
			port          int
		}{{"udp", "public", p.Public}, {"tcp", "public", p.Public}, {"tcp", "admin", p.Admin}} {
			if err := provision.TryPort(need.network, need.port); err != nil {
				inUse = append(inUse, fmt.Errorf("port %d/%s, the %s address of %s, cannot be used: %w",
					need.port, need.network, need.what, sites[i].node, err))
			}
		}
	}
	return errors.Join(inUse...)
}
