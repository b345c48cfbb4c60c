package brands

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/wallet/moneytext"
	"github.com/edgereel/edgereel/web/languages"
)

// maxPots limits the registry, which keeps the accounts of ended pots.
const maxPots = 256

const moveHint = "have two approvers move the money with `edgereel operator jackpots adjust`"

// setJackpots replaces the pools if the request has any list of them. Only resume_jackpots lifts
// the hold after a restore.
func (s *Store) setJackpots(current, next *wallet.Operator, req *edgereelv1.SetBrandRequest) error {
	set := next.Settings
	if req.GetResumeJackpots() && set.JackpotCluster != "" {
		set.JackpotCluster = s.Cluster
	}
	if req.GetJackpots() == nil {
		return nil
	}
	if set.Jackpots = jackpot.PoolsFrom(req.GetJackpots().GetPools()); len(set.Jackpots) > 0 {
		set.JackpotCluster = cmp.Or(set.JackpotCluster, s.Cluster)
	}
	if !req.GetJackpots().GetRemoveDisplayNames() {
		set.Jackpots = keepDisplayNames(current, next).Jackpots()
	}
	for i := range set.Jackpots {
		s.Registry.State().SetCapRule(&set.Jackpots[i])
	}
	for _, pool := range set.Jackpots {
		if err := cmp.Or(checkCurrency(next, pool.Currency), pool.Check()); err != nil {
			return err
		}
		for _, game := range pool.Games {
			if _, released := s.Registry.State().Desired(game); !released {
				return fmt.Errorf("jackpot %s names %.64q, which is not a released game: `edgereel games` lists them", pool.ID, game)
			}
		}
		for _, tier := range pool.Tiers {
			switch name := pool.DisplayName(tier.Name); {
			case languages.HasControl(name):
				return fmt.Errorf("the display_name of jackpot %s/%s has a line break or another control character", pool.ID, tier.Name)
			case languages.IsBlank(name):
				return fmt.Errorf("the display_name of jackpot %s/%s is blank: write a name, or leave it out", pool.ID, tier.Name)
			}
			if err := checkTerms(s.Registry.State().Jackpots(), current, potOf(next, &pool, tier), tier); err != nil {
				return err
			}
		}
	}
	return nil
}

// needsRecount reports whether the pots must be counted first, because a pot looks empty until its
// contributions are. A new tier may have the name of one that has just ended, and an omitted one may have a fund.
func needsRecount(current *wallet.Operator, req *edgereelv1.SetBrandRequest) bool {
	if current == nil || current.Settings.JackpotCluster == "" || req.GetJackpots() == nil {
		return false
	}
	next := editable(current)
	next.Settings.Jackpots = jackpot.PoolsFrom(req.GetJackpots().GetPools())
	unnamed := func(pot wallet.PotID) bool { return !slices.Contains(req.GetAllowRemoval(), pot.Pool+"/"+pot.Tier) }
	return len(potsOnlyIn(next, current)) > 0 || slices.ContainsFunc(potsOnlyIn(current, next), unnamed)
}

// checkTerms keeps one person from changing a pot's amount, or from making it easy to win. The
// terms of an ended pot are not stored, so it cannot return while it has money. A pot's lead counts
// like money towards a capped tier's chance, so it may be at most a hundredth of that tier's span.
func checkTerms(book jackpot.Book, current *wallet.Operator, pot wallet.PotID, tier wallet.JackpotTier) error {
	old, exists := tierOf(current, pot)
	if old.CapMinor == 0 { // with a cap, the rate also sets the odds
		old.RatePPM = tier.RatePPM
	}
	switch fundMinor := book.Pot(pot).FundMinor(); {
	case exists && old != tier:
		return fmt.Errorf("jackpot %s/%s cannot change its seed, odds or cap, or its rate if it has a cap: use a new pool id or tier name, and %s", pot.Pool, pot.Tier, moveHint)
	case !exists && fundMinor > 0:
		return fmt.Errorf("jackpot %s/%s has ended with %s in its pot: use a new pool id or tier name, and %s", pot.Pool, pot.Tier, money(current, fundMinor, pot.Currency), moveHint)
	case !exists && tier.CapMinor != 0 && book.Pot(pot).LeadMinor > tier.CapStepMinor():
		return fmt.Errorf("jackpot %s/%s has ended, and its earlier rounds would make a tier with this cap easier to win than its odds say: use a new pool id or tier name", pot.Pool, pot.Tier)
	case !exists && !hasRoom(book, pot):
		return fmt.Errorf("jackpot %s/%s would exceed the operator's limit of %d pots: reuse the pool id and tier name of an empty pot that has ended", pot.Pool, pot.Tier, maxPots)
	}
	return nil
}

func hasRoom(book jackpot.Book, pot wallet.PotID) bool {
	used := 0
	for _, p := range book.Pots {
		if p.ID == pot {
			return true
		}
		if p.ID.Operator == pot.Operator {
			used++
		}
	}
	return used < maxPots
}

