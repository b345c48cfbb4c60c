package cli

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/client"
)

func TestReport_EffectFirst(t *testing.T) {
	refused := &client.Error{Effect: client.NotApplied, Code: "unknown_game", Hint: "List the games.", Err: errors.New(`no game "x"`)}
	unknown := &client.Error{Effect: client.Unknown, Code: client.CodeNoAnswer, Hint: "Repeat the call."}
	tests := []struct {
		err  error
		code int
		want string
	}{
		{nil, 0, ""},
		{refused, 1, "edgereel: not_applied: unknown_game: no game \"x\"\n  List the games.\n"},
		{fmt.Errorf("player a: %w", refused), 1, "edgereel: not_applied: player a: unknown_game: no game \"x\"\n  List the games.\n"},
		{fmt.Errorf("player a: %w", unknown), 1, "edgereel: unknown: player a: no_answer\n  Repeat the call.\n"},
		{errors.New("disk full"), 1, "edgereel: not_applied: disk full\n"},
		{usage("no"), 2, "edgereel: not_applied: usage: no\n"},
		{errVerdict, 10, ""},
		{errUnproved, 11, ""},
	}
	for _, test := range tests {
		var out bytes.Buffer
		if code := report(&out, test.err, "", false); code != test.code || out.String() != test.want {
			t.Errorf("%v: code %d, %q, want %d, %q", test.err, code, out.String(), test.code, test.want)
		}
	}
	busy := &client.Error{Effect: client.NotAppliedRetryable, Code: "overloaded", Hint: "Nothing was changed."}
	for want, err := range map[string]error{
		"edgereel: unknown: disk full\n  " + changedHint + "\n":                                             errors.New("disk full"),
		"edgereel: unknown: player a: unknown_game: no game \"x\"\n  " + changedHint + " List the games.\n": fmt.Errorf("player a: %w", refused),
		"edgereel: unknown: overloaded\n  " + changedHint + "\n":                                            busy,
		"edgereel: unknown: no_answer\n  Repeat the call.\n":                                                unknown,
	} {
		var out bytes.Buffer
		if code := report(&out, err, "", true); code != ExitFailed || out.String() != want {
			t.Errorf("%v after a change: code %d, %q, want %q", err, code, out.String(), want)
		}
	}
}
