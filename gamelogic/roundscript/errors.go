package roundscript

import "regexp"

var attachedLine = regexp.MustCompile(`\nround <([^>\n]*)>`)

// Attach adds the round that caused err to its message, in place of any earlier one. The round is
// part of the text because checks store their faults as text, also in checkpoints.
func Attach(err error, r Round) error { return &roundError{err, r} }

type roundError struct {
	err   error
	round Round
}

func (e *roundError) Unwrap() error { return e.err }

func (e *roundError) Error() string {
	text, _ := Detach(e.err.Error())
	return text + "\nround <" + e.round.String() + ">"
}

// Detach removes the attached rounds from a message, and returns the script of the first, or "".
func Detach(message string) (text, script string) {
	m := attachedLine.FindStringSubmatch(message)
	if m == nil {
		return message, ""
	}
	return attachedLine.ReplaceAllString(message, ""), m[1]
}
