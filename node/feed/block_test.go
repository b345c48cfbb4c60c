package feed

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

const termMS = startMS + 1000

// changeBlocks decides a change in the player directory, and copies the result there and to each wallet.
func (l *ledger) changeBlocks(blocked wallet.Blocked, change wallet.BlockChange, wallets ...wallet.ID) {
	l.t.Helper()
	op := wallet.Block{
		Meta: wallet.Meta{Actor: wallet.TokenActor("acme", "ann"), Reason: personal}, Person: personal,
		Lookup: wallet.Hash{9}, Key: fmt.Sprint("key-", len(l.ops)), Blocked: blocked, Change: &change,
	}
	l.apply(new(op))
	state, err := l.shard.PlayerBlock(op.Lookup)
	if err != nil {
		l.t.Fatal(err)
	}
	op.Number, op.Copy = state.Number, &state.Records
	for _, id := range wallets {
		op.Lookup, op.Wallet = wallet.Hash{}, id
		l.apply(new(op))
	}
	op.Lookup, op.Wallet = wallet.Hash{10}, wallet.ID{} // as in another shard of the directory
	l.apply(new(op))
}

// blockEvents describes the events after a ledger's setup, without the actions that are blocked.
func (l *ledger) blockEvents(claims token.Claims) (lines []string) {
	for _, e := range l.read(claims, fromStart()).events {
		if !strings.Contains(e.GetKind(), "block") {
			continue
		}
		if strings.Contains(e.String(), personal) {
			l.t.Errorf("free text in %v", e)
		}
		for _, action := range []string{"play", "deposit", "withdraw"} {
			delete(e.GetDetails(), "blocks_"+action)
		}
		lines = append(lines, fmt.Sprint(e.GetKind(), "/", e.GetOperator(), " ", e.GetDetails()))
	}
	return lines
}

func TestFollow_BlocksHaveTheirKindIDAndTerm(t *testing.T) {
	const noPlay = wallet.BlockedPlay | wallet.BlockedDeposit
	l := newLedger(t, "a", wallet.Version)
	l.changeBlocks(noPlay, wallet.BlockChange{ID: "abuse"}, acmeWallet)
	l.changeBlocks(noPlay, wallet.BlockChange{ID: "own", UntilMS: termMS, SelfExclusion: true}, acmeWallet)
	l.changeBlocks(noPlay, wallet.BlockChange{ID: "own", UntilMS: termMS - 1, SelfExclusion: true}, acmeWallet)
	l.changeBlocks(noPlay|wallet.BlockedWithdraw, wallet.BlockChange{ID: "aml"}, acmeWallet)
	l.changeBlocks(0, wallet.BlockChange{ID: "abuse"}, acmeWallet)
	const own = "block_id:own block_kind:self_exclusion block_until_ms:1700000001000"
	const excluded = "self_excluded:true self_excluded_until_ms:1700000001000"
	want := []string{
		"block_placed/acme map[block_id:abuse block_kind:block]",
		"block/acme map[block_id:abuse block_kind:block self_excluded:false]",
		"block_placed/acme map[" + own + "]",
		"block/acme map[" + own + " " + excluded + "]",
		"block/acme map[" + own + " " + excluded + "]", // the shorter term changes nothing
		"block_placed/acme map[block_id:aml block_kind:money_freeze]",
		"block/acme map[block_id:aml block_kind:money_freeze " + excluded + "]",
		"block_lifted/acme map[lifted_block_id:abuse]",
		"block/acme map[lifted_block_id:abuse " + excluded + "]",
	}
	if diff := cmp.Diff(want, l.blockEvents(auditor)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestFollow_ExclusionOfAPlayerWithoutAWallet(t *testing.T) {
	brand := func(name string) token.Claims {
		return token.Claims{Operator: name, Roles: []string{token.RoleOperator}}
	}
	for version, want := range map[uint8][]string{
		12: nil, // its voters derive no such event
		13: {"block_placed/acme map[block_id:register block_kind:self_exclusion]"},
	} {
		l := newLedger(t, "a", version)
		for range 2 { // the list is loaded again
			l.changeBlocks(wallet.BlockedPlay|wallet.BlockedDeposit, wallet.BlockChange{ID: "register", SelfExclusion: true})
		}
		if diff := cmp.Diff(want, l.blockEvents(brand("acme"))); diff != "" {
			t.Errorf("version %d (-want +got):\n%s", version, diff)
		}
		if got := l.blockEvents(brand("rival")); got != nil {
			t.Errorf("version %d: another brand got %q", version, got)
		}
	}
}
