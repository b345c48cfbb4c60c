package drill_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet"
)

// This file makes the disaster model's calls, and compares each result with its books.

const modelStakeMinor = 100

// grantsEnd is within a year of the start of virtual time.
var grantsEnd = time.Date(2000, time.June, 1, 0, 0, 0, 0, time.UTC)

func (c call) String() string {
	text := fmt.Sprintf("%s %s/%s %s key=%s names=%s amount=%d", c.kind, c.brand, c.name, c.currency, c.key, c.names, c.amountMinor)
	if c.kind == callBlock {
		text += fmt.Sprintf(" %+v", c.terms)
	}
	return text
}

// send makes any call but a registration.
func (m *disasterModel) send(c call) (err error) {
	ctx, o, id := m.t.Context(), m.casinos[c.brand], m.walletIDs[c.account]
	switch c.kind {
	case callDeposit:
		_, err = o.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: id, TransactionId: c.key, AmountMinor: c.amountMinor, Currency: c.currency})
	case callWithdraw:
		_, err = o.Withdraw(ctx, &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: c.key, AmountMinor: -c.amountMinor, Currency: c.currency})
	case callChargeback:
		_, err = o.Chargeback(ctx, &edgereelv1.ChargebackRequest{Wallet: id, TransactionId: c.key, AmountMinor: -c.amountMinor, Currency: c.currency, Reason: "disputed"})
	case callCorrect:
		_, err = o.Correct(ctx, &edgereelv1.CorrectRequest{Wallet: id, TransactionId: c.key, AmountMinor: c.amountMinor, Currency: c.currency, Reason: "fee", Approver: "ben"})
	case callReverse:
		_, err = o.Reverse(ctx, &edgereelv1.ReverseRequest{Wallet: id, TransactionId: c.key, OriginalTransactionId: c.names, Reason: "mistake"})
	case callLimit:
		_, err = o.SetLimits(ctx, &edgereelv1.SetLimitsRequest{Wallet: id, Key: c.key, Currency: c.currency, StakeCapMinor: &c.amountMinor})
	case callGrant:
		_, err = o.GrantFreeRounds(ctx, &edgereelv1.GrantFreeRoundsRequest{
			Wallet: id, GrantId: c.key, Games: []string{game}, StakeMinor: modelStakeMinor, Currency: c.currency, Rounds: 5, ExpiresAtMs: grantsEnd.UnixMilli(),
		})
	case callUngrant:
		_, err = o.CancelFreeRounds(ctx, &edgereelv1.CancelFreeRoundsRequest{Wallet: id, GrantId: c.names, Reason: "abused"})
	case callBlock:
		_, err = o.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{
			Player: c.name, Key: c.key, BlockId: c.names, Person: "ben", Reason: "check", FreezeMoney: c.terms.freezes, SelfExclusion: c.terms.excludes, AllowUnknownPlayer: true,
		})
	case callUnblock:
		_, err = o.UnblockPlayer(ctx, &edgereelv1.UnblockPlayerRequest{Player: c.name, Key: c.key, BlockId: c.names, Person: "ben", Reason: "checked"})
	case callErase:
		_, err = o.ErasePlayer(ctx, &edgereelv1.ErasePlayerRequest{Player: c.name, Approver: "ben"})
	case callOpen:
		err = m.register(c)
	}
	return err
}

// do makes a call, and reports whether it succeeded.
func (m *disasterModel) do(who string, c call) bool {
	m.t.Helper()
	mayOpen := m.books.claims[c.account] != "" || !m.books.blocks[c.player].blocked()
	err := m.send(c)
	// After an attempt at a stopped voter, even a refusal is unknown. A casino then asks again.
	if err != nil && client.EffectOf(err) == client.Unknown && api.Decided(client.CodeOf(err)) {
		err = m.send(c)
	}
	m.t.Logf("%s: %v: %s", who, c, outcome(err))
	if c.kind == callOpen {
		m.wantOutcome(mayOpen, err)
	} else {
		m.wantOutcome(m.book(c, err == nil), err)
	}
	m.compare(c.player)
	return err == nil
}

func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	return err.Error()
}

func (m *disasterModel) wantOutcome(succeeds bool, err error) {
	m.t.Helper()
	switch {
	case err == nil && !succeeds:
		m.t.Fatal("the ledger has accepted what it must refuse")
	case err != nil && (succeeds || client.EffectOf(err) != client.NotApplied):
		m.t.Fatalf("the call has failed: %v", err)
	}
}

