package leader_test

import (
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// backOffice speaks for the operator.
func (b *bench) backOffice() {
	b.who = &edgereelv1.Principal{Operator: oneshard.Operator, Roles: []string{"operator"}}
}

func (b *bench) deposit(t *testing.T, id string, amount int64) {
	t.Helper()
	if _, err := b.Apply(&wallet.Deposit{Cash: wallet.Cash{
		Operator: oneshard.Operator, Wallet: b.wallet, TransactionID: id, AmountMinor: amount, Currency: "EUR", Meta: wallet.Meta{Reason: "transfer"},
	}}); err != nil {
		t.Fatal(err)
	}
}

// statement reads all pages and checks that each adds up and follows the one before.
func (b *bench) statement(t *testing.T, req *edgereelv1.GetStatementRequest) (lines []*edgereelv1.StatementLine, pages int) {
	t.Helper()
	req.Wallet = b.wallet.String()
	for last := int64(-1); ; pages++ {
		page, err := serve[*edgereelv1.GetStatementResponse](b, req, "")
		if err != nil {
			t.Fatal(err)
		}
		sum := page.GetOpeningMinor()
		for _, l := range page.GetLines() {
			sum += l.GetChangeMinor()
		}
		joint := page.GetOpeningMinor()
		if req.GetNewestFirst() {
			joint = page.GetClosingMinor()
		}
		if sum != page.GetClosingMinor() || last >= 0 && joint != last || len(page.GetLines()) > int(req.GetLimit()) {
			t.Fatalf("page %d does not add up: %v, before it %d", pages, page, last)
		}
		if last = page.GetClosingMinor(); req.GetNewestFirst() {
			last = page.GetOpeningMinor()
		}
		lines = append(lines, page.GetLines()...)
		if req.Cursor = page.GetNextCursor(); req.GetCursor() == "" {
			return lines, pages + 1
		}
	}
}

// TestStatement: the pages of any time have each operation once, in order, and add up.
func TestStatement(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	session := b.open(t)
	if _, err := b.play(session, 1, ""); err != nil {
		t.Fatal(err)
	}
	b.backOffice()
	var times []int64
	for i := range 200 {
		b.Advance(t, time.Minute)
		b.deposit(t, fmt.Sprint("d", i), int64(i+1))
		var head wallet.Head
		b.View(func(sh *wallet.Shard) { head = sh.Head() })
		times = append(times, head.TimeMS)
	}
	for _, newestFirst := range []bool{false, true} {
		all, pages := b.statement(t, &edgereelv1.GetStatementRequest{Limit: 30, NewestFirst: newestFirst})
		if len(all) != 204 || pages != 7 {
			t.Fatalf("%d lines on %d pages", len(all), pages)
		}
		for i, l := range all {
			want := uint64(i + 1)
			if newestFirst {
				want = uint64(len(all) - i)
			}
			if l.GetWalletSeq() != want {
				t.Fatalf("line %d is operation %d, want %d", i, l.GetWalletSeq(), want)
			}
		}
		some, pages := b.statement(t, &edgereelv1.GetStatementRequest{Limit: 10, FromMs: times[50], ToMs: times[70], NewestFirst: newestFirst})
		if len(some) != 20 || pages != 2 || some[0].GetTransactionId() != map[bool]string{false: "d50", true: "d69"}[newestFirst] {
			t.Errorf("of 20 minutes: %d lines on %d pages, the first %v", len(some), pages, some[0])
		}
	}
	first, err := serve[*edgereelv1.GetStatementResponse](b, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 5}, "")
	if err != nil {
		t.Fatal(err)
	}
	kinds := ""
	for _, l := range first.GetLines() {
		kinds += l.GetKind() + " "
	}
	if kinds != "open_wallet deposit open_session play deposit " || first.GetLines()[3].GetCostMinor() != 100 || first.GetLines()[3].GetRound() == "" || first.GetLines()[4].GetReason() != "transfer" {
		t.Errorf("the first lines: %s%v", kinds, first.GetLines())
	}
	// A time without operations has the balance of then.
	none, err := serve[*edgereelv1.GetStatementResponse](b, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 5, FromMs: times[0] + 1, ToMs: times[0] + 2}, "")
	if want := first.GetClosingMinor(); err != nil || none.GetOpeningMinor() != want || none.GetClosingMinor() != want || len(none.GetLines()) != 0 {
		t.Errorf("a moment without operations: %v, %v, want %d", none, err, want)
	}
	_, err = serve[*edgereelv1.GetStatementResponse](b, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 5, Cursor: "x"}, "")
	refused(t, err, noEffect, "invalid")
}

