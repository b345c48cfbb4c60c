package cli

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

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

func TestReportPrinter_Coverage(t *testing.T) {
	type coverage = edgereelv1.ReportCoverage
	const day = "2026-03-01"
	deleted := &coverage{FromDay: day, ToDay: day, DeletedDays: []string{day}, MissingRecords: 1}
	complete := &coverage{FromDay: day, ToDay: day, DetailsFromDay: day}
	readUpTo := func(at time.Time) []*coverage {
		return []*coverage{{FromDay: day, ToDay: day, Provisional: true, WatermarkMs: at.UnixMilli()}}
	}
	restated := &coverage{FromDay: day, ToDay: day, Restatements: []*edgereelv1.Restatement{
		{Day: day, Epoch: 2, Operator: "acme", Currency: "EUR", Exponent: 2, Operations: 3, PaymentsMinor: 150},
	}}
	for name, test := range map[string]struct {
		printer        reportPrinter
		pages          []*coverage
		stdout, stderr string
		err            string
	}{
		"complete":                {pages: []*coverage{complete}, stdout: "No activity. Final for 2026-03-01.\n"},
		"deleted":                 {pages: []*coverage{deleted}, stdout: "Incomplete for 2026-03-01. The report lacks rows of 2026-03-01", err: errUnproved.Error()},
		"deleted on a later page": {pages: []*coverage{complete, deleted}, stdout: "Incomplete for", err: errUnproved.Error()},
		"deleted, as final CSV":   {reportPrinter{asCSV: true, onlyFinal: true}, []*coverage{deleted}, "", "were deleted", errUnproved.Error()},
		"deleted, as JSON":        {reportPrinter{asJSON: true}, []*coverage{deleted}, `{"coverage":{"deleted_days":["2026-03-01"]`, "were deleted", errUnproved.Error()},
		"written off, as JSON":    {reportPrinter{asJSON: true}, []*coverage{{FromDay: day, ToDay: day, MissingRecords: 3}}, "{", "3 journal records", errUnproved.Error()},
		"current":                 {pages: readUpTo(time.Now().Add(-2 * time.Minute)), stdout: "No activity. Provisional for"},
		"far behind":              {pages: readUpTo(time.Now().Add(-time.Hour)), stdout: "Provisional for", err: errUnproved.Error()},
		"a search far behind":     {pages: []*coverage{{Provisional: true, WatermarkMs: time.Now().Add(-time.Hour).UnixMilli()}}, stdout: "All shards have been read", err: errUnproved.Error()},
		"a shard is unread":       {reportPrinter{asJSON: true}, readUpTo(time.UnixMilli(0)), "{", "may be too low", errUnproved.Error()},
		"a search after pruning":  {pages: []*coverage{{DetailsFromDay: day}}, stdout: "Some shards have not been read yet. The database no longer has", err: errUnproved.Error()},
		"restated": {
			printer: reportPrinter{onlyFinal: true}, pages: []*coverage{restated},
			stdout: "No activity. Final for 2026-03-01, but restated.\nThe restore to epoch 2 changed 2026-03-01 after it was final. Brand acme lost 3 operations, with payments of 1.50 EUR",
		},
		"restated in a rebuilt database": {
			pages:  []*coverage{{FromDay: day, ToDay: day, Restatements: []*edgereelv1.Restatement{{Day: day, Epoch: 2}}}},
			stdout: "No activity. Final for 2026-03-01, but restated.\nThe restore to epoch 2 may have changed 2026-03-01",
		},
		"a search after a restore": {
			pages:  []*coverage{{LostIntervals: []*edgereelv1.LostInterval{{Epoch: 2, FromMs: 1000, UntilMs: 2000}}}},
			stdout: "The ledger has no such payment now. Some shards have not been read yet.\nThe restore to epoch 2 lost any operations between 1970-01-01",
		},
		"restated between pages": {pages: []*coverage{complete, restated}, err: "run the command again"},
	} {
		var stdout, stderr strings.Builder
		p, fetched := test.printer, 0
		p.std, p.layout = &streams{out: &stdout, err: &stderr}, reportLayout{list: "transactions", columns: "transaction_id"}
		err := p.printPages(nil, func(string) (pagedReport, error) {
			fetched++
			return &edgereelv1.ListTransactionsResponse{Coverage: test.pages[fetched-1], NextPageToken: strings.Repeat("x", len(test.pages)-fetched)}, nil
		})
		if err == nil {
			err = p.finish()
		}
		if (err == nil) != (test.err == "") || err != nil && !strings.Contains(err.Error(), test.err) ||
			!strings.HasPrefix(stdout.String(), test.stdout) || (stdout.Len() == 0) != (test.stdout == "") || !strings.Contains(stderr.String(), test.stderr) {
			t.Errorf("%s: %v\n%s\n%s", name, err, &stdout, &stderr)
		}
	}
}

func TestReportPrinter_CSVColumns(t *testing.T) {
	for _, test := range []struct {
		layout reportLayout
		page   reportPage
		want   []string
	}{
		{
			reportLayout{list: "rows", added: reconciliationLayout.added, omitted: []string{"last_day"}},
			&edgereelv1.GetReconciliationResponse{Coverage: &edgereelv1.ReportCoverage{}, Rows: []*edgereelv1.ReconciliationRow{{FromCasinoMinor: 5, ToCasinoMinor: -3}}},
			[]string{",closing,transactions,provisional,from_casino,to_casino,opening_escrow,", ",refund_rounding,corrections_split,", ",0,false,5,-3,0,", ",false,,,,,false\n"},
		},
		{
			reconciliationLayout,
			&edgereelv1.GetReconciliationResponse{Coverage: &edgereelv1.ReportCoverage{}, Rows: []*edgereelv1.ReconciliationRow{{CorrectionsSplit: true, ChargebacksMinor: -7}}},
			[]string{",last_day,corrections_split,chargebacks,manual_corrections,reversed_deposits,reversed_withdrawals,restated\n", ",true,-7,0,0,0,false\n"},
		},
		{
			reportLayout{list: "rows"},
			&edgereelv1.GetRevenueResponse{Coverage: &edgereelv1.ReportCoverage{Restatements: []*edgereelv1.Restatement{{}}}, Rows: []*edgereelv1.RevenueRow{{}}},
			[]string{",provisional,restated\n", ",false,true\n"},
		},
		{
			undeliveredLayout,
			undeliveredPage{&edgereelv1.ListOutboxResponse{Totals: []*edgereelv1.OutboxTotal{{Kind: "win", Exponent: 2, Items: 2, AmountMinor: 150, OldestCreatedAtMs: 1000}}}},
			[]string{",items,amount,oldest_created_at\n", ",win,,2,1.50,1970-01-01T00:00:01.000Z\n"},
		},
	} {
		var out strings.Builder
		p := reportPrinter{std: &streams{out: &out, err: io.Discard}, layout: test.layout, asCSV: true}
		if err := p.printPage(test.page, nil); err != nil {
			t.Fatal(err)
		}
		for _, want := range test.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the output lacks %q:\n%s", want, &out)
			}
		}
	}
}
