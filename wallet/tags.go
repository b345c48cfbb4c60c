package wallet

// Since version 6, an optional field starts with a tag, because the older flags and masks have
// no bits left. Tagged fields appear in ascending order: at the end of a step or a result, and
// before a wallet's closed sessions, whose count is less than any tag.
const (
	tagFreeRounds     = 0x40
	tagRedemptions    = 0x50
	tagRequestID      = 0x48
	tagDebit          = 0x4c
	tagRealityCheck   = 0x51
	tagLimits         = 0x52
	tagExtendedLimits = 0x53
	tagSiblings       = 0x54
	tagUndoneLimits   = 0x55
	tagLastGame       = 0x56
	tagCarry          = 0x58
	tagSeedSeq        = 0x5a
	tagSeamless       = 0x5c
	tagJackpot        = 0x5e
	tagCapped         = 0x5f
	tagReading        = 0x61
	tagLaterCapRule   = 0x63
	tagSettled        = 0x65
)

// Since version 7, the head of a snapshot ends with tagged fields too.
const (
	tagEpochs     = 0x60
	tagKeyFiles   = 0x62
	tagPots       = 0x64
	tagReadings   = 0x66
	tagClockSteps = 0x67
	tagResumed    = 0x69
	tagAreaEpoch  = 0x6d
)

// tagLimitRules starts the fields of an operator's settings that concern player limits.
const tagLimitRules = 0x68

// These mark the last fields of an operator's settings.
const (
	tagCurrencies      = 0x70
	tagSeamlessCluster = 0x78
	tagArea            = 0x79
	tagPins            = 0x7a
	tagSeamlessEpoch   = 0x7b
	tagGameSwitch      = 0x7c
	tagPausedGames     = 0x7d
	tagPools           = 0x7e
	tagPoolOptions     = 0x7f
)

// tagKeyRecords starts the records of a CheckedOp. They precede its operation, whose kind is never 0.
const tagKeyRecords = 0

// tagReplaced starts a release's replaced builds. They precede its stake limits, whose count is never 0.
const tagReplaced = 0

// tagged consumes the tag if it comes next, and reports whether it did. As with more, the
// caller must reject a zero value.
func (r *reader) tagged(tag byte) bool {
	if len(r.b) == 0 || r.b[0] != tag {
		return false
	}
	r.b = r.b[1:]
	return true
}
