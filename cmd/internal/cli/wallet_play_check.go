package cli

import (
	"fmt"
	"io"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type playCheckReport struct {
	Verdict   string             `json:"verdict"` // yes, limited (only free or open rounds), no or unknown
	Summary   string             `json:"summary"`
	Rounds    []roundCheckReport `json:"rounds"`    // each game's open round, or else its cheapest paid round and its free rounds
	Unchecked []string           `json:"unchecked"` // what the node cannot know
}

type roundCheckReport struct {
	Game        string `json:"game"`
	Kind        string `json:"kind"`         // paid, free or open
	Verdict     string `json:"verdict"`      // yes, no or unknown
	Code        string `json:"code"`         // the error code that the player would get
	ResumeAtMS  int64  `json:"resume_at_ms"` // when that refusal ends, or 0 if waiting does not help
	Explanation string `json:"explanation"`
}

func newPlayCheckReport(check *edgereelv1.PlayCheck) *playCheckReport {
	r := &playCheckReport{check.GetVerdict(), check.GetSummary(), []roundCheckReport{}, append([]string{}, check.GetUnchecked()...)}
	for _, line := range check.GetRounds() {
		r.Rounds = append(r.Rounds, roundCheckReport{
			line.GetGame(), line.GetKind(), line.GetVerdict(), line.GetRefusal().GetCode(), line.GetRefusal().GetResumeAtMs(), line.GetExplanation(),
		})
	}
	return r
}

// print writes rows of wallet show's table. Games with the same explanation share a row.
func (r *playCheckReport) addRows(table io.Writer) {
	fmt.Fprintf(table, "play\t%s\n", r.Summary)
	var texts []string
	games, all := map[string][]string{}, map[string]bool{}
	for _, line := range r.Rounds {
		all[line.Game] = true
		known := games[line.Explanation]
		if known == nil {
			texts = append(texts, line.Explanation)
		}
		if known == nil || known[len(known)-1] != line.Game {
			games[line.Explanation] = append(known, line.Game)
		}
	}
	for _, text := range texts {
		if some := games[text]; len(some) < len(all) {
			text += " (" + strings.Join(some, ", ") + ")"
		}
		fmt.Fprintf(table, "\t%s\n", text)
	}
	for _, text := range r.Unchecked {
		fmt.Fprintf(table, "not checked\t%s\n", text)
	}
}
