package api

import (
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// The effect names that error messages start with.
const (
	wordNotApplied          = "not_applied"
	wordNotAppliedRetryable = "not_applied_retryable"
	wordUnknown             = "unknown"
)

// EffectWord returns the stable name of an effect. It returns "unknown" for an
// unspecified effect.
func EffectWord(effect edgereelv1.Effect) string {
	switch effect {
	case edgereelv1.Effect_EFFECT_NOT_APPLIED:
		return wordNotApplied
	case edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE:
		return wordNotAppliedRetryable
	case edgereelv1.Effect_EFFECT_UNSPECIFIED, edgereelv1.Effect_EFFECT_UNKNOWN:
		return wordUnknown
	default:
		return wordUnknown
	}
}

// Error returns an API error with a message such as "not_applied: insufficient_funds:
// stake 500 exceeds balance 120". The message is sent to the caller, so it must not
// contain secrets. code is the stable error code, and hint tells the caller what to do
// next. A single %w argument is kept locally as the error's cause.
func Error(effect edgereelv1.Effect, code string, status connect.Code, hint, format string, args ...any) error {
	return DetailedError(&edgereelv1.ErrorDetail{Effect: effect, Code: code, Hint: hint}, status, format, args...)
}

// DetailedError is like [Error], but takes a complete detail, for example to set
// retry_after_ms.
func DetailedError(detail *edgereelv1.ErrorDetail, status connect.Code, format string, args ...any) error {
	text := fmt.Errorf(format, args...)
	message := EffectWord(detail.GetEffect()) + ": " + detail.GetCode() + ": " + text.Error()
	return withDetail(connect.NewError(status, message), detail).WithCause(errors.Unwrap(text))
}

// WithBlock adds the term of a player's block to a refusal. The term may be nil.
func WithBlock(refusal error, term *edgereelv1.BlockTerm) error {
	failure, ok := errors.AsType[*connect.Error](refusal)
	if !ok || term == nil {
		return refusal
	}
	detail, message := DetailOf(refusal), failure.Message()
	detail.Block = term
	if untilMS := term.GetUntilMs(); term.GetSelfExclusion() && untilMS == 0 {
		message += "; the self-exclusion is permanent"
	} else if term.GetSelfExclusion() {
		message += "; the self-exclusion can be lifted from " + time.UnixMilli(untilMS).UTC().Format(time.RFC3339)
	}
	return withDetail(connect.NewError(failure.Code(), message), detail)
}

// WithOwed marks the refusal of a bet that was not sent, because the casino has yet to pay the player.
func WithOwed(refusal error) error {
	failure, ok := errors.AsType[*connect.Error](refusal)
	if !ok {
		return refusal
	}
	detail := DetailOf(refusal)
	detail.Owed = true
	return withDetail(connect.NewError(failure.Code(), failure.Message()), detail)
}

func withDetail(err *connect.Error, detail *edgereelv1.ErrorDetail) *connect.Error {
	packed, packErr := connectproto.NewErrorDetail(detail)
	if packErr != nil {
		// Encoding fails only on invalid UTF-8. The caller then receives no detail and
		// treats the effect as unknown, which is safe.
		return err.WithCause(packErr)
	}
	return err.WithDetail(packed)
}

// DetailOf returns the detail of a local or remote error. It never returns nil. If err
// has no detail, as with a broken connection or a timeout, or if err is nil, the
// result has the effect unknown and an empty code.
func DetailOf(err error) *edgereelv1.ErrorDetail {
	if detail := findDetail(err); detail != nil {
		return detail
	}
	return &edgereelv1.ErrorDetail{Effect: edgereelv1.Effect_EFFECT_UNKNOWN}
}

func findDetail(err error) *edgereelv1.ErrorDetail {
	var failure *connect.Error
	if !errors.As(err, &failure) {
		return nil
	}
	for _, packed := range failure.Details() {
		message, err := connectproto.UnmarshalErrorDetail(packed)
		if err != nil {
			continue
		}
		if detail, ok := message.(*edgereelv1.ErrorDetail); ok {
			// A newer peer may know effects this build does not.
			if EffectWord(detail.GetEffect()) == wordUnknown {
				detail.Effect = edgereelv1.Effect_EFFECT_UNKNOWN
			}
			return detail
		}
	}
	return nil
}

// ToForwarded encodes an error for the node that forwarded the call. leader names the
// shard's leader if that is another node, and is empty otherwise.
func ToForwarded(err error, leader string) *edgereelv1.ForwardedError {
	var failure *connect.Error
	if !errors.As(err, &failure) || findDetail(err) == nil {
		failure = internal(err)
	}
	return &edgereelv1.ForwardedError{
		Status:  failure.Code().String(),
		Message: failure.Message(),
		Detail:  DetailOf(failure),
		Leader:  leader,
	}
}

// FromForwarded decodes an error encoded by ToForwarded. The result can be returned to
// the caller unchanged.
func FromForwarded(forwarded *edgereelv1.ForwardedError) error {
	var status connect.Code
	if err := status.UnmarshalText([]byte(forwarded.GetStatus())); err != nil {
		status = connect.CodeUnknown
	}
	detail := forwarded.GetDetail()
	if detail == nil {
		detail = &edgereelv1.ErrorDetail{Effect: edgereelv1.Effect_EFFECT_UNKNOWN}
	}
	return withDetail(connect.NewError(status, forwarded.GetMessage()), detail)
}

// internal replaces an unexpected error with a generic one. The original text could
// contain secrets, so it is only kept locally as the cause.
func internal(cause error) *connect.Error {
	c := usual("internal")
	if status := connect.CodeOf(cause); status == connect.CodeCanceled || status == connect.CodeDeadlineExceeded {
		c.Status = status
	}
	detail := &edgereelv1.ErrorDetail{Effect: c.Effect, Code: c.Name, Hint: c.Hint}
	err := connect.NewError(c.Status, wordUnknown+": internal: the node could not determine the outcome of the request")
	return withDetail(err, detail).WithCause(cause)
}
