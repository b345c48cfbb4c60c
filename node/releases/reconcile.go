package releases

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// reconciler keeps one shard's catalogue in sync with the registry while this node
// leads the shard. Its goroutine owns all fields.
type reconciler struct {
	*Service
	shard Shard
	// waits records, per game, when a release started waiting for a missing module.
	waits map[string]waiting
	// ahead records, per game, when this leader first saw that the shard has a release
	// that this node's copy of the registry does not know about. The function beyond
	// defines this condition.
	ahead map[string]time.Time
	// due holds the games that have not been found equal to the registry's yet. sweep adds to it,
	// and starts again at each new leadership or ledger version.
	due     map[string]bool
	sweep   registry.Sweep
	version uint8
}

type waiting struct {
	seq   uint64
	since time.Time
}

func newReconciler(s *Service, shard Shard) *reconciler {
	return &reconciler{Service: s, shard: shard, waits: map[string]waiting{}, ahead: map[string]time.Time{}, due: map[string]bool{}}
}

func (r *reconciler) run(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for ticked := true; ; {
		state, changed := r.cfg.Registry.Changed()
		if r.shard.Leads() {
			r.compare(ctx, state, ticked)
		} else {
			clear(r.ahead) // these observations would be stale when this node next leads
			r.sweep = registry.Sweep{}
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
			ticked = false
		case <-tick.C:
			ticked = true
		}
	}
}

// compare proposes an update for every changed game whose catalogue entry differs from the
// registry. After a tick it also checks some others, which another leader may have changed.
func (r *reconciler) compare(ctx context.Context, state *registry.State, ticked bool) {
	before := r.version
	if r.shard.View(func(sh *wallet.Shard) { r.version = sh.Head().Version }); r.version != before {
		r.sweep = registry.Sweep{}
	}
	games := r.sweep.Edited(state).Games()
	if ticked {
		games = append(games, r.sweep.Next(state).Games()...)
	}
	for _, g := range games {
		r.due[g.ID] = true
	}
	for _, game := range slices.Sorted(maps.Keys(r.due)) {
		if ctx.Err() != nil || !r.shard.Leads() {
			return
		}
		if want, released := state.Desired(game); !released || r.follow(ctx, state, &want) {
			delete(r.due, game)
			delete(r.waits, game)
			delete(r.ahead, game)
		}
	}
}

// follow moves the shard towards a game's desired state, and reports whether it was there already.
func (r *reconciler) follow(ctx context.Context, state *registry.State, want *registry.Desired) bool {
	least := leastStake(state, want)
	order := r.release(want, least)
	for _, b := range state.Replaced(want.Game) {
		order.Replaced = append(order.Replaced, *buildOf(b))
	}
	order.StakeLimits = r.stakeLimits(least)
	if r.version == wallet.Version {
		r.raiseMeters(order)
	}
	var have wallet.GameBuilds
	var held wallet.Release
	var known bool
	r.shard.View(func(sh *wallet.Shard) {
		have, known = sh.BuildsOf(want.Game)
		held, _ = sh.ReleaseOf(want.Game)
	})
	switch {
	case known && beyond(&have, order):
		r.overtake(ctx, &have)
	case !shardsettings.LacksRelease(held, *order) || known && canStay(&have, order, r.version):
		return true
	case !r.waitsForModule(want):
		r.order(ctx, order)
	}
	return false
}

// overtakeAfter is how long a shard must appear ahead of the registry before the
// reconciler acts. Usually this node's copy of the registry is just lagging, and
// catches up in a second or two.
const overtakeAfter = 15 * time.Second

