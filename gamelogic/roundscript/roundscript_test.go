package roundscript

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

func TestParse(t *testing.T) {
	for _, script := range []string{"base,1,spin", "buy-2,100,spin:4.0.4294967295,pick=2,pick=1:5", "base,1,@00ff:30,pick:1", "base,1,@01:0:take:gamble"} {
		if r, err := Parse(script); err != nil || r.String() != script {
			t.Errorf("%s was read as %s, %v", script, r, err)
		}
	}
	for _, script := range []string{
		"", "base,1", "base,0,spin", "a b,1,spin", "base,1,spin:", "base,1,spin:1..2", "base,1,spin:4294967296", "base,1,spin=-1",
		"base,1,spin,", "base,1,@01:0", "base,1,@0:0,spin", "base,1,@01:0:take,spin", "base,1,spin,@01:0",
	} {
		if r, err := Parse(script); err == nil {
			t.Errorf("%q was read as %s", script, r)
		}
	}
}

func TestAttach_ReplacesTheEarlierRound(t *testing.T) {
	round := func(action string) Round { return Round{Mode: "base", StakeMinor: 1, Steps: []Step{{Action: action}}} }
	err := fmt.Errorf("(%w)", Attach(Attach(io.EOF, round("first")), round("second")))
	if text, script := Detach(err.Error()); text != "(EOF)" || script != "base,1,second" || !errors.Is(err, io.EOF) {
		t.Errorf("got %q and %q", text, script)
	}
}
