// Package shardsettings decides which settings a shard lacks. A setting is state that applies
// to the whole cluster, but that every shard stores for itself: the approval policy,
// operators, games and player blocks.
//
// [Missing] is the only place that turns settings into ledger operations. Its callers differ
// only in where they get the settings that they want. A leader gets them from the registry,
// an added shard from the other shards, and a restore or a recovery from all the shards that
// survived. The package does no I/O.
package shardsettings

import (
	"cmp"

	"github.com/edgereel/edgereel/wallet"
)

// Settings is what a shard should have. An absent entry asks for no change, so the zero value
// asks for nothing.
type Settings struct {
	// Version is the lowest ledger version to run at. It must be 0 for a running cluster, whose
	// leaders activate a version only after all voters support it.
	Version        uint8
	RequiresTokens bool
	Operators      map[string]*wallet.Operator
	Games          map[string]Game
	// Quarantined lists the modules that must not start rounds.
	Quarantined []wallet.Hash
	// Players holds the blocks in the player directory, by lookup digest.
	Players map[wallet.Hash]wallet.BlockState
	// Wallets holds the blocks of the shard's own wallets.
	Wallets map[wallet.ID]Wallet
	// Erasures concerns the shard's own wallets and claims.
	Erasures Erasures
	// Claims holds entries of the shard's part of the player directory.
	Claims []wallet.Claim
}

// Game is the state of one game.
type Game struct {
	// Release has the RegistrySeq 0 if the registry does not manage the game.
	Release wallet.Release
	// Entry is the release in the form of the operation that halts the game.
	Entry  wallet.Catalogue
	Halted bool
	// HaltedBy is zero unless the reason of the halt is known.
	HaltedBy wallet.Meta
}

// Of returns a shard's settings, except for the blocks, which can be numerous.
func Of(sh *wallet.Shard) Settings { return WithGames(sh, func(string) bool { return true }) }

// WithGames is like [Of], but has only the games for which keep returns true.
func WithGames(sh *wallet.Shard, keep func(game string) bool) Settings {
	s := Settings{
		Version: sh.Head().Version, RequiresTokens: sh.RequiresTokens(), Quarantined: sh.Quarantined(),
		Operators: map[string]*wallet.Operator{}, Games: gamesOf(sh, keep),
	}
	for _, profile := range sh.OperatorProfiles() {
		profile.Meta = wallet.Meta{}
		s.Operators[profile.Operator] = &profile
	}
	return s
}

func gamesOf(sh *wallet.Shard, keep func(game string) bool) map[string]Game {
	games := map[string]Game{}
	for _, entry := range sh.Games() {
		if !keep(entry.Game) {
			continue
		}
		release, halted := sh.ReleaseOf(entry.Game)
		release.Meta, entry.Meta = wallet.Meta{}, wallet.Meta{}
		games[entry.Game] = Game{Release: release, Entry: entry, Halted: halted, HaltedBy: sh.HaltOf(entry.Game)}
	}
	return games
}

// Merge combines the settings of several shards of one ledger, except for their Wallets, Erasures
// and Claims. The newer value wins. If nothing says which value is newer, the stricter one wins, so a
// game that any shard has halted is halted. Among equals, the earlier argument wins.
func Merge(all ...Settings) Settings {
	m := Settings{Operators: map[string]*wallet.Operator{}, Games: map[string]Game{}, Players: map[wallet.Hash]wallet.BlockState{}}
	for _, s := range all {
		m.Version, m.RequiresTokens = max(m.Version, s.Version), m.RequiresTokens || s.RequiresTokens
		m.Quarantined = append(m.Quarantined, s.Quarantined...)
		for name, profile := range s.Operators {
			m.Operators[name] = MergeProfiles(m.Operators[name], profile)
		}
		for name, game := range s.Games {
			held, known := m.Games[name]
			if !known || game.Release.RegistrySeq > held.Release.RegistrySeq {
				held.Release, held.Entry = game.Release, game.Entry
			}
			held.Halted = held.Halted || game.Halted
			held.HaltedBy = cmp.Or(held.HaltedBy, game.HaltedBy)
			m.Games[name] = held
		}
		for player, blocks := range s.Players {
			m.Players[player] = MergeBlocks(m.Players[player], blocks)
		}
	}
	return m
}

// For adapts the merged settings of all shards to one of them, whose newest settings are own.
// An incident quarantines a module only in its own shard, so a shard that already had games
// keeps to its own quarantines.
func (s Settings) For(own Settings) Settings {
	m := Merge(own, s)
	if len(own.Games) > 0 {
		m.Quarantined = own.Quarantined
	}
	return m
}

// MergeProfiles combines two shards' copies of a profile. Without revisions nothing says which
// is newer, so the stricter values win. a may be nil.
func MergeProfiles(a, b *wallet.Operator) *wallet.Operator {
	switch {
	case a == nil || a.Revision() < b.Revision():
		return b
	case a.Revision() > 0:
		return a
	}
	merged := *a
	merged.MinCycleMS, merged.SecondApprover = max(a.MinCycleMS, b.MinCycleMS), a.SecondApprover || b.SecondApprover
	return &merged
}
