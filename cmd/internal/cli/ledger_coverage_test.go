package cli

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/verify"
)

func TestPrintVerdict_PartialRuns(t *testing.T) {
	for name, test := range map[string]struct {
		coverage verify.Coverage
		found    []check.Problem
		want     []string
	}{
		"a range": {
			coverage: verify.Coverage{FromSeq: 10, ToSeq: 20, HeadSeq: 30, StepsNotReplayed: 4},
			want:     []string{"  checked: sequences 10 to 20\n", "not checked: sequences 1 to 9", "not checked: sequences 21 to 30", "not proved", "not replayed: 4"},
		},
		"another shard": {coverage: verify.Coverage{HeadSeq: 30}, want: []string{"not checked: sequences 1 to 30"}},
		"a checkpoint": {
			coverage: verify.Coverage{CheckpointSeq: 9, FromSeq: 10, ToSeq: 30, HeadSeq: 30, Recovered: true},
			want:     []string{"up to 9", "not read again", "RESTORED", "  checked: sequences 10 to 30\n\n"},
		},
		"a written-off range": {
			coverage: verify.Coverage{FromSeq: 1, ToSeq: 30, HeadSeq: 30, WrittenOff: []verify.Range{{FromSeq: 5, ToSeq: 8}}},
			found:    []check.Problem{{Check: check.WrittenOff}},
			want:     []string{"1 to 30, except", "not checked: sequences 5 to 8", "NOT verified"},
		},
	} {
		var out strings.Builder
		report := &verify.Report{OK: test.found == nil, Found: test.found, Partial: true, Coverage: []verify.Coverage{test.coverage}}
		if err := printVerdict(&out, report, nil, false); err != nil {
			t.Fatal(err)
		}
		for _, want := range test.want {
			if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "The ledger is right") {
				t.Errorf("%s: want %q and no verdict on the whole ledger in:\n%s", name, want, &out)
			}
		}
	}
}
