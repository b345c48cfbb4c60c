package cli

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func wantTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(got), " "), text) {
			t.Errorf("%q is missing from\n%s", text, got)
		}
	}
}

func TestOperatorOutbox_PrintsItemsAndTotals(t *testing.T) {
	var out strings.Builder
	report := newOutboxReport(&edgereelv1.ListOutboxResponse{
		Items: []*edgereelv1.OutboxItem{{
			TransactionId: exampleWallet + "-win", Currency: "EUR", Exponent: 2, AmountMinor: 250, Status: "refused", Refusal: "PAM_ERR_ACC_NOT_FOUND", Approver: "ann", Settlement: "remove",
			LastError: "the account is closed",
		}},
		Totals:     []*edgereelv1.OutboxTotal{{Operator: "acme", Currency: "EUR", Exponent: 2, Kind: "win", Status: "refused", Items: 3, AmountMinor: 900}},
		NextCursor: "1/x",
	})
	err := report.print(&out)
	if err != nil {
		t.Fatal(err)
	}
	wantTexts(t, out.String(), `2.50 EUR refused with PAM_ERR_ACC_NOT_FOUND, remove requested by "ann" (the account is closed)`, "--cursor 1/x", "acme win refused 3 9.00 EUR")
}

func TestWalletStatement_ShowsTheCasinosSide(t *testing.T) {
	r := &statementReport{Seamless: true, Currency: "EUR", Exponent: 2, Lines: []*operationReport{
		{Kind: "open_session"}, {Kind: "play", CostMinor: 100, WinMinor: 40, PaidMinor: 40, CasinoRound: "5f0c", CasinoBalanceMinor: 940},
	}}
	var table, csv strings.Builder
	if r.print(&table) != nil || r.csv(&csv, false, false) != nil || strings.Contains(table.String(), "0.00 EUR") {
		t.Fatalf("the statement fails, or shows the ledger's balance:\n%s", &table)
	}
	wantTexts(t, table.String(), "play -0.60 EUR 9.40 EUR casino round 5f0c", "total -0.60 EUR")
	wantTexts(t, csv.String(), ",casino_round,casino_change,casino_balance", ",5f0c,-0.60,9.40")
}

func TestPlayerBlock_ShowsNoBalanceForASeamlessWallet(t *testing.T) {
	var out strings.Builder
	blocked := &edgereelv1.BlockedWallet{Wallet: &edgereelv1.Wallet{Wallet: exampleWallet, Currency: "EUR", Exponent: 2, HeldMinor: 100, Seamless: true}}
	report := newPlayerReport("anna", []*edgereelv1.BlockedWallet{blocked})
	if err := report.print(&out); err != nil {
		t.Fatal(err)
	}
	wantTexts(t, out.String(), exampleWallet+" at the casino 1.00 EUR")
}