func potOf(o *wallet.Operator, pool *wallet.JackpotPool, tier wallet.JackpotTier) wallet.PotID {
	return wallet.PotID{Operator: o.Operator, Pool: pool.ID, Currency: pool.Currency, Tier: tier.Name}
}

func tierOf(o *wallet.Operator, pot wallet.PotID) (wallet.JackpotTier, bool) {
	for _, pool := range o.Jackpots() {
		for _, tier := range pool.Tiers {
			if potOf(o, &pool, tier) == pot {
				return tier, true
			}
		}
	}
	return wallet.JackpotTier{}, false
}

func money(o *wallet.Operator, minor int64, code string) string {
	if currency, known := o.Currency(code); known {
		return moneytext.Of(minor, currency)
	}
	return moneytext.OfCode(minor, code)
}

// offerFields lists the fields of a request that can change what a pool's players get.
var offerFields = []string{"jackpots", "resume_jackpots", "catalogue", "remove_catalogue", "profile", "profile_name"}

// reviewJackpots refuses a valid profile whose pools must not take rounds, and returns warnings
// about the others. current may be nil.
func (s *Store) reviewJackpots(ctx context.Context, current, next *wallet.Operator, req *edgereelv1.SetBrandRequest) (warnings []string, _ error) {
	if !slices.ContainsFunc(changedFields(req), func(name string) bool { return slices.Contains(offerFields, name) }) {
		return nil, nil
	}
	state := s.Registry.State()
	for _, pool := range next.Jackpots() {
		if pool.Paused {
			continue
		}
		best, err := s.Returns.checkPool(ctx, state, next, &pool)
		if err != nil {
			return nil, err
		}
		if req.GetJackpots() != nil {
			warnings = append(warnings, poolWarnings(next, &pool, best)...)
		}
	}
	return append(warnings, s.changeWarnings(current, next, req)...), nil
}

func (s *Store) changeWarnings(current, next *wallet.Operator, req *edgereelv1.SetBrandRequest) (warnings []string) {
	for _, pot := range potsOnlyIn(current, next) {
		warnings = append(warnings, fmt.Sprintf("jackpot %s/%s has ended, and its pot is still owed to players: %s", pot.Pool, pot.Tier, moveHint))
	}
	warnings = append(warnings, displayNameWarnings(current, next)...)
	if req.GetJackpots() != nil && hasDisplayNames(next.Jackpots()) && !hasDisplayNames(jackpot.PoolsFrom(req.GetJackpots().GetPools())) {
		warnings = append(warnings, "the tiers keep their display names, because the request has none: to remove them all, set remove_display_names")
	}
	switch {
	case len(next.Jackpots()) == 0:
	case next.JackpotsHeld(s.Cluster):
		warnings = append(warnings, "the jackpots are held since a restore, until an administrator runs `edgereel operator set "+next.Operator+" --resume-jackpots`")
	case req.GetJackpots() == nil && (req.GetCatalogue() != nil || req.GetRemoveCatalogue()):
		warnings = append(warnings, `the operator keeps its jackpots: to end them, set a catalogue with "jackpots: []" and --allow-removal`)
	}
	return warnings
}

func poolWarnings(o *wallet.Operator, pool *wallet.JackpotPool, best modeReturn) (warnings []string) {
	if best.rtp != nil && best.exceedsStake(jackpot.PeakShare(pool)) {
		warnings = append(warnings, fmt.Sprintf("jackpot %s returns more than 100%% to a player who plays only while a pot is near its cap; other players' contributions pay for that", pool.ID))
	}
	uncapped := func(t wallet.JackpotTier) bool { return t.CapMinor == 0 }
	if pool.CapRule == wallet.CapRuleShard && len(slices.DeleteFunc(slices.Clone(pool.Tiers), uncapped)) > 1 {
		warnings = append(warnings, fmt.Sprintf("jackpot %s has several capped tiers, so a full pot can take thousands of rounds to drop until an administrator switches the cluster to cap rule 3", pool.ID))
	}
	exceedsMaxCost := false
	for _, game := range pool.Games {
		offer, offered := o.HighestOffer(game, pool.Currency)
		if limit := offer.Bets.MaxRoundCostMinor; !offered {
			warnings = append(warnings, fmt.Sprintf("jackpot %s names %s, which the operator does not offer in %s", pool.ID, game, pool.Currency))
		} else if limit == 0 || limit > pool.MaxCostMinor() {
			exceedsMaxCost = true
		}
	}
	if exceedsMaxCost {
		warnings = append(warnings, fmt.Sprintf("jackpot %s counts only the first %s of a round's cost: set max_round_cost_minor if a round can cost more", pool.ID, money(o, pool.MaxCostMinor(), pool.Currency)))
	}
	return warnings
}
