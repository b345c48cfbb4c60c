package brands

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for hosts without a time zone database

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// This file has the checks that depend on more than the profile. A shard does not repeat
// them, so a later release of a game cannot make a stored profile invalid.

const (
	maxFrameOrigins = 32
	maxOriginBytes  = 128
	nameHint        = "use 1 to 63 letters, digits, dashes and underscores"
)

var (
	namePattern = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$`)
	// originPattern admits only text that is one source in a Content-Security-Policy header.
	originPattern = regexp.MustCompile(`^https?://(\*\.[a-z0-9-]+\.)?[a-z0-9-]+(\.[a-z0-9-]+)*(:([0-9]{1,5}|\*))?$`)
	// zonePattern excludes a host's own files, such as localtime and posix/UTC.
	zonePattern = regexp.MustCompile(`^[A-Z][\w+-]*(/[A-Z][\w+-]*)*$`)
)

func parseOrigins(list []string) (origins []string, err error) {
	if slices.Equal(list, []string{none}) {
		return nil, nil
	}
	if len(list) > maxFrameOrigins {
		return nil, fmt.Errorf("there are %d frame origins; the limit is %d", len(list), maxFrameOrigins)
	}
	for _, text := range list {
		origin := strings.ToLower(strings.TrimSuffix(strings.TrimSpace(text), "/"))
		if len(origin) > maxOriginBytes || !originPattern.MatchString(origin) {
			return nil, fmt.Errorf("%.64q is not an origin: write https://casino.example or https://*.casino.example, without a path, in at most %d ASCII characters", text, maxOriginBytes)
		}
		origins = append(origins, origin)
	}
	slices.Sort(origins)
	return slices.Compact(origins), nil
}

func checkTimeZone(name string) error {
	if name == "" || name != "Local" && zonePattern.MatchString(name) {
		if _, err := time.LoadLocation(name); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%.64q is not an IANA time zone, such as Europe/London", name)
}

func checkProfile(p *edgereelv1.JurisdictionProfile) error {
	if !namePattern.MatchString(p.GetName()) {
		return fmt.Errorf("the profile needs a name: %s", nameHint)
	}
	for _, l := range p.GetRoundCostLimits() {
		if err := checkCurrency(l.GetCurrency()); err != nil {
			return err
		}
	}
	return nil
}

func checkCurrency(code string) error {
	if _, known := wallet.LookUpCurrency(code); !known {
		return fmt.Errorf("%.16q is not a supported currency: use an ISO 4217 code such as EUR", code)
	}
	return nil
}

// checkCatalogue compares a catalogue with the released games and the jurisdiction's rules, so
// that a mistake does not silently withdraw a game. c may be nil.
func checkCatalogue(c *wallet.OperatorCatalogue, rules wallet.JurisdictionRules, games *registry.State) error {
	if c == nil {
		return nil
	}
	// The ledger's limits come first, because they bound the work below.
	alone := wallet.Operator{Operator: "catalogue", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: c}}
	if err := cmp.Or(alone.Check(), checkCurrencies(c.Bets)); err != nil {
		return err
	}
	licensed := &wallet.Operator{Settings: &wallet.OperatorSettings{Rules: rules, Catalogue: c}}
	for _, g := range c.Games {
		released, _ := games.Desired(g.Game)
		build := cmp.Or(released.Live, released.Canary)
		if build == nil {
			return fmt.Errorf("there is no released game %q: `edgereel games` lists them", g.Game)
		}
		if err := cmp.Or(checkCurrencies(g.Bets), checkModes(g, build, cmp.Or(released.Canary, build))); err != nil {
			return err
		}
		for _, b := range slices.Concat(g.Bets, c.Bets) {
			offer, _ := alone.Offer(g.Game, b.Currency)
			for _, level := range offer.Bets.LevelsMinor {
				if multiple := max(build.StakeMultipleMinor, 1); level%multiple != 0 {
					return fmt.Errorf("game %s takes only multiples of %d, and %s has the level %d: change it, or give the game its own bets", g.Game, multiple, b.Currency, level)
				}
			}
		}
		if err := checkPlayable(licensed, g, slices.Concat(build.Modes, cmp.Or(released.Canary, build).Modes)); err != nil {
			return err
		}
	}
	return nil
}

// checkPlayable returns an error if no round of a game could start in any currency.
func checkPlayable(o *wallet.Operator, g wallet.OfferedGame, modes []registry.Mode) error {
	bets, profile := slices.Concat(g.Bets, o.Settings.Catalogue.Bets), o.Settings.Rules.Name
	if len(bets) == 0 {
		bets = []wallet.Bets{{}} // any currency
	}
	cause := fmt.Sprintf("profile %s allows none of its currencies", profile)
	for _, b := range bets {
		offer, offered := o.Offer(g.Game, b.Currency)
		allowed := slices.DeleteFunc(slices.Clone(modes), func(m registry.Mode) bool { return !offer.AllowsMode(m.Name, uint32(m.CostX100)) })
		belowStake := slices.ContainsFunc(allowed, func(m registry.Mode) bool { return m.CostX100 < 100 })
		switch levels, limitMinor := offer.Bets.LevelsMinor, offer.Bets.MaxRoundCostMinor; {
		case !offered:
		case len(allowed) == 0:
			cause = fmt.Sprintf("profile %s allows none of its modes", profile)
		case len(levels) > 0 && limitMinor > 0 && levels[0] > limitMinor && !belowStake:
			cause = fmt.Sprintf("its lowest level in %s is %d, and a round may cost at most %d", b.Currency, levels[0], limitMinor)
		default:
			return nil
		}
	}
	return fmt.Errorf("nobody could play game %s: %s", g.Game, cause)
}

func checkCurrencies(list []wallet.Bets) error {
	for _, b := range list {
		if err := checkCurrency(b.Currency); err != nil {
			return err
		}
	}
	return nil
}

func checkModes(g wallet.OfferedGame, live, canary *registry.Build) error {
	var known []string
	for _, m := range slices.Concat(live.Modes, canary.Modes) {
		if !slices.Contains(known, m.Name) {
			known = append(known, m.Name)
		}
	}
	for _, name := range g.Modes {
		if !slices.Contains(known, name) {
			return fmt.Errorf("game %s has no mode %.64q: use %s", g.Game, name, strings.Join(known, ", "))
		}
	}
	return nil
}
