package node

import (
	"context"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/mesh/clustertime"
	"github.com/edgereel/edgereel/node/trust/digests"
)

// newDigests must precede the first mesh call and status call.
func (n *Node) newDigests() {
	n.digestLog = &digests.AuditLog{
		Node: n.cfg.Node, Registry: n.registry, Voters: n.roster.RegistryVoters, Mesh: n.rpc, Now: n.clock.Now,
		// A registry that is behind its backup must not catch up by recording starts (PROTOCOL 46).
		MayWrite: func() bool {
			return n.clock.Known() && n.hasAuditLog() && n.fence.ReplacedBy() == "" && n.fence.Refusal(backup.Registry) == nil
		},
	}
	n.digests = digests.NewReporter(digests.Config{
		Binary: n.opts.Binary, Settings: n.opts.SettingsDigest, Record: n.digestLog.Record, Now: n.clock.Now, Log: n.log,
	})
}

// runDigests waits briefly for cluster time, which dates the first measurement.
func (n *Node) runDigests(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, clustertime.Interval)
	_ = n.clock.Await(limited) // a node without a quorum must show its digests too
	cancel()
	n.digests.Run(ctx)
}

// SettingsReloaded records the digest of the settings that are in effect after a reload.
func (n *Node) SettingsReloaded(digest string) { n.digests.Reloaded(digest) }
