package brands

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

const removalHint = `Include what should stay. To stop a game and keep its settings, give it "paused: true". ` +
	"To remove a limit or a pause, set it to 0, false or []. " +
	"To remove a pin, a jackpot or a game with settings of its own, name it in --allow-removal (allow_removal in the API)."

// checkRemovals refuses a change that ends a protection or a funded jackpot which the request does
// not name. A profile, a catalogue and the pools are each replaced as a whole, so an omission could do that.
func (s *Store) checkRemovals(current, next *wallet.Operator, req *edgereelv1.SetBrandRequest) error {
	removed := s.removedFromJackpots(current, next)
	before, after := editable(current).Settings, next.Settings
	if req.GetProfileName() != none {
		removed = append(removed, removedRules("", rulesMessage(before.Rules).ProtoReflect(), rulesMessage(after.Rules).ProtoReflect())...)
	}
	if before.Catalogue != nil && req.GetCatalogue() != nil {
		removed = append(removed, removedFromCatalogue(before.Catalogue, after.Catalogue)...)
	}
	slices.Sort(removed)
	allowed := slices.Sorted(slices.Values(req.GetAllowRemoval()))
	unnamed := slices.DeleteFunc(slices.Compact(removed), func(name string) bool {
		_, named := slices.BinarySearch(allowed, name)
		return named
	})
	if len(unnamed) == 0 {
		return nil
	}
	return api.RefuseWithHint("invalid", removalHint,
		"the change omits these settings, and would remove them from operator %s: %s", current.Operator, strings.Join(unnamed, ","))
}

func removedRules(prefix string, before, after protoreflect.Message) (names []string) {
	before.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		if name := prefix + string(field.Name()); field.Message() != nil && !field.IsList() {
			names = append(names, removedRules(name+"/", value.Message(), after.Get(field).Message())...)
		} else if !after.Has(field) {
			names = append(names, name)
		}
		return true
	})
	return names
}

// removedFromCatalogue ignores the currencies that are no longer offered, because adding one again
// means writing its limits. A game that is left out counts if it could return with fewer restrictions.
func removedFromCatalogue(before, after *wallet.OperatorCatalogue) (names []string) {
	note := func(name string, had, has bool) {
		if had && !has {
			names = append(names, name)
		}
	}
	oldGames := map[string]wallet.OfferedGame{}
	for _, g := range before.Games {
		oldGames[g.Game] = g
	}
	for _, g := range after.Games {
		old, prefix := oldGames[g.Game], "games/"+g.Game+"/"
		delete(oldGames, g.Game)
		note(prefix+"paused", old.Paused, g.Paused)
		note(prefix+"version", old.Version != "", g.Version != "")
		note(prefix+"modes", len(old.Modes) > 0, len(g.Modes) > 0)
		oldBets, oldOwnBets, ownBets := byCurrency(before.Bets, old.Bets), byCurrency(old.Bets), byCurrency(g.Bets)
		hasBets := len(g.Bets)+len(after.Bets) > 0
		note("bets", len(before.Bets) > 0, hasBets)
		note(prefix+"bets", len(old.Bets) > 0, hasBets)
		for currency, bets := range byCurrency(after.Bets, g.Bets) {
			entry := "bets/" + currency + "/"
			if _, own := ownBets[currency]; own {
				entry = prefix + entry
			} else if _, wasOwn := oldOwnBets[currency]; wasOwn { // the catalogue's bets may be looser
				names = append(names, prefix+"bets")
				continue
			}
			note(entry+"levels_minor", len(oldBets[currency].LevelsMinor) > 0, len(bets.LevelsMinor) > 0)
			note(entry+"max_round_cost_minor", oldBets[currency].MaxRoundCostMinor > 0, bets.MaxRoundCostMinor > 0)
		}
	}
	for _, leftOut := range oldGames {
		if hasOwnSettings(leftOut) {
			names = append(names, "games/"+leftOut.Game)
		}
	}
	if len(after.Games) == 0 {
		note("bets", len(before.Bets) > 0, len(after.Bets) > 0)
	}
	return names
}

func hasOwnSettings(g wallet.OfferedGame) bool {
	return g.Version != "" || len(g.Modes) > 0 || len(g.Bets) > 0
}

// byCurrency lets a later list replace the bets of an earlier one.
func byCurrency(lists ...[]wallet.Bets) map[string]wallet.Bets {
	all := map[string]wallet.Bets{}
	for _, b := range slices.Concat(lists...) {
		all[b.Currency] = b
	}
	return all
}

func (s *Store) removedFromJackpots(current, next *wallet.Operator) (names []string) {
	for _, pot := range potsOnlyIn(current, next) {
		if s.Registry.State().Jackpots().Pot(pot).FundMinor() > 0 {
			names = append(names, pot.Pool+"/"+pot.Tier)
		}
	}
	for _, pool := range current.Jackpots() {
		resumes := func(p wallet.JackpotPool) bool { return p.ID == pool.ID && !p.Paused }
		if pool.Paused && slices.ContainsFunc(next.Jackpots(), resumes) {
			names = append(names, "jackpots/"+pool.ID+"/paused")
		}
	}
	return names
}

// potsOnlyIn returns the pots of an operator that another revision lacks. o may be nil.
func potsOnlyIn(o, other *wallet.Operator) (pots []wallet.PotID) {
	for _, pool := range o.Jackpots() {
		for _, tier := range pool.Tiers {
			if _, kept := tierOf(other, potOf(o, &pool, tier)); !kept {
				pots = append(pots, potOf(o, &pool, tier))
			}
		}
	}
	return pots
}
