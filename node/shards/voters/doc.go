// Package voters adds nodes to Raft groups and removes them. The cluster commands,
// TrustService, replicas that rejoin and both simulations all use it.
//
// Groups are changed one at a time, and a replaced node leaves a group only after its
// successor votes there. Every step is idempotent, so an interrupted change can simply
// be run again. The leader of each group rejects a step that would cost it its quorum.
package voters
