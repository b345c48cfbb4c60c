//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/testkit/unitgame"
)

// These mark the stored texts: every text of the language file, and the rules of each revision.
const (
	translated   = "Tradução: "
	liveRules    = "Règles révisées"
	waitingRules = "Règles en attente"
)

// storeLanguage gives jackpotBrand a language file in which every text differs from the English one.
func storeLanguage(h *hosts) {
	var file map[string]any
	h.must(json.Unmarshal([]byte(h.ok(h.run("operator", "show", "luna", "--language", "pt"))), &file))
	for _, section := range file {
		translate(section)
	}
	content, err := json.Marshal(file)
	h.must(err)
	write(h.t, filepath.Join(h.home, "pt.json"), content)
	h.ok(h.run("operator", "set", "luna", "--language-file", "pt.json", "--reason", "new market"))
}

func translate(section any) {
	texts, _ := section.(map[string]any)
	for key, value := range texts {
		if english, ok := value.(string); ok {
			texts[key] = translated + english
		}
		translate(value)
	}
}

// storeRevisions gives the unit game a live revision with rules and a front end, and a second one that
// waits for its approval. It keeps the digests that textReads needs.
func storeRevisions(h *hosts, s *script, module, sheet string) {
	push := func(title string) {
		write(h.t, filepath.Join(h.home, "rules.json"), fmt.Appendf(nil, `{"rules":1,"default_language":"fr","languages":{"fr":{"sections":[{"title":%q,"paragraphs":["Les comètes paient."]}]}}}`, title))
		h.studio("push", module, "--par", sheet, "--person", "ann", "--rules", "rules.json", "--front-end", s.fill("$release/front-end"))
	}
	push(liveRules)
	for _, step := range []string{"approve", "promote"} {
		h.studio(step, unitgame.ID+"@1.0.0+r1", "--person", "ben", "--reason", "translation")
	}
	push(waitingRules)
	s.askAndKeep(getUnitRelease("1.0.0+r1", map[string]string{"units": "answer.release.module", "front_end": "answer.release.frontEnd"}))
	s.askAndKeep(getUnitRelease("1.0.0+r2", map[string]string{"waiting_sheet": "answer.release.parSheet"}))
}

func getUnitRelease(version string, keep map[string]string) question {
	return question{call: "StudioService/GetRelease", body: fmt.Sprintf(`{"game":%q,"version":%q}`, unitgame.ID, version), keep: keep}
}

// textReads return the whole language file, and the revisions with their files.
var textReads = []question{
	{call: "LobbyService/GetRules", as: "lucy", body: `{"language":"pt-BR","page_texts":true}`, until: translated},
	{call: "LobbyService/GetRules", as: "lucy", body: `{"digest":"$units","language":"fr"}`, until: liveRules},
	getUnitRelease("1.0.0", nil),
	getUnitRelease("1.0.0+r1", nil),
	getUnitRelease("1.0.0+r2", nil),
	{call: "StudioService/GetBlob", body: `{"digest":"$front_end"}`, until: `"size"`},
	{call: "StudioService/GetBlob", body: `{"digest":"$waiting_sheet"}`, until: `"size"`},
}

// expectTranslatedTerms checks that a player's jackpot terms use the stored language file and display
// name. Their wording may change, so they are not recorded.
func (h *hosts) expectTranslatedTerms() {
	h.t.Helper()
	var game release
	h.ask(&game, "studio", "show", "harbor-lines@1.0.0")
	q := question{call: "LobbyService/GetRules", as: "lucy", body: fmt.Sprintf(`{"digest":%q,"language":"pt"}`, game.Module)}
	if rules := fmt.Sprint(newScript(h.cluster).askSignedIn(q)); !strings.Contains(rules, translated) || !strings.Contains(rules, cappedTierName) {
		h.t.Errorf("the terms lack the translation or the display name: %s", rules)
	}
}
