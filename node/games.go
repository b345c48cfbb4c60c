package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/raftnet"
	"github.com/edgereel/edgereel/wallet"
)

// registryGroup is the Raft group of the registry, beyond the numbers of shards.
const registryGroup = 0xFFFF_FF00

// Folders below the node's data.
const (
	blobsDir    = "blobs"
	compiledDir = "compiled"
)

// Raft settings of the registry, which changes a few times an hour.
const (
	registrySnapshotEntries = 256
	registryTrailingEntries = 256
)

// startRegistry opens this node's part of the registry, and its replica where
// it is a voter.
func (n *Node) startRegistry() error {
	machine := registry.NewMachine()
	cfg := registry.Config{
		Node: n.cfg.Node, Voters: n.cfg.Registry.Voters, Presumed: n.presumedVoters, Machine: machine, Mesh: n.rpc, Now: n.now, Rand: n.opts.Rand, Logger: n.log,
	}
	if n.cfg.Registry.Join || slices.Contains(cfg.Voters, n.cfg.Node) {
		if err := n.openRegistryLog(machine); err != nil {
			return err
		}
		cfg.Group, cfg.Members, cfg.LedgerVersion = n.registryLog, n.registryLog.Voters, n.peers.ledgerVersion
	}
	var err error
	if n.registry, err = registry.New(cfg); err != nil {
		return fmt.Errorf("start the registry: %w", err)
	}
	n.onClose("registry", n.registry.Close)
	return nil
}

// registryHeartbeat is the shortest of the registry's group.
const registryHeartbeat = 300 * time.Millisecond

// openRegistryLog opens this node's copy of the registry, and a fresh one where no whole
// snapshot is left that its log could follow.
func (n *Node) openRegistryLog(machine *registry.Machine) error {
	st, err := readCopyState(n.store, registryGroup)
	if err != nil {
		return err
	}
	err = n.openRegistryCopy(machine, st)
	if errors.Is(err, errNoState) && replaceable(n.cfg.Registry.Join, n.cfg.Registry.Voters) {
		if st, err = n.copies.replace(registryGroup, st, err); err == nil {
			err = n.openRegistryCopy(machine, st)
		}
	}
	if err != nil {
		return fmt.Errorf("open the registry: %w", err)
	}
	n.registryCopy = st
	n.onClose("registry log", n.registryLog.Close)
	return nil
}

func (n *Node) openRegistryCopy(machine *registry.Machine, st copyState) error {
	log := n.log.With("group", registryGroup)
	kept := st.kept(registryGroup)
	snapshots, err := n.openSnapshots(kept)
	if err != nil {
		return fmt.Errorf("open the registry's snapshots: %w", err)
	}
	logs := storage.Synchronous(n.groupLog(kept))
	if err := hasState(logs, snapshots); err != nil {
		return err
	}
	stream := raftnet.New(raftnet.Config{Stream: n.mesh.RaftLayer(registryGroup), Timeout: raftTimeout, MaxInFlight: 4})
	timers := n.timers()
	// The registry changes a few times an hour: its heartbeats may be rarer.
	timers.Heartbeat = max(timers.Heartbeat, registryHeartbeat)
	timers.Election = max(timers.Election, timers.Heartbeat)
	timers.SnapshotEntries, timers.TrailingEntries = registrySnapshotEntries, registryTrailingEntries
	n.registryLog, err = plain.Open(plain.Config{
		Name: "registry", Node: n.cfg.Node, Voters: n.cfg.Registry.Voters, Timers: timers,
		Logs: logs, Stable: logs, Snapshots: snapshots, Transport: stream, Machine: machine, Join: n.cfg.Registry.Join || st.Joins,
		Guard: n.peers.guard(n.life, n.store, registryGroup, kept, n.log), Healthy: n.peers.up,
		Logger: log, RaftLogger: telemetry.HCLog(log, "raft"), OnFatal: n.fatal,
	})
	if err != nil {
		return errors.Join(noState(err, snapshots), stream.Close())
	}
	return nil
}

// resignRegistry gives leadership of the registry away before a planned stop.
func (n *Node) resignRegistry(ctx context.Context) error {
	if n.registryLog == nil {
		return nil
	}
	resigned := make(chan error, 1)
	n.wg.Go(func() { resigned <- n.registryLog.Resign() })
	select {
	case err := <-resigned:
		return err
	case <-ctx.Done():
		return fmt.Errorf("give leadership of the registry away: %w", ctx.Err())
	}
}

