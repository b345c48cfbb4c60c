package api

import (
	"slices"
	"time"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Code is one reason for an error, with what such an error usually says. An error may
// know better: a deadline that ended before the request was proposed applied nothing.
type Code struct {
	Name   string
	Effect edgereelv1.Effect
	Status connect.Code
	class  class
	// Hint says what the caller can do next.
	Hint string
}

// class says how routers and clients go on after a code; see [Final], [Decided] and [Transient].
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

// Codes lists every code that a node answers with.
func Codes() []Code { return slices.Clone(codes) }

// CodeFor describes an error whose effect is known. Where the effect is not the usual one
// of its code, or the code is not listed, status and hint follow the effect unless the table
// has a row for both: nobody must be told to change a request that may have been applied.
func CodeFor(name string, effect edgereelv1.Effect) Code {
	if c, ok := codeByName[name]; ok && (c.Effect == effect || c.class == decided && effect == notApplied) {
		c.Effect = effect // a key that was decided long ago is looked up in either case
		return c
	}
	if i := slices.IndexFunc(otherEffects, func(c Code) bool { return c.Name == name && c.Effect == effect }); i >= 0 {
		return otherEffects[i]
	}
	switch effect {
	case notApplied:
		return Code{Name: name, Effect: effect, Status: connect.CodeFailedPrecondition, Hint: codeByName["invalid"].Hint}
	case retryable:
		return Code{Name: name, Effect: effect, Status: connect.CodeUnavailable, Hint: repeatSoon}
	default:
		return Code{Name: name, Effect: unknown, Status: connect.CodeUnavailable, Hint: repeatKey}
	}
}

// usual describes a code with the effect of its row. That of a code without one is unknown.
func usual(name string) Code { return CodeFor(name, codeByName[name].Effect) }

// Errorf is [Error] with the effect, status and hint of a code.
func (c Code) Errorf(format string, args ...any) error { return c.WaitErrorf(0, format, args...) }

// WaitErrorf is [Code.Errorf] with a time that the caller should wait.
func (c Code) WaitErrorf(wait time.Duration, format string, args ...any) error {
	return DetailedError(&edgereelv1.ErrorDetail{Effect: c.Effect, Code: c.Name, Hint: c.Hint, RetryAfterMs: wait.Milliseconds()}, c.Status, format, args...)
}

// Refuse is [Error] with the effect, status and hint that [Codes] has for a code. The
// effect of a code that is not listed is unknown.
func Refuse(code, format string, args ...any) error { return usual(code).Errorf(format, args...) }

// RefuseFor is [Refuse] with a time that the caller should wait.
func RefuseFor(wait time.Duration, code, format string, args ...any) error {
	return usual(code).WaitErrorf(wait, format, args...)
}

// RefuseWithHint is [Refuse] with a hint that is more exact than the code's own.
func RefuseWithHint(code, hint, format string, args ...any) error {
	c := usual(code)
	c.Hint = hint
	return c.Errorf(format, args...)
}

// RefuseByRegistry passes on a decision of the registry, which brings its own hint. Nothing
// was applied, also where a newer release decided with a code that is not listed.
func RefuseByRegistry(code, hint, text string) error {
	return Error(notApplied, code, registryStatus, hint, "%s", text)
}

// Final says whether a refusal with this code speaks for every copy of its request, also
// for one that was sent before and is still on its way: none took effect, and none ever
// will. All other refusals speak for the attempt they answer. It holds because a shard
// looks up the key first and refuses only what stands behind a committed entry; what the
// codes say is true for good.
func Final(code string) bool { return codeByName[code].class == final }

// Decided says whether a refusal tells that the key was decided long ago: asking again
// does not help, and how it was decided has to be looked up.
func Decided(code string) bool { return codeByName[code].class == decided }

// Transient says whether a code is one of a shard between two leaders. A node repeats
// such a call by itself while it has time.
func Transient(code string) bool { return codeByName[code].class == transient }