// TestLookUpTransaction: every fate of an id has its own answer, and none sends it again.
func TestLookUpTransaction(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.backOffice()
	b.Wallet(t, 2, oneshard.Operator, 50)
	b.deposit(t, "in", 70)
	b.deposit(t, "back", 30)
	for id, original := range map[string]string{"undo": "back", "cancel": "late"} {
		if _, err := b.Apply(&wallet.Reverse{Operator: oneshard.Operator, Wallet: b.wallet, TransactionID: id, Original: original, Meta: wallet.Meta{Reason: "chargeback"}}); err != nil {
			t.Fatal(err)
		}
	}
	look := func(id string) *edgereelv1.LookUpTransactionResponse {
		t.Helper()
		res, err := serve[*edgereelv1.LookUpTransactionResponse](b, &edgereelv1.LookUpTransactionRequest{Wallet: b.wallet.String(), TransactionId: id}, "")
		if err != nil || res.GetMeaning() == "" {
			t.Fatal(res, err)
		}
		return res
	}
	if r := look("in"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED || r.GetTransaction().GetChangeMinor() != 70 ||
		r.GetTransaction().GetBalanceMinor() != 100_070 || r.GetTransaction().GetShardHash() == "" || r.GetReversal() != nil {
		t.Errorf("a deposit: %v", r)
	}
	if r := look("back"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_REVERSED || r.GetTransaction().GetChangeMinor() != 30 ||
		r.GetReversal().GetTransactionId() != "undo" || r.GetReversal().GetReason() != "chargeback" {
		t.Errorf("a reversed deposit: %v", r)
	}
	if r := look("late"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_CANCELLED || r.GetTransaction() != nil || r.GetReversal().GetTransactionId() != "cancel" {
		t.Errorf("a cancelled one: %v", r)
	}
	if r := look("other"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN || r.GetTransaction() != nil {
		t.Errorf("an unknown one: %v", r)
	}
	if r := look("fund-2"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN {
		t.Errorf("one of another wallet: %v", r)
	}
	b.Advance(t, 125*24*time.Hour)
	for i := range 5 {
		b.deposit(t, fmt.Sprint("new", i), 1)
	}
	if r := look("in"); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED || r.GetTransaction().GetChangeMinor() != 70 {
		t.Errorf("after four months: %v", r)
	}
	b.who.Operator = oneshard.Rival
	_, err := serve[*edgereelv1.LookUpTransactionResponse](b, &edgereelv1.LookUpTransactionRequest{Wallet: b.wallet.String(), TransactionId: "in"}, "")
	refused(t, err, noEffect, "wrong_operator")
}

// TestLookUpTransaction_OfAnotherWallet: an id that version 4 of the ledger kept is its
// operator's, for whichever wallet it is asked.
func TestLookUpTransaction_OfAnotherWallet(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.Shard = oneshard.NewAt(t, 4)
	b.wallet = b.Wallet(t, 1, oneshard.Operator, 100)
	other := b.Wallet(t, 2, oneshard.Operator, 50)
	if _, err := b.Apply(&wallet.Activate{Version: wallet.Version}); err != nil {
		t.Fatal(err)
	}
	b.restart(nil)
	b.backOffice()
	look := func() *edgereelv1.LookUpTransactionResponse {
		t.Helper()
		res, err := serve[*edgereelv1.LookUpTransactionResponse](b, &edgereelv1.LookUpTransactionRequest{Wallet: b.wallet.String(), TransactionId: "fund-2"}, "")
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	if r := look(); r.GetWallet() != other.String() {
		t.Errorf("told %v", r)
	}
	b.Advance(t, 125*24*time.Hour)
	for i := range 5 {
		b.deposit(t, fmt.Sprint("new", i), 1)
	}
	if r := look(); r.GetState() != edgereelv1.TransactionState_TRANSACTION_STATE_EXPIRED || r.GetTransaction() != nil {
		t.Errorf("after four months: %v", r)
	}
}
