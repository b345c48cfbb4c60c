// Package membership tracks the cluster's nodes, their addresses and their health,
// using gossip (hashicorp/memberlist) over the mesh.
//
// Every node learns of a failure within seconds, a disconnected node keeps trying to
// rejoin, and a lost node stays listed for a while. The information may be stale. It
// is used for routing, dashboards and hints, but never for decisions about money.
//
// A member is "suspect" if its response to this node's probes is overdue. Other nodes
// may disagree. A member is "left" if it announced its shutdown, and "dead" if it
// stopped responding.
//
// # Concurrency
//
// All methods are safe for concurrent use, and only Leave and Close wait for the
// network. memberlist holds its lock during callbacks, so the callbacks only queue
// events, and a separate goroutine calls OnChange.
//
// # Errors
//
// An unreachable peer causes no error. It shows up as a missing member.
package membership
