package wallet_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func pinning(revision uint64, version string) *wallet.Operator {
	return &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{
		Revision: revision, Catalogue: &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "lines", Version: version}}},
	}}
}

// promoted is a release in which version 2 is live.
func promoted(seq uint64, replaced ...wallet.Build) *wallet.Release {
	r := release("lines", seq, canaryDigest)
	r.Live.Version, r.Replaced = "2", replaced
	return r
}

func TestVersion8_WaitsForActivation(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 7})
	for _, op := range []wallet.Op{pinning(1, "1"), oneGameAtATime(1, 1000), promoted(1, build("1", gameDigest))} {
		if w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, op); wallet.VersionOf(op) != 8 {
			t.Errorf("a leader would propose %+v at version %d", op, wallet.VersionOf(op))
		}
	}
}

func TestPin_SelectsItsReleaseOrNone(t *testing.T) {
	w, first := newWorld(t), build("1", gameDigest)
	w.must(&wallet.Activate{Version: 8}, &wallet.Operator{Operator: "rival"}, &wallet.OpenWallet{Operator: "rival", Currency: "EUR", Wallet: walletID(2)})
	id := w.open(1, 1000)
	session := w.session(id, "k", "lines")
	halt, resume := catalogue("lines", canaryDigest), catalogue("lines", canaryDigest)
	halt.Enabled, resume.Reason = false, "examined"
	one, two, none := gameDigest, canaryDigest, wallet.Hash{}
	for _, step := range []struct {
		name          string
		op            wallet.Op
		pinned, rival wallet.Hash
	}{
		{"first release", release("lines", 1, one), one, one},
		{"pin", pinning(1, "1"), one, one},
		{"canary", withCanary(release("lines", 2, one), two, wallet.ShareAll), one, two},
		{"pin to the canary", pinning(2, "2"), none, two},
		{"promotion", promoted(3), two, two},
		{"replaced builds after an upgrade", promoted(3, first), two, two},
		{"pin to the replaced release", pinning(3, "1"), one, two},
		{"its quarantine", &wallet.Quarantine{Meta: personal("bob"), Digest: one}, none, two},
		{"resumption", resume, one, two},
		{"quarantine of the live release", &wallet.Quarantine{Meta: personal("bob"), Digest: two}, one, none},
		{"halt", halt, none, none},
		{"second resumption", resume, one, two},
		{"withdrawal", promoted(4), none, two},
		{"moved pin", pinning(4, "2"), two, two},
		{"rollback", release("lines", 5, one), none, one},
		{"removed pin", pinning(5, ""), one, one},
	} {
		w.must(step.op)
		w.s = restored(t, w.s)
		played, _ := w.chosen(id, session, 1)
		rival, _ := w.s.LaunchModule(walletID(2), "lines")
		demo, err := w.s.NewDemo(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id}, "lines", 100)
		if err != nil {
			t.Fatal(err)
		}
		if shown, _ := demo.LaunchModule(id, "lines"); played != step.pinned || shown != step.pinned || rival != step.rival {
			t.Errorf("%s: the brand plays %.4s and its demo %.4s, and its rival %.4s", step.name, played, shown, rival)
		}
	}
}

func TestPin_KeepsItsModuleAndItsOpenRounds(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 8}, promoted(1, build("1", gameDigest)))
	keptBefore := slices.Contains(w.s.Pinned(), gameDigest)
	if w.must(pinning(1, "1")); keptBefore || !slices.Contains(w.s.Pinned(), gameDigest) {
		t.Error("a replaced module must be kept exactly while it is pinned")
	}
	id := w.open(1, 1000)
	session := w.session(id, "k", "lines")
	w.must(w.play(spin(id, session, 1, 10), outcome{win: 20}))
	if b, _ := w.s.BuildsOf("lines"); len(b.Tallies) != 1 || b.Tallies[0].Digest != gameDigest {
		t.Errorf("the RTP monitor gets the tallies %+v", b.Tallies)
	}
	w.must(w.play(spin(id, session, 2, 10), outcome{next: 3, state: []byte{1}}), promoted(2))
	if res := w.must(w.play(further(id, session, 3), outcome{}))[0]; res.Digest != gameDigest {
		t.Errorf("the round ended on %s", res.Digest)
	}
	if _, code := w.chosen(id, session, 4); code != wallet.CodeGameDisabled {
		t.Errorf("a round on the withdrawn release got %q", code)
	}
}
