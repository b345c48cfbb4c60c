// Package sim simulates a complete cluster in one process. It runs real nodes, with
// their files, game modules, Raft groups, gossip and QUIC, on a simulated network.
// Players and cashiers use the cluster while faults drawn from a seed are injected. At
// the end, the clients' history is checked against the nodes' ledgers.
//
// A Result without violations means that:
//
//   - every acknowledged operation is journaled exactly once, with the position and
//     amounts in its response;
//   - the journals are equal on all nodes;
//   - each wallet's history is linearizable;
//   - the recorded outcomes replay identically;
//   - a seamless casino's own books agree with the ledger, and its outboxes are empty;
//   - every jackpot contribution is in its pot, and each winner got the displayed pot once;
//   - the restore of an area lost at most its last seconds, and no call failed elsewhere;
//   - the cluster recovered from every fault without intervention.
//
// A seed determines the faults and the workload. It determines goroutine scheduling
// and TLS randomness only in a build made by tools/simdet. Real sockets, real fsync
// stalls and process exits are tested by package experiment instead.
//
// A node's Raft log is stored on a simulated disk, which can be slow, hang, fail a
// write, and lose or tear unsynced data on power loss. Journals, snapshots and node.db
// are real files. Of these, only a journal loses its unsynced tail.
//
// Run the simulation in a testing/synctest bubble, so that it uses virtual time.
// Outside a bubble it runs in real time. Certificates, keys and tokens use the same
// clock as the Cluster.
//
// # Concurrency
//
// A Cluster is not safe for concurrent use. Run starts one goroutine per player,
// cashier and reader, and waits for them and for the nodes. The caller must let
// [Settle] pass before the bubble ends.
package sim
