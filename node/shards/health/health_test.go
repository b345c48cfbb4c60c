package health

import (
	"fmt"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestProblem(t *testing.T) {
	for name, c := range map[string]struct {
		replica Replica
		due     uint64
		want    string
	}{
		"serving":                 {Replica{Leader: "a", LastIndex: 60_010, AppliedIndex: 60_000}, 60_000, ""},
		"without a leader":        {Replica{}, 0, "no leader is known"},
		"diverged":                {Replica{Leader: "a", Trouble: "diverged"}, 0, "diverged"},
		"replaying a long log":    {Replica{Leader: "a", LastIndex: 60_000}, 0, "60000 entries behind"},
		"replaying a short log":   {Replica{Leader: "a", LastIndex: 40}, 0, ""},
		"getting only heartbeats": {Replica{Leader: "a", LastIndex: 40, AppliedIndex: 40}, 42, "2 entries behind"},
	} {
		if got := c.replica.Problem(c.due); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestJudge(t *testing.T) {
	// A name begins with its region. The result is the tolerance, and the needed nodes and regions.
	for group, want := range map[string]string{
		"a1 b1 c1":                   "1 [] []",
		"a1 b1 c1:down":              "0 [a1 b1] [a b]",
		"a1 b1:down c1:down":         "0 [a1 b1 c1] [a b c]",
		"a1 a2 b1":                   "1 [] [a]",
		"a1 b1:c1 c1:b1":             "0 [a1] [a]",
		"a1 b1:c1 c1":                "1 [] []",
		"a1 b1:draining c1":          "1 [] []",
		"a1 b1:draining c1:draining": "0 [a1] [a]",
		"a1 b1 c1 d1":                "1 [] []",
		"a1 a2 b1 b2 c1":             "2 [] []",
		"a1 a2 b1 b2 c1:down":        "1 [] [a b]",
		"a1 b1 1":                    "1 [] [a b]",
		"a1":                         "0 [a1] [a]",
	} {
		var voters []voter
		for word := range strings.FieldsSeq(group) {
			name, fault, _ := strings.Cut(word, ":")
			v := &edgereelv1.VoterHealth{Node: name, Region: name[:len(name)-1], Draining: fault == "draining", Unreached: []string{fault}}
			if voters = append(voters, v); fault == "down" {
				v.Problem = fault
			}
		}
		v := Judge(voters)
		if got := fmt.Sprint(v.GetFailureTolerance(), v.GetNeededNodes(), v.GetNeededRegions()); got != want {
			t.Errorf("%s: %s, want %s", group, got, want)
		}
	}
}
