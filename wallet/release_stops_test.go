package wallet_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/wallet"
)

func TestStops_KeepTheReasonOfAHalt(t *testing.T) {
	w := newWorld(t)
	want := func(stops ...wallet.Stop) {
		t.Helper()
		w.s = restored(t, w.s)
		if diff := cmp.Diff(stops, w.s.Stops()); diff != "" {
			t.Error(diff)
		}
	}
	halt := catalogue("lines", gameDigest)
	halt.Enabled = false
	halt.Meta = wallet.Meta{Actor: "token:ben", Reason: "pays twice"}
	w.must(&wallet.Activate{Version: 12})
	w.must(release("lines", 1, gameDigest), halt)
	want(wallet.Stop{Game: "lines"}) // a replica of v0.9.0 keeps no reason

	w.must(&wallet.Activate{Version: 13})
	w.must(halt)
	next := release("lines", 2, canaryDigest)
	w.must(next)
	halted := wallet.Stop{Game: "lines", Meta: halt.Meta}
	want(halted)
	w.must(&wallet.Quarantine{Digest: canaryDigest})
	want(halted, wallet.Stop{Game: "lines", Quarantined: next.Live.Version})

	resume := catalogue("lines", canaryDigest)
	resume.Reason = "examined"
	w.must(resume)
	want()
	if kept := w.s.HaltOf("lines"); kept != (wallet.Meta{}) {
		t.Errorf("a resumed game keeps %+v", kept)
	}
}

func TestGolden_V13(t *testing.T) {
	goldenOps(t, "v13", samplesPausedGames())
	halt := catalogue("lines", gameDigest)
	halt.Enabled = false
	halt.Meta = wallet.Meta{Actor: "token:ben", Reason: "pays twice"}
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 13})
	w.must(release("lines", 1, gameDigest), halt)
	stored := golden(t, "v13", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(stored)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.HaltOf("lines"); got != halt.Meta {
		t.Errorf("the stored halt is %+v", got)
	}
	if !bytes.Equal(s.Snapshot(), stored) || !bytes.Equal(w.s.Snapshot(), stored) {
		t.Error("the snapshot's encoding has changed")
	}
}
