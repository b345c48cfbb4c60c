package node

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/recovery/repair"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
)

func (n *Node) startStore() error {
	kind, err := storage.ParseLogKind(cmp.Or(n.cfg.Storage.Log, config.DefaultLog))
	if err != nil {
		return fmt.Errorf("open data directory: %w", err)
	}
	cfg := storage.Config{
		Dir: n.cfg.Data, Cluster: n.cfg.Cluster, Node: n.cfg.Node, Log: kind,
		Logger: n.log, OnFatal: n.fatal, Observer: fsyncs{n.tel.Metrics}, Now: n.now, Rand: n.opts.Rand,
	}
	if n.opts.Storage != nil {
		n.opts.Storage(&cfg)
	}
	if n.store, err = repair.OpenStore(&n.cfg, cfg, datadir.PlacementOf(&n.cfg, n.keys.View().Directory), n.log); err != nil {
		return fmt.Errorf("open data directory: %w", err)
	}
	if got := n.store.LogKind(); got != kind {
		n.log.Info("storage.log is ignored: the data directory keeps the log format that it was created with", "kind", got.String(), "configured", kind.String())
	}
	n.onClose("store", n.store.Close)
	if n.incarnation, err = replica.ReadIncarnation(n.store, n.opts.Rand); err != nil {
		return err
	}
	n.recovered, err = rebuild.ReadRecovered(n.store)
	return err
}

// fsyncs records the store's fsync durations as metrics.
type fsyncs struct{ metrics *telemetry.Metrics }

func (f fsyncs) FsyncDone(d time.Duration, _, _ int) { f.metrics.Fsynced(d) }

// startPlacement checks the settings that determine where wallets are stored: the
// shard IDs and the player directory key. The first start records them on disk, and
// later starts must match. It also loads the cached voters of the shards.
//
// The check must run before the node joins gossip. It runs as late as possible, so
// that a misconfigured first start is likely to fail before it records wrong values.
func (n *Node) startPlacement() (err error) {
	if n.cachedPlacement, err = placement.ReadCache(n.cfg.Data); errors.Is(err, placement.ErrCorrupt) {
		n.log.Error("ignoring the cached placement: this node will learn it from the registry", "error", err)
	} else if err != nil {
		return err
	}
	n.placement.Set(placement.Resolve(&n.cfg, n.cachedPlacement))
	return datadir.EnsurePlacement(n.cfg.Data, datadir.PlacementOf(&n.cfg, n.keys.View().Directory), n.log)
}
