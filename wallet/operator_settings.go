package wallet

// OperatorSettings is the part of an operator's profile that ledger version 6 added. The
// registry holds the original, and every shard a complete copy. It must not be modified
// once it is part of an operation.
type OperatorSettings struct {
	// Revision increases with each change. A shard never goes back to a lower one.
	Revision    uint64
	ChangedAtMS int64
	// FrameOrigins lists the origins that may show the operator's games in a frame.
	FrameOrigins []string
	// TimeZone is the IANA time zone of the business day, or "" for UTC.
	TimeZone string
	// ZoneOffsets is the time zone of loss periods. It requires version 7.
	ZoneOffsets ZoneOffsets
	// AbandonedAfterMS is how long a round may stay untouched before it is played out,
	// or 0 for never.
	AbandonedAfterMS int64
	// RealityCheckIntervalMS is the operator's own choice, which Rules may shorten.
	RealityCheckIntervalMS int64
	Rules                  JurisdictionRules
	// Catalogue is nil if the operator offers everything.
	Catalogue *OperatorCatalogue
	// Currencies is sorted by code. It needs ledger version 7.
	Currencies []OperatorCurrency
	// SeamlessCluster is empty unless the operator keeps its players' balances. It is then the id
	// of the only cluster that may call the operator's wallet. It needs ledger version 7.
	SeamlessCluster string
	// SeamlessEpoch is the latest [Shard.AreaEpoch] in which a shard may call it. It needs ledger version 11.
	SeamlessEpoch uint32
	// Area is nil unless the operator was created in an area. It needs ledger version 10.
	Area *OperatorArea
	// Jackpots is sorted by id. Its pools take rounds only in the cluster whose id is
	// JackpotCluster, so a restore holds them. Both need ledger version 8.
	Jackpots       []JackpotPool
	JackpotCluster string
}

// JurisdictionRules holds the rules of a licence. The zero value restricts nothing.
type JurisdictionRules struct {
	Name string
	// MinCycleMS is the lowest value that Operator.MinCycleMS may have.
	MinCycleMS int64
	// CostLimits is sorted by currency. If it has any entries, rounds in other currencies
	// are refused.
	CostLimits []CostLimit
	// NoFeatureBuy refuses every mode that costs more than the stake.
	NoFeatureBuy           bool
	RealityCheckIntervalMS int64
	Presentation           PresentationRules
	// ConfirmIncreases makes a looser limit wait for a confirmation. It requires version 7.
	ConfirmIncreases bool
	// GameSwitchMS is the shortest time from a step in one game to a new round in another, or 0.
	// It requires version 8.
	GameSwitchMS int64
}

// CostLimit is the most that a round may cost in one currency.
type CostLimit struct {
	Currency          string
	MaxRoundCostMinor int64
	// HigherRoundCostMinor, unless it is 0, applies instead to players with [HigherStakes]. It
	// requires version 7.
	HigherRoundCostMinor int64
}

// PresentationRules are the rules that only a front end can follow.
type PresentationRules struct {
	NoAutoplay        bool
	NoTurbo           bool
	NoLossCelebration bool
	ShowNetPosition   bool
	ShowElapsedTime   bool
}

// OperatorCatalogue lists what an operator offers.
type OperatorCatalogue struct {
	// Bets is sorted by currency, and Games by game.
	Bets  []Bets
	Games []OfferedGame
}

// OfferedGame is one game of an [OperatorCatalogue].
type OfferedGame struct {
	Game string
	// Modes is empty if every mode is offered.
	Modes []string
	// Bets replaces the catalogue's bets in the same currency. It is sorted by currency.
	Bets []Bets
	// Version pins the game to one release, unless it is empty. It requires ledger version 8.
	Version string
	// Paused stops new rounds, as if the game were not listed. It requires ledger version 13.
	Paused bool
}

// Bets holds the stakes of one currency. A field with the zero value restricts nothing.
type Bets struct {
	Currency string
	// LevelsMinor lists the allowed stakes in ascending order.
	LevelsMinor       []int64
	DefaultMinor      int64
	MaxRoundCostMinor int64
}

var noSettings OperatorSettings

func (o *Operator) settings() *OperatorSettings {
	if o == nil || o.Settings == nil {
		return &noSettings
	}
	return o.Settings
}

// Revision returns the revision of the settings, or 0 if there are none. o may be nil.
func (o *Operator) Revision() uint64 { return o.settings().Revision }

// Seamless reports whether the operator keeps its players' balances. o may be nil.
func (o *Operator) Seamless() bool { return o.settings().SeamlessCluster != "" }

// FrameOrigins returns the origins that may frame the operator's games. o may be nil.
func (o *Operator) FrameOrigins() []string { return o.settings().FrameOrigins }

// AbandonedAfterMS returns how long a round may stay untouched before it is played out,
// or 0 for never. o may be nil.
func (o *Operator) AbandonedAfterMS() int64 { return o.settings().AbandonedAfterMS }

// RealityCheckIntervalMS returns the shorter of the operator's and the jurisdiction's
// intervals, or 0 if neither has one. o may be nil.
func (o *Operator) RealityCheckIntervalMS() int64 {
	return stricterLimit(o.settings().RealityCheckIntervalMS, o.settings().Rules.RealityCheckIntervalMS)
}

// stricterLimit returns the lower of two limits, where 0 means no limit.
func stricterLimit(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