// book enters a call in the books, and reports whether it must succeed. It returns the ledger's
// choice where both are right.
func (m *disasterModel) book(c call, accepted bool) bool {
	blocks, w := m.books.blocks[c.player], m.books.wallets[m.walletIDs[c.account]]
	switch {
	case c.kind == callBlock || c.kind == callUnblock:
		next, ok := blocks.after(c, m.next())
		if unknown := len(m.books.walletsOf(c.player)) == 0; ok && unknown && c.kind == callUnblock && !blocks.blocked() {
			ok = accepted
		}
		if ok {
			m.books.setBlocks(c.player, next)
		}
		return ok
	case c.kind == callErase:
		if m.books.erased[c.player] {
			return true
		}
		for _, own := range m.books.walletsOf(c.player) {
			if !own.settled() {
				return false
			}
		}
		m.books.erase(c.player)
	case w == nil:
		return false
	case c.kind == callLimit:
		w.limit(c)
	case c.kind == callGrant && slices.Contains(w.granted, c.key):
	case c.kind == callGrant && slices.Contains(w.ungranted, c.key), c.kind == callUngrant && slices.Contains(w.ungranted, c.names):
		return accepted // a restore may have undone the grant, which stays cancelled either way
	case c.kind == callGrant:
		if blocks.blocked() {
			return false
		}
		w.granted = append(w.granted, c.key)
	case c.kind == callUngrant:
		if !slices.Contains(w.granted, c.names) {
			return false
		}
		w.ungranted = append(w.ungranted, c.names)
	default:
		return w.pay(c, blocks)
	}
	return true
}

// register opens a wallet. The casino uses another ID only if the wallet was lost.
func (m *disasterModel) register(c call) error {
	res, err := m.casinos[c.brand].OpenWallet(m.t.Context(), &edgereelv1.OpenWalletRequest{Player: c.name, Currency: c.currency, HomeRegion: c.names})
	if err != nil {
		return err
	}
	id := res.GetWallet().GetWallet()
	if known := m.books.claims[c.account]; known != "" && known != id {
		m.t.Fatalf("%v returns the wallet %s, although %s has survived", c, id, known)
	}
	if m.walletIDs[c.account], m.books.claims[c.account] = id, id; m.books.wallets[id] == nil {
		m.books.wallets[id] = &walletBook{account: c.account, shard: res.GetPosition().GetShard()}
	}
	return nil
}

// stake tries to play one paid round.
func (m *disasterModel) stake(a account) {
	ctx, id := m.t.Context(), m.walletIDs[a]
	w := m.books.wallets[id]
	if w == nil {
		return
	}
	var session *client.Session
	var step *edgereelv1.PlayResponse
	token, err := m.casinos[a.brand].IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Wallet: id, Player: a.name, TtlSeconds: 600})
	if err == nil {
		session, err = m.client.Player(token.GetToken(), id).Sit(ctx, game, "seed")
	}
	if err == nil {
		defer func() { must(session.Close(ctx))(m.t) }()
		step, err = session.Play(ctx, client.Bet{Mode: "base", StakeMinor: modelStakeMinor})
	}
	m.t.Logf("player: stake %v, who has %d available: %s", a, w.availableMinor(), outcome(err))
	if m.wantOutcome(!w.closed && !m.books.blocks[a.player].blocked() && w.availableMinor() >= modelStakeMinor, err); err != nil {
		return
	}
	for step.GetRoundOpen() {
		step = must(session.Play(ctx, client.Bet{Action: 1}))(m.t)
	}
	w.netMinor += step.GetRoundWinMinor() - modelStakeMinor
	m.compare(a.player)
}

// rebook runs `wallet rebook` if the brand has an undone payment.
func (m *disasterModel) rebook(brand string) {
	due := 0
	for _, w := range m.books.wallets {
		for w.brand == brand && len(w.undone) > 0 {
			if due++; !w.pay(w.undone[0], blockList{}) {
				w.undone = w.undone[1:]
			}
		}
	}
	if m.t.Logf("staff: rebook %d payments of %s", due, brand); due > 0 {
		run(m.t, 0, "wallet", "rebook", m.undoneCash, "--cluster", m.files[brand])
		m.compare(m.players...)
	}
}

