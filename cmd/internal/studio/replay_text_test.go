package studio

import (
	"strings"
	"testing"
)

// A proof with a byte order mark would otherwise be reported as invalid.
func TestReplay_ReadTextSkipsAByteOrderMark(t *testing.T) {
	if text, err := (&Replay{Record: "-"}).ReadText(strings.NewReader("\ufeff{}")); err != nil || string(text) != "{}" {
		t.Errorf("got %q, %v", text, err)
	}
}
