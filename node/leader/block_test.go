package leader_test

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/oneshard"
)

// TestBlockWallet: the tokens of a blocked player end with his sessions; what he was
// answered before, he is answered again.
func TestBlockWallet(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	player, session := b.who, b.open(t)
	first, err := b.play(session, 1, "")
	for step := uint64(2); step <= 14 && err == nil; step++ {
		_, err = b.play(session, step, "")
	}
	if err != nil {
		t.Fatal(err)
	}
	order := func(key string, play bool) *edgereelv1.BlockWalletResponse {
		t.Helper()
		b.backOffice()
		res, err := serve[*edgereelv1.BlockWalletResponse](b, &edgereelv1.BlockWalletRequest{
			Wallet: b.wallet.String(), Order: &edgereelv1.PlayerOrder{Key: key, Person: "ann", Reason: "case 7", Play: play, Deposits: play},
		}, "")
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	res := order("b1", true)
	if bl := res.GetBlock(); bl.GetPerson() != "ann" || bl.GetReason() != "case 7" || !bl.GetPlay() || !bl.GetDeposits() || bl.GetWithdrawals() || res.GetSessionsEnded() != 1 {
		t.Errorf("blocked: %v", res)
	}
	b.who = player
	if again, err := b.play(session, 1, ""); err != nil || again.GetWinMinor() != first.GetWinMinor() || again.GetPosition().GetShardSeq() != first.GetPosition().GetShardSeq() {
		t.Errorf("a decided step: %v, %v", again, err)
	}
	for range 2 {
		_, err = b.play(session, 15, "")
		refused(t, err, noEffect, "token_revoked")
		_, err = serve[*edgereelv1.GetWalletResponse](b, &edgereelv1.GetWalletRequest{Wallet: b.wallet.String()}, "")
		refused(t, err, noEffect, "token_revoked")
		if res := order("b2", false); res.GetBlock() != nil {
			t.Errorf("let back: %v", res)
		}
		b.who = player // an old token stays ended
	}
	b.who = &edgereelv1.Principal{Operator: player.GetOperator(), Player: "ann", Wallet: player.GetWallet(), TokenGeneration: 1}
	if _, err := b.play(b.open2(t), 1, ""); err != nil {
		t.Errorf("with a new token: %v", err)
	}
	if res := order("b1", true); res.GetBlock() != nil || res.GetSessionsEnded() != 0 || len(res.GetWallet().GetSessions()) != 1 {
		t.Errorf("a late copy of the block: %v", res)
	}
	kinds := map[string]int{}
	lines, _ := b.statement(t, &edgereelv1.GetStatementRequest{Limit: 50})
	for _, l := range lines {
		kinds[l.GetKind()]++
	}
	if kinds["block"] != 1 || kinds["unblock"] != 1 {
		t.Errorf("the statement has %v", kinds)
	}
}

// open2 opens a session under another key than open.
func (b *bench) open2(t *testing.T) string {
	t.Helper()
	res, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "harbor-lines", Key: "second", ClientSeed: "luck"}, "")
	if err != nil {
		t.Fatal(err)
	}
	return res.GetSession().GetSession()
}

// TestFindPlayer: the directory knows all wallets of a player, and gives a blocked one no more.
func TestFindPlayer(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.backOffice()
	claim := func(player, currency, candidate string) error {
		_, err := serve[*edgereelv1.ClaimResponse](b, &edgereelv1.ClaimRequest{Player: player, Currency: currency, Candidate: candidate}, "")
		return err
	}
	const one, two, three = "01000000000000000000000000000001", "01000000000000000000000000000002", "01000000000000000000000000000003"
	if err := claim("anna", "EUR", one); err != nil {
		t.Fatal(err)
	}
	if err := claim("anna", "JPY", two); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	for _, order := range []*edgereelv1.PlayerOrder{nil, {Key: "j", Person: "ben", Reason: "case 8"}, {Key: "k", Person: "ben", Reason: "case 8", Play: true}} {
		res, err := serve[*edgereelv1.FindPlayerResponse](b, &edgereelv1.FindPlayerRequest{Player: "anna", Order: order}, "")
		if err != nil || len(res.GetWallets()) != 2 || res.GetWallets()[0] != one || res.GetCurrencies()[1] != "JPY" {
			t.Errorf("with order %v: %v, %v", order, res, err)
		}
		if got := res.GetNumber(); order != nil && got <= number {
			t.Errorf("the order has the number %d, the one before it %d", got, number)
		} else if order != nil {
			number = got
		}
	}
	refused(t, claim("anna", "USD", three), noEffect, "player_blocked")
	if err := claim("anna", "EUR", three); err != nil {
		t.Errorf("the wallet that she has: %v", err)
	}
	if res, err := serve[*edgereelv1.FindPlayerResponse](b, &edgereelv1.FindPlayerRequest{Player: "nobody"}, ""); err != nil || len(res.GetWallets()) != 0 {
		t.Errorf("nobody: %v, %v", res, err)
	}
}

// Only the journal has the reason of a block from v0.2.0.
func TestLegacyBlock_WorksWithoutItsJournalRecord(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.backOffice()
	order := &edgereelv1.PlayerOrder{Key: "old", Person: "ann", Reason: "case 7", Play: true, Withdrawals: true}
	if _, err := serve[*edgereelv1.BlockWalletResponse](b, &edgereelv1.BlockWalletRequest{Wallet: b.wallet.String(), Order: order}, ""); err != nil {
		t.Fatal(err)
	}
	request := &edgereelv1.FindPlayerRequest{Player: "anna", Order: order}
	if _, err := serve[*edgereelv1.FindPlayerResponse](b, request, ""); err != nil {
		t.Fatal(err)
	}
	b.Break(journal.ErrArchived)
	shown, err := serve[*edgereelv1.OperatorGetWalletResponse](b, &edgereelv1.OperatorGetWalletRequest{Wallet: b.wallet.String()}, "")
	if block := shown.GetBlock(); !block.GetWithdrawals() || block.GetReason() != "" {
		t.Errorf("the wallet's block is {%v}, %v", block, err)
	}
	order.Key, order.Withdrawals, order.Change = "new", false, &edgereelv1.BlockChange{BlockId: "aml"}
	found, err := serve[*edgereelv1.FindPlayerResponse](b, request, "")
	if list := found.GetBlocks().GetRecords(); len(list) != 2 || list[0].GetBlockId() != "legacy" || !list[0].GetWithdrawals() {
		t.Errorf("after a further block, the player has %v, %v", list, err)
	}
}
