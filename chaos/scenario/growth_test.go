package scenario

import (
	"strings"
	"testing"
)

func TestGrowth_Mistakes(t *testing.T) {
	_, text, err := Ready("grow-and-shrink")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{"fault: shrink", "fault: grow", "must then shrink once"},
		{"fault: shrink", "fault: shrink, select: region=eu-west", "takes no selector"},
		{"at: 4s", "at: 1s", "between grow and shrink"},
		{"await_return: true", "await_return: false", "needs await_return"},
		{"shards: 6", "shards: 1", "at least two shards"},
	} {
		if _, err := Parse("x", []byte(strings.Replace(string(text), c.from, c.to, 1))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %q: %v", c.to, err)
		}
	}
}
