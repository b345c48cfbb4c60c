package wallet

import "fmt"

// Effect states whether an operation changed the ledger. Every error reports it first.
// The values are stored in the journal and never change.
type Effect uint8

const (
	// Applied means that the operation is in the ledger, from this attempt or an
	// earlier one.
	Applied Effect = 1
	// NotApplied means that this attempt changed nothing, and that a retry will be
	// refused too unless the state changes. It covers only this attempt. An earlier
	// request with the same idempotency key may still be in flight and be applied,
	// unless a reversal has already cancelled that key.
	NotApplied Effect = 2
	// NotAppliedRetryable means that this attempt changed nothing and a retry may
	// succeed.
	NotAppliedRetryable Effect = 3
	// Unknown means that the operation may have been applied. Retry or look it up with
	// the same idempotency key to find out.
	Unknown Effect = 4
)

// String returns the name of the effect, which is the prefix of every error message.
func (e Effect) String() string {
	switch e {
	case Applied:
		return "applied"
	case NotApplied:
		return "not_applied"
	case NotAppliedRetryable:
		return "not_applied_retryable"
	case Unknown:
		return "unknown"
	}
	return fmt.Sprintf("effect(%d)", uint8(e))
}

// Code identifies why an operation was refused. It is empty if the operation was not
// refused. Codes appear in the journal and in the API, and never change.
type Code string

// Refusal codes.
const (
	CodeOK                 Code = ""
	CodeInvalid            Code = "invalid"
	CodeUnknownWallet      Code = "unknown_wallet"
	CodeUnknownCurrency    Code = "unknown_currency"
	CodeWrongCurrency      Code = "wrong_currency"
	CodeWrongOperator      Code = "wrong_operator"
	CodeUnknownGame        Code = "unknown_game"
	CodeUnknownMode        Code = "unknown_mode"
	CodeUnknownSession     Code = "unknown_session"
	CodeUnknownRound       Code = "unknown_round"
	CodeGameDisabled       Code = "game_disabled"
	CodeBadStake           Code = "bad_stake"
	CodeStakeLimit         Code = "stake_limit"
	CodeInsufficientFunds  Code = "insufficient_funds"
	CodeOverflow           Code = "overflow"
	CodeKeyReused          Code = "key_reused"
	CodeKeyExpired         Code = "key_expired"
	CodeReversed           Code = "reversed"
	CodeAlreadyReversed    Code = "already_reversed"
	CodeAlreadyDecided     Code = "already_decided"
	CodeUnknownStep        Code = "unknown_step"
	CodeFutureStep         Code = "future_step"
	CodeStaleEvaluation    Code = "stale_evaluation"
	CodeSessionExists      Code = "session_exists"
	CodeSessionExpired     Code = "session_expired"
	CodeTooManySessions    Code = "too_many_sessions"
	CodeRoundOpen          Code = "round_open"
	CodeRoundFrozen        Code = "round_frozen"
	CodeRoundNotFrozen     Code = "round_not_frozen"
	CodeRoundNotStill      Code = "round_not_still"
	CodeTooFast            Code = "too_fast"
	CodeStateBudget        Code = "state_budget"
	CodeBadSeed            Code = "bad_seed"
	CodeSecondApprover     Code = "second_approver_required"
	CodeResolutionMismatch Code = "resolution_mismatch"
	CodeUnknownOperator    Code = "unknown_operator"
	CodeWalletMismatch     Code = "wallet_mismatch"
	CodeActionNotAllowed   Code = "action_not_allowed"
	CodeUnsupportedVersion Code = "unsupported_version"
	CodeNotInitialised     Code = "not_initialised"
	CodeAlreadyInitialised Code = "already_initialised"
	CodeReversalOfReversal Code = "reversal_of_reversal"
	CodeStaleRelease       Code = "stale_release"
	CodePlayerBlocked      Code = "player_blocked"
)

// Refusal is the error form of a refused operation.
type Refusal struct {
	Effect Effect
	Code   Code
	// Detail is one human-readable sentence. It never contains a secret.
	Detail string
	// RetryAfterMS is how long a retryable refusal will last, or 0 if that is unknown.
	RetryAfterMS int64
	// Resume is set if a player limit or a block with a term caused the refusal.
	Resume *Resume
}

func (r *Refusal) Error() string {
	if r.Detail == "" {
		return fmt.Sprintf("%s: %s", r.Effect, r.Code)
	}
	return fmt.Sprintf("%s: %s: %s", r.Effect, r.Code, r.Detail)
}

// refuse returns a refusal that should not be retried.
func refuse(code Code, format string, args ...any) *Refusal {
	return &Refusal{Effect: NotApplied, Code: code, Detail: fmt.Sprintf(format, args...)}
}

// refuseRetryable returns a refusal that may be retried.
func refuseRetryable(code Code, format string, args ...any) *Refusal {
	return &Refusal{Effect: NotAppliedRetryable, Code: code, Detail: fmt.Sprintf(format, args...)}
}
