package scenario

import (
	"strings"
	"testing"
)

func TestSeamless_Refusals(t *testing.T) {
	for rest, want := range map[string]string{
		"method: [{at: 1s, fault: unreliable_wallet, for: 5s}]":                                             "needs load.seamless",
		"load: {seamless: true}\nmethod: [{at: 1s, fault: unreliable_wallet, with: {percent: 0}, for: 5s}]": "does nothing",
		"load: {seamless: true}\nmethod: [{at: 1s, fault: join_twice, select: count=1, for: 5s}]":           "would not know",
	} {
		if _, err := Parse("x.yaml", []byte("version: 1\nname: x\nproves: One. Two.\n"+rest)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", rest, err, want)
		}
	}
}
