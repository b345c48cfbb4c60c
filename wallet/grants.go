package wallet

// Refusal codes of free rounds.
const (
	CodeNoFreeRounds  Code = "no_free_rounds"
	CodeUnknownGrant  Code = "unknown_grant"
	CodeTooManyGrants Code = "too_many_grants"
)
