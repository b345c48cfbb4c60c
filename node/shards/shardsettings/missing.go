package shardsettings

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Missing returns the operations that give a shard the wanted settings, in the order in which
// they must be applied. It only reads the shard. No operation replaces a setting with an older
// one, resumes a game or lifts a quarantine.
//
// The operations carry meta, unless a wanted profile or release has a Meta of its own. If there
// are blocks, meta needs an actor and a reason, and their proposer must call [wallet.Shard.WithNewKeys].
func Missing(sh *wallet.Shard, want Settings, meta wallet.Meta) ([]wallet.Op, error) {
	var ops []wallet.Op
	if want.Version > sh.Head().Version {
		ops = append(ops, &wallet.Activate{Meta: meta, Version: want.Version})
	}
	if want.RequiresTokens && !sh.RequiresTokens() {
		ops = append(ops, &wallet.RequireTokens{Meta: meta})
	}
	for _, name := range slices.Sorted(maps.Keys(want.Operators)) {
		if wanted := want.Operators[name]; lacksProfile(sh, wanted) {
			profile := wanted.ForShards()
			profile.Meta = cmp.Or(profile.Meta, meta)
			ops = append(ops, profile)
		}
	}
	quarantines := missingQuarantines(sh, want)
	canQuarantine := max(want.Version, sh.Head().Version) >= wallet.VersionOf(&wallet.Quarantine{})
	ops = append(ops, missingGames(sh, want, meta, quarantines, canQuarantine)...)
	if canQuarantine {
		for _, digest := range quarantines {
			ops = append(ops, &wallet.Quarantine{Meta: meta, Digest: digest})
		}
	}
	ops = append(ops, missingErasures(sh, want.Erasures, meta)...)
	ops = append(ops, missingClaims(sh, want.Claims, meta)...)
	blocks, err := missingBlocks(sh, want, meta)
	return append(ops, blocks...), err
}

func lacksProfile(sh *wallet.Shard, want *wallet.Operator) bool {
	have, _ := sh.OperatorProfile(want.Operator)
	have.Meta = want.Meta
	return want.Revision() > have.Revision() || have.Revision() == 0 && !equal(&have, want)
}

func missingQuarantines(sh *wallet.Shard, want Settings) (missing []wallet.Hash) {
	own := sh.Quarantined()
	for _, digest := range want.Quarantined {
		if !slices.Contains(own, digest) && !slices.Contains(missing, digest) {
			missing = append(missing, digest)
		}
	}
	return missing
}

// missingGames leaves out a running game that the registry does not manage, because every
// leader adds the built-in games itself. Before ledger version 7, a halt takes the place of a
// missing quarantine.
func missingGames(sh *wallet.Shard, want Settings, meta wallet.Meta, quarantines []wallet.Hash, canQuarantine bool) (ops []wallet.Op) {
	if len(want.Games) == 0 {
		return nil
	}
	held := gamesOf(sh, func(game string) bool {
		_, wanted := want.Games[game]
		return wanted
	})
	barred := func(b *wallet.Build) bool { return b != nil && slices.Contains(quarantines, b.Digest) }
	for _, name := range slices.Sorted(maps.Keys(want.Games)) {
		game := want.Games[name]
		have, known := held[name]
		if LacksRelease(have.Release, game.Release) {
			game.Release.Meta = cmp.Or(game.Release.Meta, meta)
			ops = append(ops, &game.Release)
		} else if known {
			game.Release, game.Entry = have.Release, have.Entry
		}
		quarantined := barred(&game.Release.Live) || barred(game.Release.Canary)
		halt := game.Halted || quarantined && !canQuarantine
		// A leader cannot add a built-in game once its module is quarantined.
		add := quarantined && !known && game.Release.RegistrySeq == 0
		if (halt && !have.Halted || add) && !game.Entry.Digest.IsZero() {
			game.Entry.Meta, game.Entry.Enabled = meta, !halt
			if game.Halted {
				// The reason for copying a halt must not pass for the reason of the halt.
				game.Entry.Meta = cmp.Or(game.HaltedBy, wallet.Meta{Actor: meta.Actor})
			}
			ops = append(ops, &game.Entry)
		}
	}
	return ops
}

// LacksRelease reports whether the ledger would accept want in place of have. At the same
// registry sequence, it accepts only other stake limits, other replaced builds and newer fuel meters.
func LacksRelease(have, want wallet.Release) bool {
	if want.RegistrySeq != have.RegistrySeq || want.RegistrySeq == 0 {
		return want.RegistrySeq > have.RegistrySeq
	}
	have.Meta = want.Meta
	if equal(&have, &want) {
		return false
	}
	have.MinStakeMinor, have.MaxStakeMinor, have.StakeLimits = want.MinStakeMinor, want.MaxStakeMinor, want.StakeLimits
	have.Live, have.Replaced = raiseMeter(have.Live, want.Live), want.Replaced
	if have.Canary != nil && want.Canary != nil {
		have.Canary = new(raiseMeter(*have.Canary, *want.Canary))
	}
	return equal(&have, &want)
}

func raiseMeter(b, to wallet.Build) wallet.Build {
	if to.MeterVersion > b.MeterVersion {
		b.MeterVersion, b.FuelPerStep = to.MeterVersion, to.FuelPerStep
	}
	return b
}

func equal(a, b wallet.Op) bool { return bytes.Equal(wallet.EncodeOp(a), wallet.EncodeOp(b)) }
