package node

import (
	"maps"
	"net/http"
	"slices"

	"github.com/edgereel/edgereel/node/cluster/members"
)

// MeshMethods lists the mesh methods that have a handler.
func MeshMethods() []string { return slices.Sorted(maps.Keys(meshMethods)) }

// PublicHandler serves the node's public API without a network.
func (n *Node) PublicHandler() http.Handler { return n.gateway.Handler() }

// Roster returns the node's view of who votes and leads.
func (n *Node) Roster() *members.Roster { return n.roster }
