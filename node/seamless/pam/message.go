package pam

import (
	"errors"
	"fmt"
	"strings"
)

// explainedError carries the casino's message. Error omits it, because it may name the player and
// errors are logged.
type explainedError struct {
	error
	message string
}

func (e *explainedError) Unwrap() error { return e.error }

// Describe returns the text of a call's error with the casino's own message, for the casino's staff.
// It must not be logged or shown to a player.
func Describe(err error) string {
	text := strings.ToValidUTF8(err.Error(), "?")
	if e, ok := errors.AsType[*explainedError](err); ok && e.message != "" {
		return fmt.Sprintf("%s: %.200q", text, e.message)
	}
	return text
}
