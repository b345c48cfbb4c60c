package cli

import (
	"errors"
	"io"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestReportPrinter(t *testing.T) {
	page := &edgereelv1.ListTransactionsResponse{
		Coverage: &edgereelv1.ReportCoverage{MissingRecords: 3},
		Transactions: []*edgereelv1.ReportedTransaction{
			{TransactionId: "=A1,\"\x1b", Currency: "EUR", Exponent: 2, AmountMinor: -150},
			{TransactionId: "-1", Currency: "JPY", AmountMinor: 1<<53 + 1},
		},
	}
	for name, test := range map[string]struct {
		printer reportPrinter
		counts  map[string]int // in two pages
		err     error
	}{
		"table": {counts: map[string]int{"\x1b": 0, " -1.50\n": 2, "TIME (UTC)": 2}},
		"csv":   {printer: reportPrinter{asCSV: true}, counts: map[string]int{"transaction_id,original": 1, "\n\"'=A1,\"\"": 2, "\n'-1,": 2, ",EUR,-1.50,": 2, ",JPY,9007199254740993,": 2}},
		"json":  {printer: reportPrinter{asJSON: true}, counts: map[string]int{`"amount_minor":9007199254740993,`: 2, `"provisional":false`: 2, `"schema":1`: 2}},
		"final": {printer: reportPrinter{onlyFinal: true}, counts: map[string]int{"\n": 0}, err: errUnproved},
	} {
		var out strings.Builder
		p := test.printer
		p.std, p.layout = &streams{out: &out, err: io.Discard}, reportLayout{list: "transactions", columns: "time_ms transaction_id amount_minor"}
		if err := errors.Join(p.printPage(page, nil), p.printPage(page, nil)); !errors.Is(err, test.err) {
			t.Errorf("%s: %v, want %v", name, err, test.err)
		}
		for part, want := range test.counts {
			if got := strings.Count(out.String(), part); got != want {
				t.Errorf("%s has %q %d times, want %d:\n%s", name, part, got, want, &out)
			}
		}
	}
}
