package wallet

// Limits of what one shard holds. They are part of the state machine's
// behaviour: changing one needs a new Version.
const (
	maxSessions     = 8
	maxModes        = 64
	maxStakeLimits  = 1024
	maxRoundState   = 4096
	maxPresentation = 16 << 10
	// maxStateBudget is looked at when a round opens: states that grow later may pass it.
	maxStateBudget = 64 << 20
	maxKeyBytes    = 64
	maxNameBytes   = 64
	maxOriginBytes = 256
	maxPersonBytes = 1024
	maxSealBytes   = 256
	maxReadings    = 16
	// maxBytes bounds one byte string inside a record.
	maxBytes = 1 << 20
	// expiredAtOnce is how many of the oldest cash keys a new one lets expire.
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
	// cohortMostMS is how long a cohort waits for its last rounds. Who walked away from
	// one must not hold up the others.
	cohortMostMS = 60 * 60 * 1000
	// maxTallies bounds what a shard counts, about 300 bytes each.
	maxTallies = 4096
	// linkStep is how many operations of a wallet one far link leads over at most, and
	// linkLevels how often it is multiplied.
	linkStep   = 64
	linkLevels = 4
	// maxTimeMS is the end of the year 9999.
	maxTimeMS = 253_402_300_799_999
)

func validName(name string) bool { return name != "" && len(name) <= maxNameBytes }
