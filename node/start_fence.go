package node

import (
	"cmp"
	"fmt"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/fence"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/wallet"
)

// startFence looks for a takeover, and reads how far the backup reaches, before the shards start to serve.
func (n *Node) startFence() error {
	if !n.cfg.HasRole(config.RoleVoter) {
		return nil
	}
	cfg := fence.Config{
		Cluster: n.cfg.Cluster, DataDir: n.cfg.Data, RecoveredFrom: n.recovered.Cluster, Interval: 4 * n.opts.BackupInterval,
		UploadInterval: cmp.Or(n.opts.BackupInterval, n.cfg.Backup.Interval()), Mesh: n.rpc, Peers: n.roster.AlivePeers, Metrics: n.tel.Metrics, Log: n.log,
		Replica: n.comparedReplica, LeaderOf: n.roster.LeaderOf, AreaOf: n.areaOfShard, Held: n.Shards, Epoch: n.epochOf,
	}
	if n.cfg.Backup.Enabled() {
		writer, err := n.openBackup()
		if err != nil {
			return fmt.Errorf("start the backup: %w", err)
		}
		cfg.Ends = writer.Ends
		cfg.Store, cfg.SigningKey = writer.Store, n.keys.View().SharedKeys().Directory.BackupSigningKey()
	}
	n.fence = fence.New(cfg)
	n.runUntilClose("check for a takeover", n.fence.Run)
	n.fence.AwaitFirstCheck(n.ctx)
	return nil
}

func (n *Node) areaOfShard(shard uint32) string {
	p := n.placement.Now()
	if g := p.Group(shard); g != nil {
		return p.Areas[g.Home]
	}
	return ""
}

func (n *Node) epochOf(shard uint32) (epoch uint32) {
	if r := n.replicas.Get(shard); r != nil {
		r.Group.View(func(sh *wallet.Shard) { epoch = sh.Head().Epoch })
	}
	return epoch
}

func (n *Node) comparedReplica(group uint32) fence.Replica {
	if group == backup.Registry && n.registryLog != nil {
		return fence.Registry{Group: n.registryLog, Seq: func() uint64 { return n.registry.State().Seq() }}
	}
	if r := n.replicas.Get(group); r != nil {
		return fence.Shard{Group: r.Group, Journal: r.Journal, Go: n.wg.Go}
	}
	return nil
}

// serveLineage rejects an edge even before an upgraded cluster has restricted its edges.
func (n *Node) serveLineage(c meshCall) ([]byte, error) {
	if !n.policy.IsVoter(c.peer) {
		return nil, access.Forbidden(c.peer, fence.Method)
	}
	return n.fence.Serve(c.body)
}

// serveBackupEnd rejects an edge like serveLineage.
func (n *Node) serveBackupEnd(c meshCall) ([]byte, error) {
	if !n.policy.IsVoter(c.peer) {
		return nil, access.Forbidden(c.peer, fence.MethodEnd)
	}
	return n.fence.ServeEnd(c.ctx, c.body)
}
