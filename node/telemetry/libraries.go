package telemetry

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// libraryHelp holds help texts for the metrics of HashiCorp libraries, which provide
// none. Times are in milliseconds. The metrics aggregate all Raft groups on the node.
var libraryHelp = map[string]string{
	"memberlist_degraded_probe":            "Probes that this node delayed because it is slow itself.",
	"memberlist_degraded_timeout":          "Suspicions that lasted longer because this node is slow itself.",
	"memberlist_gossip":                    "Time to send one round of gossip.",
	"memberlist_health_score":              "This node's estimate of its own degradation; 0 is healthy.",
	"memberlist_msg_alive":                 "Messages that a member is alive.",
	"memberlist_msg_dead":                  "Messages that a member is dead.",
	"memberlist_msg_suspect":               "Messages that a member is suspect.",
	"memberlist_node_instances":            "Members by state, as the library counts them.",
	"memberlist_probeNode":                 "Time of one probe of a member.",
	"memberlist_pushPullNode":              "Time of one full state exchange with a member.",
	"memberlist_queue_broadcasts":          "Messages that wait to be gossiped.",
	"memberlist_size_local":                "Bytes that this node sends in a state exchange.",
	"memberlist_size_remote":               "Bytes that another node sent in a state exchange.",
	"memberlist_tcp_accept":                "Gossip streams accepted.",
	"memberlist_tcp_connect":               "Gossip streams opened.",
	"memberlist_tcp_sent":                  "Bytes of gossip sent on streams.",
	"memberlist_udp_received":              "Bytes of gossip received in packets.",
	"memberlist_udp_sent":                  "Bytes of gossip sent in packets.",
	"raft_apply":                           "Entries proposed here.",
	"raft_barrier":                         "Barriers requested.",
	"raft_candidate_electSelf":             "Time to ask the voters for their votes.",
	"raft_candidate_preElectSelf":          "Time to request pre-votes.",
	"raft_commitNumLogs":                   "Entries handed to the state machine at once.",
	"raft_commitTime":                      "Time from a proposal to its commit, on the leader.",
	"raft_compactLogs":                     "Time to compact the log after a snapshot.",
	"raft_fsm_apply":                       "Time to apply one entry.",
	"raft_fsm_applyBatch":                  "Time to apply a batch of entries.",
	"raft_fsm_applyBatchNum":               "Entries applied at once.",
	"raft_fsm_enqueue":                     "Time that committed entries wait for the state machine.",
	"raft_fsm_lastRestoreDuration":         "Time of the last restore from a snapshot.",
	"raft_fsm_restore":                     "Time of a restore from a snapshot.",
	"raft_fsm_snapshot":                    "Time to freeze the state for a snapshot.",
	"raft_fsm_store_config":                "Time to store a membership change.",
	"raft_leader_dispatchLog":              "Time to store entries on the leader.",
	"raft_leader_dispatchNumLogs":          "Entries that the leader stored at once.",
	"raft_leader_lastContact":              "Time since the leader last heard from a quorum.",
	"raft_net_getRPCType":                  "Time to read the type of an RPC.",
	"raft_net_rpcDecode":                   "Time to decode an RPC.",
	"raft_net_rpcEnqueue":                  "Time that an RPC waits in the queue.",
	"raft_net_rpcRespond":                  "Time to respond to an RPC.",
	"raft_peers":                           "Members of the group that last changed.",
	"raft_removeOldLogs":                   "Time to remove a log that a snapshot replaced.",
	"raft_replication_appendEntries_logs":  "Entries sent to a peer.",
	"raft_replication_appendEntries_rpc":   "Time of an AppendEntries RPC to a peer.",
	"raft_replication_heartbeat":           "Time of a heartbeat to a peer, including the wait for its batch.",
	"raft_replication_installSnapshot":     "Time to send a snapshot to a peer.",
	"raft_restore":                         "Snapshots restored by an operator.",
	"raft_restoreUserSnapshot":             "Time of a restore by an operator.",
	"raft_rpc_appendEntries":               "Time to handle an AppendEntries RPC from the leader.",
	"raft_rpc_appendEntries_processLogs":   "Time to pass committed entries to the state machine.",
	"raft_rpc_appendEntries_storeLogs":     "Time to store entries from the leader.",
	"raft_rpc_installSnapshot":             "Time to install a snapshot from the leader.",
	"raft_rpc_processHeartbeat":            "Time to handle a heartbeat.",
	"raft_rpc_requestPreVote":              "Time to handle a pre-vote request.",
	"raft_rpc_requestVote":                 "Time to handle a vote request.",
	"raft_snapshot_create":                 "Time to begin a snapshot.",
	"raft_snapshot_persist":                "Time to write a snapshot.",
	"raft_snapshot_takeSnapshot":           "Time of a snapshot as a whole.",
	"raft_state_candidate":                 "Times that a replica here started an election.",
	"raft_state_follower":                  "Times that a replica here became a follower.",
	"raft_state_leader":                    "Times that a replica here became leader.",
	"raft_thread_fsm_saturation":           "Share of time that the state machine's goroutine is busy.",
	"raft_thread_main_saturation":          "Share of time that Raft's main goroutine is busy.",
	"raft_transition_heartbeat_timeout":    "Times that a follower timed out waiting for its leader.",
	"raft_transition_leader_lease_timeout": "Times that a leader stepped down after losing its quorum.",
	"raft_verify_leader":                   "Checks that this node is still the leader.",
}

// withLibraryHelp wraps a gatherer so that library metrics get their text from
// libraryHelp.
func withLibraryHelp(from prometheus.Gatherer) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := from.Gather()
		for _, f := range families {
			if help, known := libraryHelp[f.GetName()]; known {
				f.Help = &help
			}
		}
		if err != nil {
			return families, fmt.Errorf("gather metrics: %w", err)
		}
		return families, nil
	})
}