// startGames opens the store of blobs, serves it to other nodes and loads the
// games that came with the program.
func (n *Node) startGames() error {
	var err error
	n.blobs, err = blobs.Open(blobs.Config{
		Dir: filepath.Join(n.cfg.Data, blobsDir), MaxBytes: n.cfg.Limits.MaxBlobBytes,
		MaxPartials: n.cfg.Limits.MaxUploads, MaxPartialBytes: n.cfg.Limits.MaxUploadBytes, Now: n.now, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("open the store of blobs: %w", err)
	}
	n.onClose("blobs", n.blobs.Close)
	compiled := openCompiled(filepath.Join(n.cfg.Data, compiledDir), n.log)
	host, err := gamelogic.NewHost(n.ctx, gamelogic.HostConfig{CompileCacheDir: compiled.dir})
	if err != nil {
		return fmt.Errorf("start module host: %w", err)
	}
	listCompiled := func() error {
		if err := compiled.list(); err != nil {
			n.log.Warn("the next start compiles modules anew", "error", err)
		}
		return nil
	}
	n.onClose("compiled modules", listCompiled)
	n.onClose("module host", host.Close)
	bulk, err := transport.NewBulk(transport.BulkConfig{Mesh: n.mesh, Source: releases.BulkSource{Blobs: n.blobs}, Logger: n.log})
	if err != nil {
		return fmt.Errorf("serve blobs: %w", err)
	}
	var builtin []releases.Builtin
	for _, g := range n.opts.Games {
		builtin = append(builtin, releases.Builtin{Wasm: g.Wasm, Par: g.Par})
	}
	n.releases, err = releases.New(n.ctx, releases.Config{
		Node: n.cfg.Node, Host: host, Blobs: n.blobs, Registry: n.registry, Fetch: bulk, Peers: n.roster.alivePeers,
		Builtin: builtin, MaxStakeMinor: n.cfg.Limits.MaxStakeMinor, Stakes: stakeLimits(n.cfg.Limits), Now: n.now, Metrics: n.tel.Metrics, Logger: n.log,
	})
	if err != nil {
		return fmt.Errorf("load the games of the program: %w", err)
	}
	n.onClose("releases", n.releases.Close)
	_ = listCompiled() // a crash must not cost the program's own games
	n.modules = n.releases.Builtins()
	return nil
}

// startReleases begins to install and to keep the shards at the registry's word.
func (n *Node) startReleases() {
	var shards []releases.Shard
	for _, s := range n.cfg.Votes() {
		shards = append(shards, n.replicas[s.ID].group)
	}
	n.releases.Start(shards)
	// The reconcilers end before the replicas they write to.
	n.onClose("releases of the shards", n.releases.Close)
}

// gameList joins what the releases say with whether the shards take rounds.
type gameList struct {
	cfg      *config.Config
	replicas map[uint32]*replica
	registry *registry.Service
	releases *releases.Service
	modules  []gamelogic.Game
}

func (l gameList) games() []gateway.Game {
	enabled := map[string]bool{}
	// A node without a replica cannot tell; the shard decides at every round.
	unknown := len(l.replicas) == 0
	for _, s := range l.cfg.Votes() {
		l.replicas[s.ID].group.View(func(sh *wallet.Shard) {
			for _, g := range sh.Games() {
				enabled[g.Game] = enabled[g.Game] || g.Enabled
			}
		})
	}
	state := l.registry.State()
	var list []gateway.Game
	known := map[string]bool{}
	for _, want := range state.AllDesired() {
		b := want.Live
		if b == nil {
			b = want.Canary
		}
		if b == nil {
			continue
		}
		known[want.Game] = true
		g := gateway.Game{ID: want.Game, Version: b.Version, Digest: b.Digest.String(), Modes: listedModes(b.Modes), Enabled: enabled[want.Game] || unknown && want.Enabled}
		if loaded := l.releases.Game(b.Digest); loaded != nil {
			g.Manifest = loaded.Manifest()
		}
		list = append(list, g)
	}
	for _, m := range l.modules {
		man := m.Manifest()
		if known[man.ID] {
			continue
		}
		list = append(list, gateway.Game{
			ID: man.ID, Version: man.Release, Digest: wallet.Hash(m.Digest()).String(), Modes: listedModes(registry.Declared(man).Modes),
			Enabled: unknown || enabled[man.ID], Manifest: man,
		})
	}
	return list
}

func listedModes(modes []registry.Mode) (list []gateway.Mode) {
	for _, m := range modes {
		list = append(list, gateway.Mode{Name: m.Name, CostX100: uint32(m.CostX100), RTP: m.RTP, MaxWinX: uint64(m.MaxWinX)})
	}
	return list
}

// stakeLimits gives the greatest stakes by currency and brand as the ledger has them.
func stakeLimits(configured config.Limits) []wallet.StakeLimit {
	var limits []wallet.StakeLimit
	for _, s := range configured.StakeLimits() {
		limits = append(limits, wallet.StakeLimit{Operator: s.Operator, Currency: s.Currency, MaxStakeMinor: s.MaxStakeMinor})
	}
	return limits
}
