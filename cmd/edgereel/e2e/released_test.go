//go:build unix

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// moving are fields that follow elections and load, and those that another build of a
// game or another version of the ledger changes. The last three lines list dates, which
// repeated recordings on one day would not show to vary, and then prose, paths and credentials.
var moving = []string{
	"applied_index", "appliedIndex", "lag", "last_index", "lastIndex", "leader", "leads", "links", "load_percent", "loadPercent", "node", "progress", "term", "voters",
	"bytes", "data", "fuel", "fuel_per_init", "input", "leaf", "maxWinX", "max_win_x", "moduleBytes", "module_bytes", "result", "rtp", "version",
	"capRule", "cap_rule", "committed_first", "drawn_at_opening", "last_round", "ledger_version", "opened_seq",
	"registrySeq", "registry_seq", "roundTripUs", "shardSeq", "shard_seq",
	"day", "fromDay", "from_day", "lastDay", "last_day", "month", "resetsAtMs", "toDay", "to_day",
	"about", "authorities", "checkpoint", "description", "explanation", "history", "languageJson", "meaning", "problem", "proofJson", "edgeToken",
	"repeat_largest", "review", "rulesJson", "seed_problem", "token", "warnings",
}

// changedAnswers lists the deliberate differences from the latest release's responses, with the reasons.
var changedAnswers = map[string]string{}

// TestReleased_Answers makes the calls of scripts and clients written for the latest release, and
// compares the responses with those that it gave.
func TestReleased_Answers(t *testing.T) {
	tier.CI(t)
	r := released.Latest()
	if r.Recording() {
		released.RecordResponses(t, r.File("answers.json"), talk(t, r.Program(t)), moving...)
		return
	}
	recorded, now := released.Read[map[string]any](t, r.File("answers.json")), talk(t, program(t))
	var found []string
	for question, answer := range recorded {
		if strings.HasPrefix(question, "edgereel studio init ") {
			dropNewFiles(answer, now[question])
		}
		for _, difference := range released.Differences(answer, now[question]) {
			found = append(found, question+": "+difference)
		}
	}
	if len(recorded) < len(releasedQuestions) {
		t.Errorf("only %d of %d calls have a recorded response", len(recorded), len(releasedQuestions))
	}
	released.Judge(t, found, changedAnswers)
}

// dropNewFiles removes the files that a new project has gained from its list, because lists are compared by position.
func dropNewFiles(recorded, now any) {
	printed := func(answer any) (prints map[string]any, files []any) {
		fields, _ := answer.(map[string]any)
		prints, _ = fields["prints"].(map[string]any)
		files, _ = prints["files"].([]any)
		return prints, files
	}
	_, old := printed(recorded)
	if prints, files := printed(now); files != nil {
		prints["files"] = slices.DeleteFunc(files, func(file any) bool { return !slices.Contains(old, file) })
	}
}

// talk starts a cluster of the given binary and makes the calls in order.
func talk(t *testing.T, bin string) map[string]any {
	// Nobody dies here, so a busy machine gets time before it takes a leader for dead.
	c := startClusterOf(t, bin, t.TempDir(), []string{"EDGEREEL_RAFT_HEARTBEAT_MS=2000"})
	s := newScript(c)
	answers := map[string]any{}
	for _, q := range releasedQuestions {
		name := q.String()
		for answers[name] != nil {
			name += " again"
		}
		answers[name] = s.askAndKeep(q)
	}
	return answers
}
