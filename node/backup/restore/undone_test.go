package restore

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/wallet"
)

// The backup is of an older version, and has no player for a wallet that was opened later.
func TestReservePayment_InALaterWalletWithoutAPlayer(t *testing.T) {
	id := wallet.ID{1}
	deposit := &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: "in", AmountMinor: 500, Currency: "EUR"}}
	for _, version := range []uint8{4, 6} {
		r, s := testRun(), shardWith(t, version)
		s.newest = shardWith(t, version, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}, deposit).state.Shard
		r.shards, s.Undone = []*shard{s}, 2
		if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: version}); err != nil {
			t.Fatal(err)
		}
		if err := r.reservePayment(s, deposit, &wallet.Result{Currency: "EUR", WinMinor: 500}, nil); err != nil {
			t.Fatal(err)
		}
		if unclaimed, err := r.carryWallets(t.Context(), s, nil); err != nil || len(unclaimed) != 1 {
			t.Fatalf("the unclaimed wallets are %v: %v", unclaimed, err)
		}
		err := r.apply(s, deposit, deposit)
		if v, _ := s.state.Shard.View(id); err != nil || v.BalanceMinor != 500 || v.Blocked&wallet.BlockedDeposit == 0 {
			t.Errorf("version %d: %+v, %v", version, v, err)
		}
	}
}

func TestRoundList_SumsOnlySettledRounds(t *testing.T) {
	var text strings.Builder
	out, first, later := csvtext.NewWriter(&text), &wallet.Play{PlayRequest: wallet.PlayRequest{StakeMinor: 10}}, &wallet.Play{}
	list := newRoundList(&shard{newest: wallet.New()}, out)
	for _, step := range []struct {
		op  wallet.Op
		res wallet.Result
	}{
		{later, wallet.Result{Round: 1, RoundWinMinor: 70}},
		{first, wallet.Result{Round: 2, CostMinor: 10, RoundOpen: true}},
		{first, wallet.Result{Round: 3, CostMinor: 10, RoundOpen: true, RoundWinMinor: 5}},
		{later, wallet.Result{Round: 2, RoundWinMinor: 35}},
		{first, wallet.Result{Round: 4, CostMinor: 10, RoundOpen: true}},
		{&wallet.Resolve{Resolution: wallet.Refund}, wallet.Result{Round: 4, RoundOpen: true}},
		{&wallet.Resolve{Resolution: wallet.Refund}, wallet.Result{Round: 4, WinMinor: 10, Resolved: true}},
	} {
		if err := list.add(step.op, &step.res); err != nil {
			t.Fatal(err)
		}
	}
	if list.finish() != nil || out.Flush() != nil {
		t.Fatal("cannot write the rows")
	}
	var got []string
	for line := range strings.Lines(text.String()) {
		row := strings.Split(line, ",")
		got = append(got, row[2]+" "+row[8])
	}
	if strings.Join(got, ", ") != "frozen 70, settled 25, settled 0, open -10" || list.totals[0].Rounds != 2 || list.totals[0].NetMinor != 25 {
		t.Errorf("the rows are %q, and the totals %+v", got, list.totals)
	}
}
