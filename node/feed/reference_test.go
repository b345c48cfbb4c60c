package feed

import (
	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/wallet"
)

var followExample = regexp.MustCompile("\\| `FeedService/Follow` \\|.*`(\\{.*\\})`")

func TestReference_ShowsWhatFollowSends(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/feed.md")
	if err != nil {
		t.Fatal(err)
	}
	var shown, sent map[string]any
	example := followExample.FindSubmatch(page)
	if example == nil || json.Unmarshal(example[1], &shown) != nil {
		t.Fatal("the page has no example of an event from Follow")
	}
	l := newLedger(t, "a", wallet.Version)
	l.apply(&wallet.Deposit{Cash: cash("in", 2000)})
	events := l.read(auditor, fromStart()).events
	var text bytes.Buffer
	if err := api.StrictCodecs()[1].MarshalWrite(t.Context(), &text, events[len(events)-1]); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text.Bytes(), &sent); err != nil {
		t.Fatal(err)
	}
	for name, value := range shown {
		if sent[name] != value {
			t.Errorf("the page shows %s as %v, but Follow sends %v", name, value, sent[name])
		}
	}
}
