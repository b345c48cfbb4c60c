package cli

import (
	"bytes"
	"encoding/csv"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func exampleBlock() *edgereelv1.PlayerBlock {
	return &edgereelv1.PlayerBlock{Play: true, Deposits: true, Reason: "case 812", Person: "ben", TimeMs: 1_795_362_368_986}
}

func exampleLine() *edgereelv1.StatementLine {
	return &edgereelv1.StatementLine{
		WalletSeq: 214, TimeMs: 1_795_362_368_986, Kind: "deposit", AmountMinor: 5000, ChangeMinor: 5000, BalanceMinor: 109410, TransactionId: "bank-771",
		Reason: "transfer 771", ShardSeq: 221, ShardHash: exampleHash,
	}
}

func operatorOutputs() map[string]any {
	block := &edgereelv1.BlockRecord{BlockId: "case-812", Deposits: true, SelfExclusion: true, Reason: "her request", Person: "ben", TimeMs: 1_795_362_368_986}
	return map[string]any{
		"wallet-transaction": newTransactionReport("bank-771", &edgereelv1.LookUpTransactionResponse{
			State: edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED, Meaning: "It is in the ledger.", Wallet: exampleWallet, Currency: "EUR",
			Exponent: 2, Transaction: exampleLine(),
		}),
		"wallet-free-rounds-grant": &campaignReport{Schema: 1, GrantID: "spring", Recipients: []recipientReport{{Player: "anna", Wallet: exampleWallet, Rounds: 10}}},
		"wallet-free-rounds-list": newGrantsReport(&edgereelv1.ListFreeRoundsResponse{Currency: "EUR", Exponent: 2, Grants: []*edgereelv1.FreeRounds{{
			GrantId: "spring", State: "active", Games: []string{"harbor-lines"}, StakeMinor: 20, Rounds: 10, RoundsPlayed: 3, RoundsLeft: 7,
			WonMinor: 44, MaxWinMinor: 5000, ExpiresAtMs: 1_796_083_200_000,
		}}}),
		"wallet-statement": &statementReport{
			Schema: 1, Wallet: exampleWallet, Currency: "EUR", Exponent: 2, OpeningMinor: 104410, ClosingMinor: 109410, Lines: []*operationReport{newOperationReport(exampleLine())},
		},
		"player-block": newPlayerReport("anna", []*edgereelv1.BlockedWallet{{
			Wallet: &edgereelv1.Wallet{Wallet: exampleWallet, Currency: "EUR", Exponent: 2, BalanceMinor: 109410, HeldMinor: 350, Sessions: []*edgereelv1.Session{exampleSession()}},
			Block:  exampleBlock(), SessionsEnded: 1,
		}}, block),
		"player-blocks":          &blocksReport{1, "anna", []string{exampleWallet}, newBlockRecordReports([]*edgereelv1.BlockRecord{block})},
		"player-exclude":         &exclusionReport{1, 1200, 1, []string{"77001"}, []doubtfulID{{"77001", false, []string{"0077001"}}}, "", false},
		"wallet-limits":          &playerLimitsReport{1, exampleWallet, "EUR", 2, []playerLimitReport{{Kind: "daily_loss", Value: 5000, Used: 350, ResetsAtMS: 1_796_083_200_000}}},
		"round-reveal":           &revealReport{1, []uint32{1, 2, 3}},
		"cluster-confirm-clocks": newClocksReport(&edgereelv1.ConfirmClocksResponse{Positions: []*edgereelv1.Position{{Shard: 1, ShardTimeMs: 1_795_362_368_986}}}),
	}
}

// What people wrote stays text in a spreadsheet, and amounts stay numbers.
func TestStatement_CSV(t *testing.T) {
	line := newOperationReport(exampleLine())
	line.ChangeMinor, line.Reason, line.Transaction, line.Person = -5000, `=HYPERLINK("http://x","y"),"z"`, "-1+2", " @SUM(A1)"
	report := &statementReport{Exponent: 2, Currency: "EUR", OpeningMinor: 9000, ClosingMinor: 4000, Lines: []*operationReport{line}}
	var out bytes.Buffer
	if err := report.csv(&out, false, false); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&out).ReadAll()
	if err != nil || len(rows) != 4 {
		t.Fatal(rows, err)
	}
	if got := strings.Join(rows[2], "|"); got != `2026-11-22T15:46:08.986Z|deposit|-50.00|1094.10|EUR|'-1+2||||'=HYPERLINK("http://x","y"),"z"|' @SUM(A1)|221` {
		t.Errorf("the line is %s", got)
	}
	if rows[1][3] != "90.00" || rows[3][3] != "40.00" {
		t.Errorf("balances %v %v", rows[1], rows[3])
	}
}

func TestStatement_CSVAmounts(t *testing.T) {
	line := newOperationReport(&edgereelv1.StatementLine{
		AmountMinor: -100, CostMinor: 2, WinMinor: 3, PaidMinor: 4, DebtMinor: 5, GrantId: "=spring", FreeStakeMinor: 6, CappedMinor: 7,
	})
	var out bytes.Buffer
	if err := (&statementReport{Exponent: 2, Lines: []*operationReport{line}}).csv(&out, false, true); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&out).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for row, want := range map[int]string{0: "amount stake win paid debt grant free_stake capped", 2: "-1.00 0.02 0.03 0.04 0.05 '=spring 0.06 0.07"} {
		if got := strings.Join(rows[row][12:], " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestStatement_Request(t *testing.T) {
	w := walletStatement{rangeFlags: rangeFlags{From: "2026-11-01", To: "2026-12-01T08:30:00+01:00"}}
	period, err := w.parse(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	req, err := w.request(period)
	if err != nil || req.GetFromMs() != 1_793_491_200_000 || req.GetToMs() != 1_796_110_200_000 || req.GetNewestFirst() {
		t.Errorf("%v, %v", req, err)
	}
	if req, err := (&walletStatement{}).request(timeRange{}); err != nil || !req.GetNewestFirst() {
		t.Errorf("%v, %v", req, err)
	}
}

func TestStatement_DetailsLineUpWithTheirHeading(t *testing.T) {
	report := &statementReport{Currency: "EUR", Exponent: 2, Lines: []*operationReport{{Kind: "deposit", BalanceMinor: 200000, Transaction: "pay-1"}}}
	var out bytes.Buffer
	if err := report.print(&out); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(out.String(), "\n")
	if strings.Index(lines[0], "DETAILS") != strings.Index(lines[2], "pay-1") {
		t.Errorf("the details are not under their heading:\n%s", &out)
	}
}
