package push_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/web/gamerules"
)

func TestPush_RevisesRulesWithoutACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &counting{Gate: &quick{}}
		s := newStand(t, func(cfg *push.Config) { cfg.Gate = g })
		rules, err := os.ReadFile("../../../games/comet-spins/rules.json")
		if err != nil {
			t.Fatal(err)
		}
		sheet, err := gamerules.AddToSheet(s.par, rules)
		if err != nil {
			t.Fatal(err)
		}
		out := &stream{}
		pushWith := func(old, revised string) error {
			s.par = bytes.Replace(sheet, []byte(old), []byte(revised), 1)
			return s.push.Push(t.Context(), s.request(s.sign(s.statement(), studioKey)), out)
		}
		expect := func(err error, version, state string) *edgereelv1.Release {
			t.Helper()
			r := out.last().GetRelease()
			if err != nil || r.GetVersion() != version || r.GetState() != state || out.last().GetPassed() != (state == "checked") {
				t.Fatalf("got %v, %v, want %s %s", out.last(), err, version, state)
			}
			return r
		}
		release := expect(pushWith("", ""), "1.0.0", "checked")
		for range 2 {
			if r := expect(pushWith("How to win", "Winning"), "1.0.0+r1", "checked"); r.GetModule() != release.GetModule() || r.GetReport() != release.GetReport() {
				t.Errorf("the revision is %v, and its release %v", r, release)
			}
		}
		kept := s.stored()
		s.refused(pushWith(`"rtp": "0.9`, `"rtp": "0.8`), no, "version_exists")
		s.refused(pushWith(`"buy": {`, `"sell": {`), no, "sheet_malformed")
		if r := expect(pushWith("How to win", "Win 99.5%"), "1.0.0+r2", "needs_review"); !strings.Contains(r.GetReview().String(), "99.5%") || g.proofs != 1 {
			t.Errorf("after %d checks, the review is %v", g.proofs, r.GetReview())
		}

		collect := func() {
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Hour)
			defer cancel()
			s.push.Collect(ctx)
			s.push.Expire()
		}
		if collect(); !s.blobs.Has(sha256.Sum256(s.par)) {
			t.Error("a waiting revision has lost its rules")
		}
		s.submit(registry.Op{Person: "ben", Move: &registry.Move{Game: "comet-spins", Version: "1.0.0+r2", To: registry.Rejected}})
		if collect(); s.stored() != kept {
			t.Errorf("%d files remain after the rejection, want %d", s.stored(), kept)
		}
	})
}

// The release's report says nothing about its pay table, like those of v0.9.0. Until the registry's rules
// are activated, a revision has no room for all its findings.
func TestPush_ComparesThePayTableOfARevision(t *testing.T) {
	tier.CI(t)
	for _, activated := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newStand(t, func(cfg *push.Config) { cfg.Gate = &quick{} })
			if activated {
				s.ledger.rules = int(registry.SupportedRules())
			}
			rules, err := os.ReadFile("../../../games/comet-spins/rules.json")
			if err != nil {
				t.Fatal(err)
			}
			sheet, err := gamerules.AddToSheet(s.par, rules)
			if err != nil {
				t.Fatal(err)
			}
			pushWith := func(oldAndNew ...string) *edgereelv1.Release {
				t.Helper()
				s.par = []byte(strings.NewReplacer(oldAndNew...).Replace(string(sheet)))
				out := &stream{}
				if err := s.push.Push(t.Context(), s.request(s.sign(s.statement(), studioKey)), out); err != nil {
					t.Fatal(err)
				}
				return out.last().GetRelease()
			}
			has := func(sentences []string, part string) bool {
				return strings.Contains(strings.Join(sentences, "\n"), part)
			}
			const prize, wrongPrize = `"3", "win_x": "0.5"`, `"3", "win_x": "1.5"`
			if r := pushWith(prize, wrongPrize); !has(r.GetReview().GetWarnings(), "no comparison of the pay table") {
				t.Errorf("the release has the review %v", r.GetReview())
			}

			reworded := pushWith(prize, wrongPrize, "How to win", "Winning")
			open := reworded.GetReview().GetOpen()
			if reworded.GetState() != "needs_review" || len(open) != 1 || !has(open, "--repeat base,") ||
				!has(open, `promise 1.5 times the stake for 3 of "rock", but the game pays 0.5`) {
				t.Errorf("a revision that keeps the wrong prize is %s with %q", reworded.GetState(), open)
			}

			corrected := pushWith().GetReview()
			if has(corrected.GetOpen(), "the rules promise") ||
				has(corrected.GetShown(), "confirm 26 of the pay table's 26 prizes") != activated ||
				has(corrected.GetWarnings(), "no comparison of the pay table") == activated {
				t.Errorf("with activation %t, the corrected rules have the review %v", activated, corrected)
			}
		})
	}
}
