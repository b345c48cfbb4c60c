package brands

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/wallet"
)

func hasDisplayNames(pools []wallet.JackpotPool) bool {
	return slices.ContainsFunc(pools, func(p wallet.JackpotPool) bool { return p.DisplayNames != nil })
}

// copyDisplayNames gives a pool's tiers the display names that they have in a profile, which may be nil.
func copyDisplayNames(pool *wallet.JackpotPool, from *wallet.Operator) {
	pool.DisplayNames = nil
	for _, source := range from.Jackpots() {
		if source.ID != pool.ID || source.Currency != pool.Currency || source.DisplayNames == nil {
			continue
		}
		names := make([]string, len(pool.Tiers))
		for i, tier := range pool.Tiers {
			if at := slices.IndexFunc(source.Tiers, func(t wallet.JackpotTier) bool { return t.Name == tier.Name }); at >= 0 {
				names[i] = source.DisplayNames[at]
			}
		}
		if strings.Join(names, "") != "" {
			pool.DisplayNames = names
		}
	}
}

// keepDisplayNames returns next, with the display names of current if it has none of its own.
func keepDisplayNames(current, next *wallet.Operator) *wallet.Operator {
	if hasDisplayNames(next.Jackpots()) {
		return next
	}
	return next.WithPools(func(p *wallet.JackpotPool) { copyDisplayNames(p, current) })
}

// displayNameWarnings names the tiers that continue without their display name.
func displayNameWarnings(current, next *wallet.Operator) (warnings []string) {
	for _, pool := range next.Jackpots() {
		before := pool
		copyDisplayNames(&before, current)
		for i, name := range before.DisplayNames {
			if name != "" && (pool.DisplayNames == nil || pool.DisplayNames[i] == "") {
				warnings = append(warnings, fmt.Sprintf("the display_name %q of jackpot %s/%s was removed", name, pool.ID, pool.Tiers[i].Name))
			}
		}
	}
	return warnings
}