// shown is what the model compares of a wallet.
type shown struct {
	netMinor, reservedMinor, capMinor, pendingMinor int64
	grants                                          string
	play, deposits, withdrawals                     bool
}

// compare fails the test unless the players' wallets and directory entries are as in the books.
func (m *disasterModel) compare(players ...player) {
	m.t.Helper()
	for _, p := range players {
		blocks, listed := m.books.blocks[p], m.listed(p)
		if ids, want := activeIDs(listed), slices.Sorted(maps.Keys(blocks.inForce)); !slices.Equal(ids, want) {
			m.t.Fatalf("%v has the blocks %q, want %q", p, ids, want)
		}
		var claimed []string
		for a, id := range m.books.claims {
			if a.player == p {
				claimed = append(claimed, id)
			}
		}
		if slices.Sort(claimed); !slices.Equal(slices.Sorted(slices.Values(listed.GetWallets())), claimed) {
			m.t.Fatalf("%v has the wallets %q, want %q", p, listed.GetWallets(), claimed)
		}
		for id, w := range m.books.walletsOf(p) {
			stopped := blocks.blocked() || w.closed
			want := shown{
				w.netMinor, w.reservedMinor(), w.capMinor, w.pendingMinor, fmt.Sprint(slices.Sorted(slices.Values(w.activeGrants()))),
				stopped, stopped, blocks.frozen() && !w.closed,
			}
			got := m.show(w.brand, id)
			if w.closed { // it never plays again, so a restore need not keep its limits
				got.capMinor, got.pendingMinor = want.capMinor, want.pendingMinor
			}
			if got != want {
				m.t.Fatalf("the wallet %v on shard %d is\n%+v, want\n%+v", w.account, w.shard, got, want)
			}
		}
	}
}

func activeIDs(listed *edgereelv1.ListBlocksResponse) (ids []string) {
	for _, b := range listed.GetBlocks() {
		if b.GetActive() {
			ids = append(ids, b.GetBlockId())
		}
	}
	slices.Sort(ids)
	return ids
}

func (m *disasterModel) listed(p player) *edgereelv1.ListBlocksResponse {
	return must(m.casinos[p.brand].ListBlocks(m.t.Context(), p.name))(m.t)
}

func (m *disasterModel) show(brand, id string) shown {
	res := must(m.casinos[brand].GetWallet(m.t.Context(), id, false))(m.t)
	w, block := res.GetWallet(), res.GetBlock()
	got := shown{
		netMinor: w.GetBalanceMinor() - w.GetDebtMinor(), reservedMinor: w.GetReservedMinor(),
		play: block.GetPlay(), deposits: block.GetDeposits(), withdrawals: block.GetWithdrawals(),
	}
	for _, limit := range w.GetLimits() {
		got.capMinor, got.pendingMinor = limit.GetValue(), limit.GetPendingValue()
	}
	var grants []string
	for _, g := range w.GetFreeRounds() {
		grants = append(grants, g.GetGrantId())
	}
	got.grants = fmt.Sprint(slices.Sorted(slices.Values(grants)))
	return got
}

// resolve asks the ledger for what the books cannot know: whether an entry in doubt has survived,
// and whether a wallet of which only the entry has survived is open again.
func (m *disasterModel) resolve(open doubts) {
	for _, p := range m.players {
		if newer, inDoubt := open.blocks[p]; inDoubt && slices.Equal(activeIDs(m.listed(p)), slices.Sorted(maps.Keys(newer.inForce))) {
			m.books.setBlocks(p, newer)
		}
		listed := m.listed(p).GetWallets()
		for id := range m.books.walletsOf(p) {
			if open.erasures[p] && must(m.casinos[p.brand].GetWallet(m.t.Context(), id, false))(m.t).GetBlock().GetReason() == wallet.ErasedReason {
				m.books.erase(p)
			}
		}
		for a, id := range open.claims {
			if a.player == p && !m.books.erased[p] && slices.Contains(listed, id) {
				m.books.claims[a] = id
			}
		}
	}
	for a, id := range m.books.claims {
		if m.books.wallets[id] != nil {
			continue
		}
		if res, err := m.casinos[a.brand].GetWallet(m.t.Context(), id, false); client.CodeOf(err) != "unknown_wallet" {
			check(m.t, err)
			m.books.wallets[id] = &walletBook{account: a, shard: res.GetPosition().GetShard(), blocks: m.books.blocks[a.player]}
		}
	}
}
