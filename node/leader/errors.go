package leader

import (
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/wallet"
)

// Error codes for calls that may not start a new operation. A retry of a committed
// operation gets its stored result instead of these errors.
const (
	CodeTokenExpired wallet.Code = "token_expired"
	CodeRateLimited  wallet.Code = "rate_limited"
	// CodeTokenRevoked rejects an access token that was issued before its player was
	// blocked.
	CodeTokenRevoked wallet.Code = "token_revoked"
	// CodeDiskFull rejects new work if only the reserved space is left on the leader's
	// disk.
	CodeDiskFull wallet.Code = "disk_full"
)

// CodeCommitmentChanged rejects an OpenSession request whose seed commitment is not
// the one that the next session would use.
const CodeCommitmentChanged wallet.Code = "commitment_changed"

// CodeUnknownPlayer rejects a request to block or unblock a player who has no wallet.
const CodeUnknownPlayer wallet.Code = "unknown_player"

// CodeModeSuspended rejects a new round in a mode that was found to overpay.
const CodeModeSuspended wallet.Code = "mode_suspended"

// isCode reports whether err is a refusal with the given code.
func isCode(err error, code wallet.Code) bool {
	refusal, ok := errors.AsType[*wallet.Refusal](err)
	return ok && refusal.Code == code
}

// refuse returns a non-retryable refusal that does not come from the ledger.
func refuse(code wallet.Code, format string, args ...any) *wallet.Refusal {
	return &wallet.Refusal{Effect: wallet.NotApplied, Code: code, Detail: fmt.Sprintf(format, args...)}
}

// APIError converts an error from this package to an API error.
func APIError(err error) error {
	var refusal *wallet.Refusal
	var group *consensus.Error
	switch {
	case errors.As(err, &refusal) && refusal.Resume != nil:
		return api.CodeFor(string(refusal.Code), effect(refusal.Effect)).LimitErrorf(refusal.Resume.Limit, refusal.Resume.AtMS, "%s", refusal.Detail)
	case errors.As(err, &refusal):
		var wait time.Duration
		if refusal.Effect == wallet.NotAppliedRetryable {
			wait = time.Duration(max(refusal.RetryAfterMS, 20)) * time.Millisecond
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
		return &meshcall.Refusal{Err: err, Leader: group.Leader}
	}
	// Package api reports any other error with an unknown effect and hides its text
	// from the caller.
	return err
}

func reason(e *consensus.Error) error {
	if e.Err == nil {
		return errors.New("it has another leader or none")
	}
	return e.Err
}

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
