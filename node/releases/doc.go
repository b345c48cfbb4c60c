// Package releases reconciles a node with the registry. It stores and loads the
// modules and documents of releases, and updates the catalogues of the shards that the
// node leads.
//
// A module is loaded only if its bytes match its digest. Digests are verified again at
// every start and once a day. If a file is corrupt, the node unloads the module,
// fetches it from another node and logs both events. A shard that this node leads is
// updated within a second of the node seeing a registry change. Only the shard decides
// which version a player gets (PROTOCOL 16). This package never removes a release's
// blobs. It loads the versions that can be played or rolled back to, and an older one only
// while an open round or an auditor needs it. The files of retired versions are fetched last.
//
// # Concurrency
//
// A [Service] is safe for concurrent use. It runs an installer goroutine with a few
// workers, a verifier, and one reconciler per shard.
//
// # Durability
//
// Package blobs stores the files. The module host caches compiled code separately, and
// that code never leaves the node.
//
// # Errors
//
// A failure to install a module is reported in [Service.Status], the log and the
// metrics, and is retried in the background.
package releases
