package brandfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Pool is a progressive jackpot.
type Pool struct {
	ID       string   `json:"id" yaml:"id"`
	Name     string   `json:"name,omitempty" yaml:"name,omitempty"` // the title that players see
	Currency string   `json:"currency" yaml:"currency"`
	Games    []string `json:"games" yaml:"games,flow"`
	Paused   bool     `json:"paused,omitempty" yaml:"paused,omitempty"`
	Tiers    []Tier   `json:"tiers" yaml:"tiers"`
}

// Tier holds the terms of one pot.
type Tier struct {
	Name      string  `json:"name" yaml:"name"`
	RatePPM   Rate    `json:"rate_ppm" yaml:"rate_ppm"`                         // the millionths of a round's cost that go into the pot
	SeedMinor Integer `json:"seed_minor" yaml:"seed_minor"`                     // the amount at which the pot starts
	OddsMinor Integer `json:"odds_minor,omitempty" yaml:"odds_minor,omitempty"` // the mean turnover between wins
	CapMinor  Integer `json:"cap_minor,omitempty" yaml:"cap_minor,omitempty"`   // instead of odds: the amount by which the pot must drop

	DisplayName string `json:"display_name,omitempty" yaml:"display_name,omitempty"` // the name that players see
}

// Rate is an [Integer] that counts millionths.
type Rate int64

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Rate) UnmarshalYAML(node *yaml.Node) error {
	if (*Integer)(r).UnmarshalYAML(node) != nil {
		return fmt.Errorf("line %d: %.32q is not a whole number: write a rate in millionths (5000 for 0.5%%)", node.Line, node.Value)
	}
	return nil
}

func (p Pool) message() *edgereelv1.JackpotPool {
	return &edgereelv1.JackpotPool{
		Id: p.ID, Name: p.Name, Currency: p.Currency, Games: p.Games, Paused: p.Paused,
		Tiers: convert(p.Tiers, func(t Tier) *edgereelv1.JackpotTier {
			return &edgereelv1.JackpotTier{Name: t.Name, RatePpm: int64(t.RatePPM), SeedMinor: int64(t.SeedMinor), OddsMinor: int64(t.OddsMinor), CapMinor: int64(t.CapMinor), DisplayName: t.DisplayName}
		}),
	}
}

func poolOf(m *edgereelv1.JackpotPool) Pool {
	return Pool{
		ID: m.GetId(), Name: m.GetName(), Currency: m.GetCurrency(), Games: m.GetGames(), Paused: m.GetPaused(),
		Tiers: convert(m.GetTiers(), func(t *edgereelv1.JackpotTier) Tier {
			return Tier{Name: t.GetName(), RatePPM: Rate(t.GetRatePpm()), SeedMinor: Integer(t.GetSeedMinor()), OddsMinor: Integer(t.GetOddsMinor()), CapMinor: Integer(t.GetCapMinor()), DisplayName: t.GetDisplayName()}
		}),
	}
}
