package campaign

import (
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/chaos/sim/shardsim"
	"github.com/edgereel/edgereel/storage"
)

// wholeConfig derives the cluster layout from a piece's seed. The heartbeat timeout is
// long because periodic messages dominate the cost of simulating an idle cluster.
func wholeConfig(p Piece) sim.Config {
	cfg := sim.Config{
		Seed: p.Seed, Duration: p.Virtual, Faults: p.Faults, Rest: time.Minute, Players: 4, Think: 4 * time.Second,
		Cluster: sim.ClusterConfig{Shards: 1 + btoi(p.Seed/8%4 == 0), Heartbeat: 4 * time.Second},
	}
	cfg.Cluster.Continents = p.onContinents()
	if p.inAreas() {
		cfg.Cluster.Areas = 2 + btoi(p.Seed%2 == 0)
		cfg.Cluster.Shards = 3 * cfg.Cluster.Areas
	}
	if p.Seed/32%2 == 1 {
		cfg.Players, cfg.SeamlessPlayers = 2, 3
	}
	if p.hasFault(sim.KillAtWin, sim.UnevenRestore) {
		cfg.Players, cfg.SeamlessPlayers, cfg.Think = 4, 4, time.Second // each brand needs winners on each shard
	}
	if p.losesAreas() {
		cfg.LosesAreas, cfg.Jackpots, cfg.Players, cfg.SeamlessPlayers = true, true, 3, 3 // each brand has a wallet in each area
	}
	if p.hasFault(sim.Far) {
		cfg.Cluster.Heartbeat = 0 // use the default timeouts; long ones would tolerate the added latency
	}
	return cfg
}

// onContinents selects distant, lossy links for a third of the seeds. The mutants' seeds are
// below 512, and keep their short links. So do written plans with a fault that no seed draws,
// because those faults are timed for short links.
func (p Piece) onContinents() bool {
	return p.Seed/512%3 == 1 &&
		!p.hasFault(sim.Far, sim.KillAtWin, sim.UnevenRestore, shardsim.Beat, shardsim.Quit, shardsim.Refuse, shardsim.Return, shardsim.Silent)
}

// inAreas selects six or nine whole nodes in areas for a sixth of the seeds. The faults that no seed
// draws are written for three nodes.
func (p Piece) inAreas() bool {
	return p.hasFault(sim.LoseArea) || p.Seed/512%6 == 5 && !p.hasFault(sim.Far, sim.KillAtWin, sim.UnevenRestore, sim.Clone, sim.Rewind)
}

// losesAreas selects half of the seeds with areas.
func (p Piece) losesAreas() bool {
	return p.hasFault(sim.LoseArea) || p.inAreas() && p.Seed/512%12 == 11
}

func (p Piece) hasFault(kinds ...sim.Kind) bool {
	return slices.ContainsFunc(p.Faults, func(f sim.Fault) bool { return slices.Contains(kinds, f.Kind) })
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// shardsConfig derives the layout of a shard simulation from a piece's seed.
func shardsConfig(p Piece) shardsim.Config {
	cfg := shardsim.Config{Seed: p.Seed, Duration: p.Virtual, Faults: p.Faults, Think: 3 * time.Second, Wallets: 3}
	if p.short() {
		return shortConfig(cfg)
	}
	draw := p.Seed / 8
	cfg.Cluster = shardsim.ClusterConfig{Nodes: 3 + 2*btoi(draw%2 == 0), Log: storage.LogSegments}
	if draw/64%16 == 5 {
		// Use the heavier default workload, so that a restarted follower needs many
		// requests to catch up.
		cfg.Think, cfg.Wallets = 0, 0
	}
	if draw/16%4 > 0 {
		cfg.Cluster.Heartbeat = time.Second
	}
	if draw/2%4 == 0 {
		cfg.Cluster.Log = storage.LogBolt
	}
	if draw/8%2 == 0 {
		cfg.Cluster.Build = 1
	}
	cfg.Cluster.Continents = p.onContinents()
	cfg.Cluster.Sparse = draw%3 == 1
	return cfg
}

// shortConfig configures a short piece: a single-site cluster whose RPCs are
// reordered.
func shortConfig(cfg shardsim.Config) shardsim.Config {
	if cfg.Faults == nil {
		cfg.Faults = shardsim.Brief(cfg.Seed, cfg.Duration)
	}
	cfg.KeepMajority = true
	cfg.Cluster.Sparse = cfg.Seed%3 == 1
	cfg.Cluster.Nodes = 3 + 2*btoi(cfg.Seed%8 == 0)
	return cfg
}
