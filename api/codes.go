package api

import (
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Code describes an error code with its usual effect, status and hint. An individual
// error may have a different effect. For example, if a deadline expires before the
// request is proposed, the request is known not to have been applied.
type Code struct {
	Name   string
	Effect edgereelv1.Effect
	Status connect.Code
	class  class
	// Hint says what the caller can do next.
	Hint string
}

// class determines how routers and clients react to a code. See [Final], [Decided] and
// [Transient].
type class uint8

const (
	plain class = iota
	final
	decided
	transient
)

var codeByName = func() map[string]Code {
	named := map[string]Code{}
	for _, c := range codes {
		named[c.Name] = c
	}
	return named
}()

// Codes returns every error code that a node can respond with.
func Codes() []Code { return slices.Clone(codes) }

// CodeFor returns the description of a code that occurred with the given effect. If no
// table row has that combination, it uses the effect's default status and hint. The
// code's usual hint would be unsafe, because it could tell the caller to change a
// request that may have been applied.
func CodeFor(name string, effect edgereelv1.Effect) Code {
	if c, ok := codeByName[name]; ok && (c.Effect == effect || c.class == decided && effect == notApplied) {
		c.Effect = effect // with either effect, the caller should look up the old result
		return c
	}
	if i := slices.IndexFunc(otherEffects, func(c Code) bool { return c.Name == name && c.Effect == effect }); i >= 0 {
		return otherEffects[i]
	}
	switch effect {
	case notApplied:
		return Code{Name: name, Effect: effect, Status: connect.CodeFailedPrecondition, Hint: codeByName["invalid"].Hint}
	case retryable:
		return Code{Name: name, Effect: effect, Status: connect.CodeUnavailable, Hint: retrySoon}
	default:
		return Code{Name: name, Effect: unknown, Status: connect.CodeUnavailable, Hint: retrySameKey}
	}
}

// usual returns the description of a code with its usual effect. An unlisted code has
// the effect unknown.
func usual(name string) Code { return CodeFor(name, codeByName[name].Effect) }

// Errorf is like [Error], but takes the effect, status and hint from c.
func (c Code) Errorf(format string, args ...any) error { return c.WaitErrorf(0, format, args...) }

// LimitErrorf is like [Code.Errorf], and also says which player limit was reached and when
// play can resume.
func (c Code) LimitErrorf(limit string, resumeAtMS int64, format string, args ...any) error {
	return DetailedError(&edgereelv1.ErrorDetail{Effect: c.Effect, Code: c.Name, Hint: c.Hint, Limit: limit, ResumeAtMs: resumeAtMS}, c.Status, format, args...)
}

// WaitErrorf is like [Code.Errorf], and also sets how long the caller should wait
// before retrying.
func (c Code) WaitErrorf(wait time.Duration, format string, args ...any) error {
	return DetailedError(&edgereelv1.ErrorDetail{Effect: c.Effect, Code: c.Name, Hint: c.Hint, RetryAfterMs: wait.Milliseconds()}, c.Status, format, args...)
}

// Refuse is like [Error], but takes the effect, status and hint from the code's entry
// in [Codes]. An unlisted code has the effect unknown.
func Refuse(code, format string, args ...any) error { return usual(code).Errorf(format, args...) }

// RefuseFor is like [Refuse], and also sets how long the caller should wait before
// retrying.
func RefuseFor(wait time.Duration, code, format string, args ...any) error {
	return usual(code).WaitErrorf(wait, format, args...)
}

// RefuseWithHint is like [Refuse], but replaces the default hint with a more specific
// one.
func RefuseWithHint(code, hint, format string, args ...any) error {
	c := usual(code)
	c.Hint = hint
	return c.Errorf(format, args...)
}

// RefuseAndRedirect is like [Refuse], and also names the nodes that can serve the request.
func RefuseAndRedirect(nodes []string, code, format string, args ...any) error {
	c, hint := usual(code), "Send the same request to one of these nodes: "+strings.Join(nodes, ", ")+"."
	return DetailedError(&edgereelv1.ErrorDetail{Effect: c.Effect, Code: c.Name, Hint: hint, Nodes: nodes}, c.Status, format, args...)
}

// RefuseByRegistry converts a rejection by the release registry, which supplies its
// own hint. The effect is always not_applied, even for an unlisted code from a newer
// release.
func RefuseByRegistry(code, hint, text string) error {
	return Error(notApplied, code, registryStatus, hint, "%s", text)
}

// Final reports whether a rejection with this code proves that no attempt of the
// request has taken effect or ever will, including earlier attempts that are still in
// flight. Any other rejection applies only to the attempt that received it.
//
// A shard looks up the idempotency key before it rejects a request, so it would have
// found an attempt that was already applied. Attempts that arrive later are rejected
// too, because these codes describe permanent conditions of the committed state.
func Final(code string) bool { return codeByName[code].class == final }

// Decided reports whether the code means that the request's idempotency key is too old
// for the shard to remember its result. Retrying does not help. The caller must look
// the result up.
func Decided(code string) bool { return codeByName[code].class == decided }

// Transient reports whether the code is expected during a leader change. A node
// retries such a call internally until its deadline.
func Transient(code string) bool { return codeByName[code].class == transient }
