package review_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"log/slog"
	"os"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/gamerules"
)

func TestAddChanges_ComparesAVersionWithWhatPlayersGet(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := blobs.Open(blobs.Config{Dir: t.TempDir()})
	must(err)
	defer store.Close()
	par, err := os.ReadFile("../../../games/comet-spins/par.json")
	must(err)
	release := func(version string, phase registry.Phase, paragraphs ...string) *registry.Release {
		rules, err := json.Marshal(gamerules.Rules{Languages: map[string]gamerules.Texts{"en": {Sections: []gamerules.Section{{Paragraphs: paragraphs}}}}})
		must(err)
		sheet, err := gamerules.AddToSheet(par, rules)
		must(err)
		must(store.Put(sha256.Sum256(sheet), int64(len(sheet)), bytes.NewReader(sheet)))
		return &registry.Release{Game: "reels", Version: version, KeyID: "key", Phase: phase, ParSheet: sha256.Sum256(sheet)}
	}
	live, next := release("1.0.0", registry.Live, "Bells pay 5."), release("1.1.0", registry.Checked, "Bells pay 500.")
	live.Revisions = []*registry.Release{release("1.0.0+r1", registry.Live, "Bells pay 50.")}
	huge := release("1.2.0", registry.Checked, strings.Split(strings.Repeat("a", 5000), "")...)
	snapshot, err := json.Marshal(map[string]any{"version": 4, "rules": 6, "games": []registry.Game{{ID: "reels", Releases: []*registry.Release{live, next, huge}}}})
	must(err)
	state, err := registry.Restore(snapshot)
	must(err)
	compare := func(r *registry.Release) *edgereelv1.ReleaseReview {
		m := &edgereelv1.ReleaseReview{}
		review.Sheets{Blobs: store, Log: slog.New(slog.DiscardHandler)}.AddChanges(t.Context(), state, r, m)
		return m
	}

	m := compare(next)
	if c := m.GetChanges(); len(c) != 1 || c[0].GetOldText() != "Bells pay 50." || c[0].GetNewText() != "Bells pay 500." || !c[0].GetMaterial() ||
		m.GetComparedWith() != "1.0.0+r1" || len(m.GetOpen())+len(m.GetWarnings()) > 0 {
		t.Errorf("the next version has the review %v", m)
	}
	if warnings := strings.Join(compare(huge).GetWarnings(), ""); warnings != gamerules.TooManyChanges {
		t.Errorf("a huge change has the warnings %q", warnings)
	}
	must(store.Delete(blobs.Digest(next.ParSheet)))
	if m := compare(next); m.GetComparedWith() != "" || !strings.Contains(strings.Join(m.GetWarnings(), ""), "cannot read the rules") {
		t.Errorf("without its sheet, the next version has the review %v", m)
	}
}
