package leader

import (
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/internal/forward"
	"github.com/edgereel/edgereel/wallet"
)

// Codes of calls that are only answered where their key is decided.
const (
	CodeTokenExpired wallet.Code = "token_expired"
	CodeRateLimited  wallet.Code = "rate_limited"
	// CodeTokenRevoked is for a token that was issued before its player was blocked.
	CodeTokenRevoked wallet.Code = "token_revoked"
	// CodeDiskFull refuses new work where the leader's disk has only its reserve left.
	CodeDiskFull wallet.Code = "disk_full"
)

// CodeCommitmentChanged is for an opening that names a commitment which the next
// session does not take.
const CodeCommitmentChanged wallet.Code = "commitment_changed"

// CodeUnknownPlayer is for an order about a player who has no wallet.
const CodeUnknownPlayer wallet.Code = "unknown_player"

// isCode says whether an error is a refusal with a code.
func isCode(err error, code wallet.Code) bool {
	refusal, ok := errors.AsType[*wallet.Refusal](err)
	return ok && refusal.Code == code
}

// refuse builds a final refusal outside the ledger.
func refuse(code wallet.Code, format string, args ...any) *wallet.Refusal {
	return &wallet.Refusal{Effect: wallet.NotApplied, Code: code, Detail: fmt.Sprintf(format, args...)}
}

// APIError gives any error of this package its form on the wire.
func APIError(err error) error {
	var refusal *wallet.Refusal
	var group *consensus.Error
	switch {
	case errors.As(err, &refusal):
		var wait time.Duration
		if refusal.Effect == wallet.NotAppliedRetryable {
			wait = 20 * time.Millisecond
		}
		return api.CodeFor(string(refusal.Code), effect(refusal.Effect)).WaitErrorf(wait, "%s", refusal.Detail)
	case errors.As(err, &group):
		var wait time.Duration
		if group.Effect == wallet.NotAppliedRetryable {
			wait = 50 * time.Millisecond
			if group.RetryAfter > 0 {
				wait = max(group.RetryAfter, time.Millisecond)
			}
		}
		code := api.CodeFor(string(group.Code), effect(group.Effect))
		if group.Code == consensus.CodeInternal {
			return code.WaitErrorf(wait, "the shard could not prepare the request")
		}
		err := code.WaitErrorf(wait, "the shard did not answer: %w", reason(group))
		return &forward.Refusal{Err: err, Leader: group.Leader}
	}
	// Package api gives an error that nobody wrote for a caller its effect,
	// unknown, and keeps its text on this side.
	return err
}

func reason(e *consensus.Error) error {
	if e.Err == nil {
		return errors.New("it has another leader or none")
	}
	return e.Err
}

// Leader gives the leader an error points to, "" for none.
func Leader(err error) string { return forward.Leader(err) }

func effect(e wallet.Effect) edgereelv1.Effect {
	switch e {
	case wallet.NotApplied:
		return edgereelv1.Effect_EFFECT_NOT_APPLIED
	case wallet.NotAppliedRetryable:
		return edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
	case wallet.Applied, wallet.Unknown:
	}
	return edgereelv1.Effect_EFFECT_UNKNOWN
}
