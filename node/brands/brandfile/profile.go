package brandfile

import (
	"bytes"
	"embed"
	"fmt"
	"io"
	"io/fs"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

//go:embed profiles/*.yaml
var builtIn embed.FS

// Profile holds the rules of a jurisdiction.
type Profile struct {
	Name                   string       `json:"name" yaml:"name"`
	MinCycleMS             Integer      `json:"min_cycle_ms" yaml:"min_cycle_ms"`
	RoundCostLimits        []CostLimit  `json:"round_cost_limits" yaml:"round_cost_limits"`
	NoFeatureBuy           bool         `json:"no_feature_buy" yaml:"no_feature_buy"`
	RealityCheckIntervalMS Integer      `json:"reality_check_interval_ms" yaml:"reality_check_interval_ms"`
	ConfirmIncreases       bool         `json:"confirm_increases" yaml:"confirm_increases"`
	GameSwitchMS           Integer      `json:"game_switch_ms,omitempty" yaml:"game_switch_ms,omitempty"` // absent if simultaneous games are allowed
	Presentation           Presentation `json:"presentation" yaml:"presentation"`
}

// CostLimit is the most that a round may cost in one currency.
type CostLimit struct {
	Currency             string  `json:"currency" yaml:"currency"`
	MaxRoundCostMinor    Integer `json:"max_round_cost_minor" yaml:"max_round_cost_minor"`
	HigherRoundCostMinor Integer `json:"higher_round_cost_minor" yaml:"higher_round_cost_minor,omitempty"` // for players with higher_stakes, or 0
}

// Presentation holds the rules that only a front end can follow.
type Presentation struct {
	NoAutoplay        bool `json:"no_autoplay" yaml:"no_autoplay"`
	NoTurbo           bool `json:"no_turbo" yaml:"no_turbo"`
	NoLossCelebration bool `json:"no_loss_celebration" yaml:"no_loss_celebration"`
	ShowNetPosition   bool `json:"show_net_position" yaml:"show_net_position"`
	ShowElapsedTime   bool `json:"show_elapsed_time" yaml:"show_elapsed_time"`
}

// BuiltInProfile returns the profile with the given name, in any letter case.
func BuiltInProfile(name string) (*edgereelv1.JurisdictionProfile, error) {
	text, err := builtIn.ReadFile("profiles/" + strings.ToUpper(name) + ".yaml")
	if err != nil {
		files, _ := builtIn.ReadDir("profiles") // the embed pattern guarantees the directory
		names := convert(files, func(f fs.DirEntry) string { return strings.TrimSuffix(f.Name(), ".yaml") })
		return nil, fmt.Errorf("there is no built-in profile %.64q: use %s, or write your own", name, strings.Join(names, ", "))
	}
	req, err := ReadProfile(bytes.NewReader(text))
	return req.GetProfile(), err
}

// ReadProfile parses a profile file into the request that sets it.
func ReadProfile(r io.Reader) (*edgereelv1.SetBrandRequest, error) {
	var p Profile
	turnedOff, err := decode(r, &p)
	return &edgereelv1.SetBrandRequest{Profile: p.message(), AllowRemoval: turnedOff}, err
}

func (p *Profile) message() *edgereelv1.JurisdictionProfile {
	shown := p.Presentation
	return &edgereelv1.JurisdictionProfile{
		Name: p.Name, MinCycleMs: int64(p.MinCycleMS), NoFeatureBuy: p.NoFeatureBuy, RealityCheckIntervalMs: int64(p.RealityCheckIntervalMS),
		RoundCostLimits: convert(p.RoundCostLimits, func(l CostLimit) *edgereelv1.RoundCostLimit {
			return &edgereelv1.RoundCostLimit{Currency: l.Currency, MaxRoundCostMinor: int64(l.MaxRoundCostMinor), HigherRoundCostMinor: int64(l.HigherRoundCostMinor)}
		}),
		ConfirmIncreases: p.ConfirmIncreases, GameSwitchMs: int64(p.GameSwitchMS),
		Presentation: &edgereelv1.PresentationRules{
			NoAutoplay: shown.NoAutoplay, NoTurbo: shown.NoTurbo, NoLossCelebration: shown.NoLossCelebration,
			ShowNetPosition: shown.ShowNetPosition, ShowElapsedTime: shown.ShowElapsedTime,
		},
	}
}

// ProfileOf converts an API message to its file form. It returns nil for nil.
func ProfileOf(m *edgereelv1.JurisdictionProfile) *Profile {
	if m == nil {
		return nil
	}
	shown := m.GetPresentation()
	return &Profile{
		Name: m.GetName(), MinCycleMS: Integer(m.GetMinCycleMs()), NoFeatureBuy: m.GetNoFeatureBuy(), RealityCheckIntervalMS: Integer(m.GetRealityCheckIntervalMs()),
		RoundCostLimits: convert(m.GetRoundCostLimits(), func(l *edgereelv1.RoundCostLimit) CostLimit {
			return CostLimit{Currency: l.GetCurrency(), MaxRoundCostMinor: Integer(l.GetMaxRoundCostMinor()), HigherRoundCostMinor: Integer(l.GetHigherRoundCostMinor())}
		}),
		ConfirmIncreases: m.GetConfirmIncreases(), GameSwitchMS: Integer(m.GetGameSwitchMs()),
		Presentation: Presentation{
			NoAutoplay: shown.GetNoAutoplay(), NoTurbo: shown.GetNoTurbo(), NoLossCelebration: shown.GetNoLossCelebration(),
			ShowNetPosition: shown.GetShowNetPosition(), ShowElapsedTime: shown.GetShowElapsedTime(),
		},
	}
}
