package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/shipper"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// startBackup starts the continuous backup on a voter that has a target. The target
// need not be available.
func (n *Node) startBackup() error {
	n.backup.Voter = n.cfg.HasRole(config.RoleVoter)
	if !n.backup.Voter || !n.cfg.Backup.Enabled() {
		return nil
	}
	writer, err := n.openBackup()
	if err != nil {
		return fmt.Errorf("start the backup: %w", err)
	}
	writer.Store = n.fence.Guard(writer.Store)
	cfg := shipper.Config{
		Node: n.cfg.Node, Writer: writer, Recipients: n.cfg.Backup.Recipients, Retention: n.cfg.Backup.Retention(),
		Groups:   func() []uint32 { return append([]uint32{backup.Registry}, n.shardIDs()...) },
		Keys:     &shipper.NodeKeys{Store: n.keys, Config: n.configInForce, SegmentRecords: n.opts.SegmentRecords, Placement: n.newestPlacement, Voters: n.currentVoters},
		VotersOf: n.placedVoters, RegionOf: n.roster.RegionOf, Suspect: n.fence.Suspect,
		Interval: cmp.Or(n.opts.BackupInterval, n.cfg.Backup.Interval()), Metrics: n.tel.Metrics, Now: n.clock.Now, AwaitTime: n.clock.Await, Log: n.log,
	}
	if !slices.Contains(n.cfg.Registry.Voters, n.cfg.Node) { // it has joined
		if cfg.Announcer, err = n.openBackup(); err != nil {
			return fmt.Errorf("start the backup: %w", err)
		}
	}
	n.backup.Shipper, n.backup.Origin, n.backupWriter = shipper.New(cfg), n.origin, writer
	if n.registryLog != nil {
		n.runUntilClose("backup of the registry", func(ctx context.Context) {
			n.backup.Shipper.Offer(ctx, backup.Registry, shipper.Registry{Group: n.registryLog, State: n.registry.State, Blobs: n.blobs, Now: n.clock.Now})
		})
	}
	n.forEachReplica("backup of the shards", func(ctx context.Context, r *replica.Replica) {
		roots := func(firstSeq, lastSeq uint64) ([]byte, error) { return n.roots(ctx, r.Shard, firstSeq, lastSeq) }
		n.backup.Shipper.Offer(ctx, r.Shard, shipper.Shard{Group: r.Group, ID: r.Shard, Journal: r.Journal, KeyFiles: keyfiles.DirOf(n.cfg.Data, r.Shard), Roots: roots, Now: n.clock.Now})
	})
	n.runUntilClose("backup", n.backup.Shipper.Run)
	n.log.Info("backup started", "target", writer.Store.String(), "signer", writer.Signer())
	return nil
}

func (n *Node) placedVoters(group uint32) []string {
	if g := n.placement.Now().Group(group); g != nil {
		return g.Voters
	}
	return nil
}

// newestPlacement includes a change that the registry has applied and the node has not followed yet.
func (n *Node) newestPlacement() *placement.Placement {
	followed := n.placement.Now()
	if recorded := n.registry.State().Placement(); recorded != nil && recorded.Seq > followed.Seq {
		return placement.Resolve(&n.cfg, recorded)
	}
	return followed
}

func (n *Node) openBackup() (*backup.Writer, error) {
	keys, to := n.keys.View().SharedKeys(), n.cfg.Backup.Target
	if keys.Ring == nil || keys.Directory == nil {
		return nil, errors.New("keys.seeds and keys.directory must be set")
	}
	var store objectstore.Store
	store, err := target.OpenDetached(to)
	if err != nil {
		return nil, err
	}
	n.onClose("backup target", store.Close)
	if _, _, isS3 := to.S3(); !isS3 {
		store = shipper.Reserving{Store: store, Dir: to.URL, FreeBytes: n.opts.FreeBytes}
	}
	return backup.NewWriter(backup.WriterConfig{
		Store: store, Cluster: n.cfg.Cluster, Node: n.cfg.Node, Recipients: n.cfg.Backup.Recipients, SigningKey: keys.Directory.BackupSigningKey(),
	})
}
