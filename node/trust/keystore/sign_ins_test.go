package keystore

import (
	"slices"
	"testing"
	"time"
)

func TestNote_SignInsDisplaceNoOtherEvent(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	issued := func(holder string, life time.Duration) Event {
		return Event{
			AtMS: now.UnixMilli(), By: "acme/portal", Operator: "acme", Reason: "console sign-in",
			Action: ActionIssued, About: DescribeToken(holder, []string{"support"}, now.Add(life)),
		}
	}
	others := []Event{{Action: "tokens revoked", About: "acme/bob", Operator: "acme"}, issued("acme", time.Hour), issued("acme/portal", 90*day)}
	r, signIn := &Record{Log: slices.Clone(others)}, issued("acme/ann", 8*time.Hour)
	var size int
	for range maxEvents {
		signIn.Seq++
		text, err := r.Note(signIn)
		if err != nil {
			t.Fatal(err)
		}
		size = len(text)
	}
	if first := r.Log[:len(others)]; !slices.Equal(first, others) {
		t.Errorf("the log begins with %+v, want %+v", first, others)
	}
	if last := r.Log[len(r.Log)-1]; last != signIn || size > 20<<10 {
		t.Errorf("the record has %d bytes and ends with %+v, want at most 20 KiB and the last sign-in", size, last)
	}
}
