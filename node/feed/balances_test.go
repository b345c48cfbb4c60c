package feed

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// openRound leaves a round open in a new wallet of acme, whose balance is then 800.
func (l *ledger) openRound(n int) {
	id, funds := wallet.ID{3, byte(n >> 8), byte(n)}, cash(fmt.Sprint("funds-", n), 1000)
	funds.Wallet = id
	l.apply(&wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}, &wallet.Deposit{Cash: funds},
		&wallet.OpenSession{Wallet: id, Key: "k", Game: "slots", ClientSeed: "s", Session: 1, Epoch: 1, Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k", Algorithm: 1})
	req := wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "buy", StakeMinor: 100}
	ev, _, err := l.shard.PreparePlay(req)
	if err != nil {
		l.t.Fatal(err)
	}
	l.apply(&wallet.Play{PlayRequest: req, Basis: ev.Basis, WinMinor: 30, NextActions: 1})
}

// balancesFor follows the feed, and makes a deposit of 1 after each response. It returns the pages
// of the balances and the number of those deposits that came before them.
func (l *ledger) balancesFor(operator string) (pages []*edgereelv1.ShardBalances, deposits int64) {
	done, headSeq := errors.New("done"), len(l.ops)
	req := &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1, Seq: l.boundary.Seq}, Operator: operator, WithBalances: true}
	err := l.service(auditor).follow(l.t.Context(), req, func(res *edgereelv1.FollowResponse) error {
		if b := res.GetBalances(); b != nil {
			if pages, deposits = append(pages, b), int64(res.GetCursor().GetSeq())-int64(headSeq); !b.GetMore() {
				return done
			}
		}
		l.depositUpTo(len(l.ops) + 1)
		return nil
	})
	if !errors.Is(err, done) {
		l.t.Fatal(err)
	}
	return pages, deposits
}

func TestFollow_BalancesAreThoseAtTheCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const oldRounds = batchRecords + 1
		l := newLedger(t, "a", wallet.Version)
		for n := range oldRounds {
			l.openRound(n)
		}
		opening := l.read(auditor, &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1, Seq: uint64(len(l.ops) - 1)}}).events[0]
		l.boundary = journal.Boundary{Seq: 8, BeginsMS: startMS}
		l.apply(&wallet.Clock{ReadingsMS: []int64{startMS + 1000}})
		l.openRound(oldRounds)

		pages, deposits := l.balancesFor("")
		if len(pages) != 2 || len(pages[0].GetOldRounds()) != batchRecords || len(pages[0].GetTotals()) > 0 || deposits == 0 {
			t.Fatalf("got %d pages after %d deposits", len(pages), deposits)
		}
		rival := &edgereelv1.BalanceTotal{Operator: "rival", Currency: "JPY"}
		want := &edgereelv1.ShardBalances{
			OldRounds: []*edgereelv1.FeedEvent{opening},
			Totals:    []*edgereelv1.BalanceTotal{{Operator: "acme", Currency: "EUR", Exponent: 2, BalanceMinor: 800*(oldRounds+1) + deposits}, rival},
		}
		ofTheRecord := protocmp.IgnoreFields(opening, "id", "epoch", "seq", "wallet_seq", "step", "change_minor", "balance_minor", "held_minor")
		if diff := cmp.Diff(want, pages[1], protocmp.Transform(), ofTheRecord); diff != "" {
			t.Errorf("the last page (-want +got):\n%s", diff)
		}
		pages, _ = l.balancesFor("rival")
		if diff := cmp.Diff([]*edgereelv1.ShardBalances{{Totals: []*edgereelv1.BalanceTotal{rival}}}, pages, protocmp.Transform()); diff != "" {
			t.Errorf("the pages of one operator (-want +got):\n%.2000s", diff)
		}
	})
}