// overtake handles a shard whose catalogue entry is newer than the registry's. If this
// lasts longer than overtakeAfter, it submits a [registry.Overtake]. That operation
// raises the game's sequence number in the registry, so that the shard accepts updates
// again.
func (r *reconciler) overtake(ctx context.Context, have *wallet.GameBuilds) {
	since, seen := r.ahead[have.Game]
	if !seen {
		r.ahead[have.Game] = time.Now()
	}
	if !seen || time.Since(since) < overtakeAfter {
		return
	}
	delete(r.ahead, have.Game)
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	op := registry.Op{
		Person: "node " + r.cfg.Node, Reason: fmt.Sprintf("shard %d follows a sequence that is not the registry's", r.shard.Shard()),
		Overtake: &registry.Overtake{Game: have.Game, Seq: have.RegistrySeq},
	}
	_, err := r.cfg.Registry.Submit(ctx, op)
	r.cfg.Logger.Warn("a shard's catalogue does not match the registry", "shard", r.shard.Shard(), "game", have.Game, "shard_seq", have.RegistrySeq, "error", err)
}

// stakeLimits returns the configured stake limits, combined with a game's minimum
// stake.
func (r *reconciler) stakeLimits(leastMinor int64) []wallet.StakeLimit {
	limits := slices.Clone(r.cfg.Stakes)
	for i := range limits {
		limits[i].MinStakeMinor = min(leastMinor, limits[i].MaxStakeMinor)
	}
	return limits
}

// leastStake returns the lowest minimum stake of the builds in play. A shard
// has only one minimum per game, so using the higher value would block stakes that are
// valid for one of the builds. The lower value is safe, because each module rejects
// stakes that it does not support.
func leastStake(state *registry.State, want *registry.Desired) int64 {
	pinned := slices.DeleteFunc(state.Replaced(want.Game), func(b *registry.Build) bool { return !state.IsPinned(want.Game, b.Version) })
	var stakes []int64
	for _, b := range append(pinned, want.Live, want.Canary) {
		if b != nil {
			stakes = append(stakes, b.StakeMultipleMinor)
		}
	}
	if len(stakes) == 0 {
		return 1
	}
	return slices.Min(stakes)
}

// raiseMeters replaces obsolete fuel meter versions in a catalogue update. If this
// binary no longer supports a module's meter, the module gets this binary's current
// meter and fuel limit.
//
// Every voter must support the new meter. The caller ensures this by checking that the
// shard's ledger version equals wallet.Version.
func (r *reconciler) raiseMeters(order *wallet.Release) {
	for _, b := range order.AllBuilds() {
		if b.MeterVersion >= meter.Oldest {
			continue
		}
		if game := r.Game(b.Digest); game != nil {
			if here := rounds.Build(game); here.MeterVersion > b.MeterVersion {
				b.MeterVersion, b.FuelPerStep = here.MeterVersion, here.FuelPerStep
			}
		}
	}
}

// canStay reports whether the shard keeps an entry that differs from the proposed update only
// in its registry sequence or fuel meters. An entry from the initial catalogue needs neither, and
// a meter is raised only at the newest ledger version, when every voter supports it.
func canStay(have *wallet.GameBuilds, order *wallet.Release, version uint8) bool {
	founded := have.RegistrySeq == 0 && order.Canary == nil && len(order.Replaced) == 0 && order.Enabled
	return (founded || have.RegistrySeq == order.RegistrySeq && version < wallet.Version) && runs(have, order) &&
		have.MinStakeMinor == order.MinStakeMinor && have.MaxStakeMinor == order.MaxStakeMinor && slices.Equal(have.StakeLimits, order.StakeLimits)
}

// beyond reports whether the shard is ahead of the registry. Such a shard runs
// different builds than the proposed update, but would reject the update as stale.
func beyond(have *wallet.GameBuilds, order *wallet.Release) bool {
	return have.RegistrySeq >= order.RegistrySeq && !runs(have, order)
}

// runs reports whether the shard has the same builds, canary share and enabled flag as
// the proposed update.
func runs(have *wallet.GameBuilds, order *wallet.Release) bool {
	if have.Enabled != order.Enabled || have.Live.Digest != order.Live.Digest || have.CanaryShareX10000 != order.CanaryShareX10000 {
		return false
	}
	if have.Canary == nil || order.Canary == nil {
		return have.Canary == nil && order.Canary == nil
	}
	return have.Canary.Digest == order.Canary.Digest
}

