package brands

import (
	"cmp"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// AddRules adds the current rules of their games to a wallet's sessions. registered returns an
// operator's profile in the registry or nil, and may itself be nil.
func AddRules(shard *wallet.Shard, id wallet.ID, sessions []*edgereelv1.Session, registered func(operator string) *wallet.Operator) {
	for _, session := range sessions {
		r := shard.GameRules(id, session.GetGame())
		if r.Pool != nil && registered != nil {
			operator, _, _ := shard.Owner(id)
			r.Pool = new(*r.Pool)
			copyDisplayNames(r.Pool, registered(operator))
		}
		session.Rules = &edgereelv1.GameRules{
			BetLevelsMinor: r.LevelsMinor, DefaultBetMinor: r.DefaultMinor, MinStakeMinor: r.MinStakeMinor, MaxStakeMinor: r.MaxStakeMinor,
			MaxRoundCostMinor: r.MaxRoundCostMinor, Modes: r.Modes, MinCycleMs: r.MinCycleMS, RealityCheckIntervalMs: r.RealityCheckIntervalMS,
			Presentation: presentationMessage(r.Presentation), Jackpot: jackpot.Describe(r.Pool),
		}
	}
}

// Summary converts a profile to its API message, without the catalogue and the jackpots.
func (s *Store) Summary(o *wallet.Operator) *edgereelv1.Brand {
	set := cmp.Or(o.Settings, &wallet.OperatorSettings{})
	return &edgereelv1.Brand{
		Area:     cmp.Or(set.Area, &wallet.OperatorArea{}).Name,
		Operator: o.Operator, Jurisdiction: o.Jurisdiction, MinCycleMs: o.MinCycleMS, SecondApprover: o.SecondApprover,
		Revision: set.Revision, ChangedAtMs: set.ChangedAtMS, Profile: rulesMessage(set.Rules), HasCatalogue: set.Catalogue != nil,
		FrameOrigins: set.FrameOrigins, TimeZone: cmp.Or(set.TimeZone, "UTC"),
		AbandonedAfterMs: set.AbandonedAfterMS, RealityCheckIntervalMs: o.RealityCheckIntervalMS(), Currencies: currencyMessages(set.Currencies),
		Seamless: o.Seamless(), OutboxHeld: s.holdsOutbox(o), JackpotsHeld: o.JackpotsHeld(s.Cluster),
		Languages: s.languageTags(o.Operator),
	}
}

// Message converts a profile to its API message. If the operator has no catalogue, the
// message has one with every released game.
func (s *Store) Message(o *wallet.Operator) *edgereelv1.Brand {
	m := s.Summary(o)
	for _, pool := range o.Jackpots() {
		m.Jackpots = append(m.Jackpots, jackpot.PoolMessage(&pool))
	}
	m.Catalogue = &edgereelv1.Catalogue{}
	if !m.GetHasCatalogue() {
		for _, released := range s.Registry.State().AllDesired() {
			if released.Enabled {
				m.Catalogue.Games = append(m.Catalogue.Games, &edgereelv1.CatalogueGame{Game: released.Game})
			}
		}
		return m
	}
	m.Catalogue.Bets = betsMessages(o.Settings.Catalogue.Bets)
	for _, g := range o.Settings.Catalogue.Games {
		m.Catalogue.Games = append(m.Catalogue.Games, &edgereelv1.CatalogueGame{
			Game: g.Game, Version: g.Version, Modes: g.Modes, Bets: betsMessages(g.Bets), Paused: g.Paused,
		})
	}
	return m
}

func betsMessages(list []wallet.Bets) (messages []*edgereelv1.Bets) {
	for _, b := range list {
		messages = append(messages, &edgereelv1.Bets{Currency: b.Currency, LevelsMinor: b.LevelsMinor, DefaultMinor: b.DefaultMinor, MaxRoundCostMinor: b.MaxRoundCostMinor})
	}
	return messages
}

func rulesMessage(r wallet.JurisdictionRules) *edgereelv1.JurisdictionProfile {
	if r.Name == "" {
		return nil
	}
	m := &edgereelv1.JurisdictionProfile{
		Name: r.Name, MinCycleMs: r.MinCycleMS, NoFeatureBuy: r.NoFeatureBuy, RealityCheckIntervalMs: r.RealityCheckIntervalMS,
		Presentation: presentationMessage(r.Presentation), ConfirmIncreases: r.ConfirmIncreases, GameSwitchMs: r.GameSwitchMS,
	}
	for _, l := range r.CostLimits {
		m.RoundCostLimits = append(m.RoundCostLimits, &edgereelv1.RoundCostLimit{Currency: l.Currency, MaxRoundCostMinor: l.MaxRoundCostMinor, HigherRoundCostMinor: l.HigherRoundCostMinor})
	}
	return m
}

func presentationMessage(p wallet.PresentationRules) *edgereelv1.PresentationRules {
	return &edgereelv1.PresentationRules{
		NoAutoplay: p.NoAutoplay, NoTurbo: p.NoTurbo, NoLossCelebration: p.NoLossCelebration,
		ShowNetPosition: p.ShowNetPosition, ShowElapsedTime: p.ShowElapsedTime,
	}
}

// catalogueOf returns nil for nil.
func catalogueOf(m *edgereelv1.Catalogue) *wallet.OperatorCatalogue {
	if m == nil {
		return nil
	}
	c := &wallet.OperatorCatalogue{Bets: betsOf(m.GetBets())}
	for _, g := range m.GetGames() {
		c.Games = append(c.Games, wallet.OfferedGame{
			Game: g.GetGame(), Version: g.GetVersion(), Modes: g.GetModes(), Bets: betsOf(g.GetBets()),
			Paused: g.GetPaused(),
		})
	}
	slices.SortFunc(c.Games, func(a, b wallet.OfferedGame) int { return cmp.Compare(a.Game, b.Game) })
	return c
}

func betsOf(messages []*edgereelv1.Bets) (list []wallet.Bets) {
	for _, m := range messages {
		list = append(list, wallet.Bets{Currency: m.GetCurrency(), LevelsMinor: m.GetLevelsMinor(), DefaultMinor: m.GetDefaultMinor(), MaxRoundCostMinor: m.GetMaxRoundCostMinor()})
	}
	slices.SortFunc(list, func(a, b wallet.Bets) int { return cmp.Compare(a.Currency, b.Currency) })
	return list
}

func rulesOf(m *edgereelv1.JurisdictionProfile) wallet.JurisdictionRules {
	shown := m.GetPresentation()
	r := wallet.JurisdictionRules{
		Name: m.GetName(), MinCycleMS: m.GetMinCycleMs(), NoFeatureBuy: m.GetNoFeatureBuy(), RealityCheckIntervalMS: m.GetRealityCheckIntervalMs(),
		ConfirmIncreases: m.GetConfirmIncreases(), GameSwitchMS: m.GetGameSwitchMs(),
		Presentation: wallet.PresentationRules{
			NoAutoplay: shown.GetNoAutoplay(), NoTurbo: shown.GetNoTurbo(), NoLossCelebration: shown.GetNoLossCelebration(),
			ShowNetPosition: shown.GetShowNetPosition(), ShowElapsedTime: shown.GetShowElapsedTime(),
		},
	}
	for _, l := range m.GetRoundCostLimits() {
		r.CostLimits = append(r.CostLimits, wallet.CostLimit{Currency: l.GetCurrency(), MaxRoundCostMinor: l.GetMaxRoundCostMinor(), HigherRoundCostMinor: l.GetHigherRoundCostMinor()})
	}
	slices.SortFunc(r.CostLimits, func(a, b wallet.CostLimit) int { return cmp.Compare(a.Currency, b.Currency) })
	return r
}
