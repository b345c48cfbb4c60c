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
			LastError: "the account is closed", ApprovalReason: "paid by hand", ApprovedAtMs: 86_400_000,
		}},
		Totals:     []*edgereelv1.OutboxTotal{{Operator: "acme", Currency: "EUR", Exponent: 2, Kind: "win", Status: "refused", Items: 3, AmountMinor: 900}},
		NextCursor: "1/x",
	})
	err := report.print(&out)
	if err != nil {
		t.Fatal(err)
	}
	wantTexts(t, out.String(), "2.50 EUR refused with PAM_ERR_ACC_NOT_FOUND (the account is closed), no longer sent",
		`remove requested by "ann" at 1970-01-02 00:00:00 (UTC) with the reason "paid by hand"`,
		"--cursor 1/x", "acme win refused 3 9.00 EUR")
}

func TestOperatorSettle_ShowsTheApprovalThatStays(t *testing.T) {
	var out strings.Builder
	report := &settleReport{Transaction: "5f0c-win", As: "remove", Person: "ann", Repeat: true}
	if err := report.print(&out, &edgereelv1.OutboxItem{ApprovalReason: "paid", ApprovedAtMs: 86_400_000}); err != nil {
		t.Fatal(err)
	}
	wantTexts(t, out.String(), "ann had already asked for remove at 1970-01-02 00:00:00 (UTC)",
		`with the reason "paid": 5f0c-win waits for a second approver`)
}

func TestWalletShow_SaysWhatTheCasinoOwes(t *testing.T) {
	show := func(debt *edgereelv1.CasinoDebt) string {
		var out strings.Builder
		seamless := &edgereelv1.Wallet{Currency: "EUR", Exponent: 2, Seamless: true}
		report := newWalletReport(&edgereelv1.OperatorGetWalletResponse{Wallet: seamless, CasinoDebt: debt})
		if err := report.print(&out); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	items := []*edgereelv1.OutboxItem{
		{TransactionId: "5f0c-cancel", AmountMinor: 100, Status: "refused"},
		{TransactionId: "6a1d-win", Kind: "win", AmountMinor: 250, Status: "pending"},
	}
	wantTexts(t, show(&edgereelv1.CasinoDebt{WinsMinor: 250, StakesMinor: 100, Items: items}),
		"casino owes 3.50 EUR: 2.50 EUR of wins, and 1.00 EUR of cancelled bets",
		"5f0c-cancel, 1.00 EUR, refused 6a1d-win, 2.50 EUR, pending", "may have booked a win")
	items[1].Status = "refused"
	if refused := show(&edgereelv1.CasinoDebt{Items: items}); strings.Contains(refused, "may have booked") {
		t.Errorf("the casino has refused the win, but the command prints\n%s", refused)
	}
	wantTexts(t, show(&edgereelv1.CasinoDebt{}), "casino owes nothing")
	if unreported := show(nil); strings.Contains(unreported, "owes") {
		t.Errorf("the node has reported no debt, but the command prints\n%s", unreported)
	}
}

func TestWalletStatement_ShowsTheCasinosSide(t *testing.T) {
	r := &statementReport{Seamless: true, Currency: "EUR", Exponent: 2, Lines: []*operationReport{
		{Kind: "open_session"}, {Kind: "play", CostMinor: 100, WinMinor: 40, PaidMinor: 40, CasinoRound: "5f0c", CasinoBalanceMinor: 940, Delivery: "refused"},
	}}
	var table, csv strings.Builder
	if r.print(&table) != nil || r.csv(&csv, false, false) != nil || strings.Contains(table.String(), "0.00 EUR") {
		t.Fatalf("the statement fails, or shows the ledger's balance:\n%s", &table)
	}
	wantTexts(t, table.String(), "play -0.60 EUR 9.40 EUR casino round 5f0c, not acknowledged by the casino (refused)", "total -0.60 EUR")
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
