// Package access decides which nodes may use each mesh protocol and method (PROTOCOL
// 34). Whatever its table does not list is denied.
package access

import (
	"github.com/edgereel/edgereel/transport"
)

// Rule says which nodes may use a protocol or method.
type Rule int

const (
	// Nobody is the rule for a name that has no row.
	Nobody Rule = iota
	// Voters admits only voters.
	Voters
	// Limited also admits edges, but the handler serves only some of their requests.
	Limited
	// Nodes admits every node.
	Nodes
)

// table lists the protocols by ALPN, and the methods by their names on the wire.
var table = map[string]Rule{
	transport.ALPNRaft:   Voters,
	transport.ALPNGossip: Nodes,   // the roster ignores an edge's claim to store or lead a shard
	transport.ALPNBulk:   Limited, // front ends, and the modules of browser.open_games
	transport.ALPNRPC:    Nodes,   // each method has its own row
	transport.ALPNTrunk:  Nodes,   // likewise

	"browser-url":    Nodes,
	"clock":          Nodes,
	"digests":        Nodes, // a node reports only on itself, within a quota
	"reach":          Nodes,
	"registry-state": Nodes,

	"forward": Limited, // wallet calls that the caller's token permits
	"relay":   Limited, // other public calls that the caller's token permits
	"testify": Limited, // whether this node leads a shard
	"trust":   Limited, // the trust record and the edge's own renewal, but no secrets

	"jackpot-pots": Limited, // the amounts, but no winners

	"backup-end":       Voters,
	"compare":          Voters,
	"has":              Voters,
	"health":           Voters,
	"history":          Voters,
	"jackpot-reports":  Voters,
	"lineage":          Voters,
	"marks":            Voters,
	"member":           Voters,
	"operate":          Voters,
	"placement":        Voters,
	"registry-command": Voters,
	"relay-message":    Voters,
	"release-check":    Voters,
	"retention":        Voters,
	"roots":            Voters,
	"key-file":         Voters,
	"segment":          Voters,
	"segment-index":    Voters,
	"shard-settings":   Voters,
	"game-stops":       Voters,
	"tallies":          Voters,
	"timing":           Voters,
}

// RuleFor returns the rule for a protocol or method.
func RuleFor(name string) Rule { return table[name] }
