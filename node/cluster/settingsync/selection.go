package settingsync

import (
	"hash/crc32"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// perPart is about how many operators and games a new shard can commit within one call, if its
// voters are on different continents.
const perPart = 25

// selection limits a response to some of a shard's settings, because all of them may exceed a
// message. The zero value selects all.
type selection struct {
	// Operator selects one profile, and no game.
	Operator string `json:"operator,omitempty"`
	// Brief selects no game, and of a managed operator's settings only the revision, the currencies
	// and whether it is seamless.
	Brief bool `json:"brief,omitempty"`
	// Part selects one of Parts shares of the operators and games.
	Part  uint32 `json:"part,omitempty"`
	Parts uint32 `json:"parts,omitempty"`
}

func (sel selection) inPart(name string) bool {
	return sel.Parts == 0 || crc32.ChecksumIEEE([]byte(name))%sel.Parts == sel.Part
}

// of returns the selected settings. The last part has the quarantines, together with the games that
// the registry does not manage, because [shardsettings.Missing] must see both at once.
func (sel selection) of(sh *wallet.Shard) shardsettings.Settings {
	withGames, last := sel.Operator == "" && !sel.Brief, sel.Part+1 >= sel.Parts
	settings := shardsettings.WithGames(sh, func(game string) bool {
		if !withGames {
			return false
		}
		if builds, _ := sh.BuildsOf(game); builds.RegistrySeq == 0 {
			return last
		}
		return sel.inPart(game)
	})
	if !withGames || !last {
		settings.Quarantined = nil
	}
	for name, profile := range settings.Operators {
		switch set := profile.Settings; {
		case sel.Operator != "" && name != sel.Operator, !sel.inPart(name):
			delete(settings.Operators, name)
		case sel.Brief && set != nil:
			profile.Settings = &wallet.OperatorSettings{Revision: set.Revision, ChangedAtMS: set.ChangedAtMS, Currencies: set.Currencies, SeamlessCluster: set.SeamlessCluster}
		}
	}
	return settings
}
