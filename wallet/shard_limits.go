package wallet

// Limits of one shard. They are part of the state machine's behaviour, so changing one
// requires a new Version.
const (
	maxSessions     = 8
	maxModes        = 64
	maxStakeLimits  = 1024
	maxRoundState   = 4096
	maxPresentation = 16 << 10
	// maxStateBudget limits the total size of open rounds' states. It is checked only
	// when a round opens, so states that grow later may exceed it; see shard_budget.go.
	maxStateBudget = 64 << 20
	maxKeyBytes    = 64
	maxNameBytes   = 64
	maxOriginBytes = 256
	maxPersonBytes = 1024
	maxSealBytes   = 256
	maxReadings    = 16
	// maxBytes bounds one byte string inside a record.
	maxBytes = 1 << 20
	// expiredAtOnce is the most old transaction keys that expire for each new key.
	expiredAtOnce    = 4
	retainedResults  = 4
	retainedSessions = 4
	retainedWords    = 16
	sessionRounds    = 10_000
	sessionAgeMS     = 24 * 60 * 60 * 1000
	abandonedMS      = 30 * 24 * 60 * 60 * 1000
	standstillMS     = 24 * 60 * 60 * 1000
	maxCycleMS       = 24 * 60 * 60 * 1000
	clockSlackMS     = 250
	clockJumpMS      = 60 * 60 * 1000
	maxCashMinor     = 1_000_000_000_000_000
	cashRetentionMS  = 124 * 24 * 60 * 60 * 1000
	keptCheckpoints  = 256
	// clockStepMS is the largest change of the voters' clocks that does not count as a step. After a
	// step back, shard time loses 1 ms in every slewDivisor. A shard remembers maxSkips steps forward.
	clockStepMS = 1000
	slewDivisor = 10
	maxSkips    = 16
	// cohortMostMS limits how long the statistics wait for a cohort (the rounds that
	// started in one period) to finish. Without a limit, one abandoned round would
	// keep the others from being counted.
	cohortMostMS = 60 * 60 * 1000
	// maxTallies limits the number of module and mode pairs for which a shard keeps
	// round statistics, unless more are in play. Each takes about 300 bytes.
	maxTallies = 4096
	// linkStep is the fan-out of a wallet's skip list in the journal, and linkLevels
	// is its number of levels; see links.go.
	linkStep   = 64
	linkLevels = 4
	// These limit an operator's own currencies. A win of 900,000 times maxOwnStakeMinor fits into 64 bits.
	maxCurrencies    = 256
	maxExponent      = 8
	minCurrencyBytes = 2
	maxCurrencyBytes = 12
	maxOwnStakeMinor = 10_000_000_000_000
	// maxTimeMS is the end of the year 9999.
	maxTimeMS = 253_402_300_799_999
)

func validName(name string) bool { return name != "" && len(name) <= maxNameBytes }