// waitsForModule starts fetching the modules of a release that this node lacks, and
// reports whether to delay the catalogue update until they arrive. The delay is at
// most ModuleWait. If a module is still missing after the update, its players get
// retryable errors and this node tries to transfer leadership.
func (r *reconciler) waitsForModule(want *registry.Desired) bool {
	missing := false
	for _, b := range []*registry.Build{want.Live, want.Canary} {
		if b != nil && want.Enabled && r.Game(b.Digest) == nil {
			r.Want(wallet.Hash(b.Digest))
			missing = true
		}
	}
	if !missing {
		return false
	}
	w := r.waits[want.Game]
	if w.seq != want.Seq {
		w = waiting{seq: want.Seq, since: time.Now()}
		r.waits[want.Game] = w
	}
	return time.Since(w.since) < r.cfg.ModuleWait
}

// order proposes a catalogue update to the shard and logs the result.
func (r *reconciler) order(ctx context.Context, op *wallet.Release) {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	_, err := r.shard.Submit(ctx, consensus.Propose(wallet.ID{}, op))
	var refusal *wallet.Refusal
	switch {
	case err == nil:
		r.cfg.Logger.Info("shard follows the registry", "shard", r.shard.Shard(), "game", op.Game, "registry_seq", op.RegistrySeq, "live_version", op.Live.Version,
			"least_stake_minor", op.MinStakeMinor, "greatest_stake_minor", op.MaxStakeMinor)
	case errors.As(err, &refusal) && refusal.Code == wallet.CodeStaleRelease:
		// Another node has already applied a newer registry state than ours.
		r.cfg.Logger.Debug("shard knows a newer release", "shard", r.shard.Shard(), "game", op.Game, "registry_seq", op.RegistrySeq)
	default:
		r.cfg.Logger.Warn("cannot apply a release to the shard; retrying", "shard", r.shard.Shard(), "game", op.Game, "registry_seq", op.RegistrySeq, "error", err)
	}
}

// release builds the ledger operation that puts a shard into the desired state.
func (r *reconciler) release(want *registry.Desired, leastMinor int64) *wallet.Release {
	op := &wallet.Release{
		Meta: wallet.Meta{Actor: r.cfg.Node, Reason: fmt.Sprintf("registry sequence %d", want.Seq)},
		Game: want.Game, RegistrySeq: want.Seq, Enabled: want.Enabled, CanaryShareX10000: want.CanaryShareX10000,
	}
	if want.Live != nil {
		op.Live = *buildOf(want.Live)
	}
	if want.Canary != nil {
		op.Canary = buildOf(want.Canary)
	}
	// If the game's minimum stake exceeds the cluster's maximum, the range shrinks to
	// that maximum. The module rejects that stake, so the game cannot be played.
	op.MinStakeMinor, op.MaxStakeMinor = min(leastMinor, r.cfg.MaxStakeMinor), r.cfg.MaxStakeMinor
	return op
}

func buildOf(b *registry.Build) *wallet.Build {
	out := &wallet.Build{Version: b.Version, Digest: wallet.Hash(b.Digest), MeterVersion: b.MeterVersion, FuelPerStep: b.FuelPerStep}
	for _, m := range b.Modes {
		out.Modes = append(out.Modes, wallet.Mode{ID: m.ID, Name: m.Name, CostX100: uint32(m.CostX100), MaxWinX: uint64(m.MaxWinX)})
	}
	return out
}

// found adds missing built-in games to the registry while this node is its leader.
func (s *Service) found(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		state, changed := s.cfg.Registry.Changed()
		// A new registry changes just before its leader is ready.
		if leads, _ := s.cfg.Registry.AwaitLead(ctx); leads {
			s.foundMissing(ctx, state)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-tick.C:
		}
	}
}

func (s *Service) foundMissing(ctx context.Context, state *registry.State) {
	var missing []registry.Release
	for _, r := range s.founded {
		if state.Game(r.Game) == nil {
			missing = append(missing, r)
		}
	}
	if len(missing) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	op := registry.BuiltIn(s.cfg.Node, missing)
	if _, err := s.cfg.Registry.Submit(ctx, op); err != nil {
		s.cfg.Logger.Warn("cannot record the built-in games; retrying", "error", err)
	}
}
