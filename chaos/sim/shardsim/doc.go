// Package shardsim simulates only the wallet shards of a cluster, in one process. It
// runs the real Raft groups, ledgers, journals and logs of three or five nodes on
// simulated disks and a simulated network. Clients use the shards while faults drawn
// from a seed are injected. At the end, the clients' history is checked against the
// replicas' journals. A simulated hour costs about a minute of CPU time.
//
// A Result without violations means that:
//
//   - every acknowledged operation is journaled exactly once, with the position and
//     amounts in its response, and the journals are equal on all nodes;
//   - each wallet's history is linearizable, and each outcome matches its nonce;
//   - the accounts summed to zero at every check;
//   - the shards accepted writes after every fault, and every replica caught up within
//     10 s of the last one;
//   - no shard with a connected quorum was leaderless for longer than two elections;
//   - no two RPCs carried different entries for the same index and term;
//   - after a final loss of all nodes but one, the cluster restored from the survivor
//     reused no ledger position or seed that a client may have seen.
//
// A seed determines the faults and the workload. It determines goroutine scheduling
// only in a build made by tools/simdet. QUIC, gateways, game modules and gossip are
// not simulated; package sim covers them.
//
// The network carries Raft messages, not packets. It can delay, drop, duplicate and
// reorder them, and cut each link in one direction. Some faults delay messages by
// type: votes, entries, heartbeats, snapshots and leadership transfers.
//
// All files of a node are on one disk. The disk can be slow, hang, fill up, flip a
// bit, fail a write or sync with or without persisting it, and lose or tear unsynced
// data when the node dies. A frozen node cannot send, receive or write, but unlike a
// suspended process its timers keep running.
//
// Run the simulation in a testing/synctest bubble, so that it uses virtual time.
// Outside a bubble it runs in real time.
//
// # Concurrency
//
// One goroutine owns a Cluster and injects the faults. Clients run concurrently and
// look up the nodes under the Cluster's mutex.
package shardsim
