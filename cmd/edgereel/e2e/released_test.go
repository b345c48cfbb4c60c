//go:build unix

package e2e

import (
	"regexp"
	"slices"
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
	"about", "authorities", "checkpoint", "description", "explanation", "history", "languageJson", "meaning", "problem", "proofJson",
	"repeat_largest", "review", "rulesJson", "seed_problem", "token", "warnings",
}

// corrected are the released responses that were wrong.
var corrected = map[released.Release]map[string]string{released.V010: {
	"GET /: status: 405 in place of 400":                                 "proxies and libraries know a wrong method by it",
	"GET PlayerService/ListGames: status: 405 in place of 400":           "the same",
	"PlayerService/ListGames text/plain {}: status: 415 in place of 400": "they know a wrong content type by it",
}, released.V030: {
	`PlayerService/Play nina {"wallet":"$third","session":"$session","step":1,"mode":"base","stake_minor":100}: answer.details[0].debug.resumeAtMs: missing`: "under the GB profile, waiting must not raise a limit without a confirmation",
}, released.V070: {
	"BrandService/SetBrand " + brandWithoutArea + ": status: 200 in place of 400": "the refusal broke the programs of v0.6.0, which cannot name an area",
	"BrandService/SetBrand " + brandWithoutArea + ": answer.code: missing":        "the same",
	"BrandService/SetBrand " + brandWithoutArea + ": answer.details: missing":     "the same",
	"BrandService/SetBrand " + brandWithoutArea + ": answer.message: missing":     "the same",
}}

// auditEvents matches the one position that the audit log moves. The registry commits two
// events for each of the three administrative calls that precede these responses, and one for
// each node that has started.
var auditEvents = regexp.MustCompile(`\.(registry_seq: \d+ in place of [39]|registrySeq: "\d+" in place of "[39]")$`)

// adminActor matches a corrected result: the audit log attributed the actions of the
// administrators' token to the brand whose name it has.
var adminActor = regexp.MustCompile(`\.(by|issuedBy|actor|person): "admin:demo" in place of "demo"$`)

// drawAlgorithm matches a corrected result: algorithm 1 let the house influence the draws.
var drawAlgorithm = regexp.MustCompile(`\.algorithm: 2 in place of 1$`)

// countedCost matches two corrected results: cap rule 1 limited a round's cost by the odds of a claim,
// and rule 2 counted so much of it that the other tiers left a full pot no chance.
var countedCost = regexp.MustCompile(`\.maxCostMinor: "2083" in place of "(454|4166)"$|first 20\.83 EUR .* in place of .* first 4\.54 EUR `)

// TestReleased_Answers makes the calls of scripts and clients written for earlier
// releases, and compares the responses with those that each release gave.
func TestReleased_Answers(t *testing.T) {
	tier.CI(t)
	for _, r := range released.All {
		if r.Recording() {
			released.RecordResponses(t, r.File("answers.json"), talk(t, r.Program(t), questionsUpTo(r)), moving...)
			return
		}
	}
	now := talk(t, program(t), questionsUpTo(released.Latest()))
	released.Each(t, func(t *testing.T, r released.Release) {
		recorded := released.Read[map[string]any](t, r.File("answers.json"))
		var found []string
		for question, answer := range recorded {
			for _, difference := range released.Differences(answer, now[question]) {
				found = append(found, question+": "+difference)
			}
		}
		if want := len(questionsUpTo(r)); len(recorded) < want {
			t.Errorf("only %d of %d calls have a recorded response", len(recorded), want)
		}
		found = slices.DeleteFunc(found, adminActor.MatchString)
		found = slices.DeleteFunc(found, drawAlgorithm.MatchString)
		found = slices.DeleteFunc(found, countedCost.MatchString)
		released.Judge(t, slices.DeleteFunc(found, auditEvents.MatchString), corrected[r])
	})
}

// questionsUpTo returns the calls that a release supports, oldest first.
func questionsUpTo(r released.Release) []question {
	added := [][]question{questionsV010, questionsV020, questionsV030, questionsV040, questionsV050, questionsV060, questionsV070, questionsV080}
	return slices.Concat(added[:slices.Index(released.All, r)+1]...)
}

// talk starts a cluster of the given binary and makes the calls in order.
func talk(t *testing.T, bin string, questions []question) map[string]any {
	// Nobody dies here, so a busy machine gets time before it takes a leader for dead.
	c := startClusterOf(t, bin, t.TempDir(), []string{"EDGEREEL_RAFT_HEARTBEAT_MS=2000"})
	s := newScript(c)
	answers := map[string]any{}
	for _, q := range questions {
		name := q.String()
		for answers[name] != nil {
			name += " again"
		}
		if q.addedFields != "" && bin == program(t) {
			q.body = "{" + q.addedFields + "," + q.body[1:]
		}
		answers[name] = s.askAndKeep(q)
	}
	return answers
}
