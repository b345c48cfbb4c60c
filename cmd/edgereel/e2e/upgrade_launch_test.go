//go:build unix

package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Launches and brands wait for activation while play continues. Afterwards, an edge of
// v0.2.0 lets nobody escape a catalogue or a token's game.
func TestLong_UpgradeEnablesLaunches(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	const edge, game = "eu-e1", "harbor-lines"
	ctx, earlier, current := t.Context(), released.V020.Program(t), program(t)
	h := startHostsOf(t, earlier, "")
	h.join(edge, "edge")
	h.file = h.readFile()
	restart := func(node, bin string) {
		h.end(node)
		h.bin = bin
		h.start(node)
		h.bin = current
		h.awaitLog(node, "node started")
		h.awaitVoters(founders...)
	}
	operator := h.reach(founders...).Operator(h.file.OperatorToken)
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "anna", Currency: "EUR", HomeRegion: regionOf(founders[1])})
	h.must(err)
	wallet := opened.GetWallet().GetWallet()
	_, err = operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: "t", AmountMinor: 10_000, Currency: "EUR"})
	h.must(err)
	unbound, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Player: "anna", Wallet: wallet, TtlSeconds: 3600})
	h.must(err)
	spinAt := func(node, token string, stakeMinor int64) error {
		session, err := h.reach(node).Player(token, wallet).Sit(ctx, game, "seed")
		if err == nil {
			_, err = session.Play(ctx, client.Bet{Mode: "base", StakeMinor: stakeMinor}) // with a request id
		}
		return err
	}

	for i, node := range founders {
		path := h.path(node, "node.yaml")
		h.must(os.WriteFile(path, append(readFile(t, path), "browser: {games_url: 'https://games.example'}\n"...), 0o600))
		restart(node, current)
		for _, through := range append([]string{edge}, founders...) {
			h.must(spinAt(through, unbound.GetToken(), 10))
		}
		h.ok(h.runAt(node, "operator", "set", "acme", "--min-cycle-ms", fmt.Sprint(i+1), "--reason", "v0.2.0 has this setting"))
		if i < len(founders)-1 { // the last voter's upgrade activates the new ledger version
			h.expectNotActivated(node)
		}
	}

	restart(edge, current)
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	set, err := operator.SetBrand(ctx, &edgereelv1.SetBrandRequest{Reason: "test", Catalogue: &edgereelv1.Catalogue{
		Games: []*edgereelv1.CatalogueGame{{Game: game}}, Bets: []*edgereelv1.Bets{{Currency: "EUR", LevelsMinor: []int64{20}}},
	}})
	if err != nil || set.GetBrand().GetMinCycleMs() != int64(len(founders)) {
		t.Fatalf("SetBrand returned %v, %v; want the minimum cycle that was set during the upgrade", set, err)
	}
	launched, err := operator.Launch(ctx, &edgereelv1.LaunchRequest{Player: "anna", Currency: "EUR", Game: game, Mode: "real"})
	h.must(err)
	_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
	bound, err := h.reach(edge).Redeem(ctx, code, rand.Text())
	h.must(err)
	h.must(spinAt(edge, bound.GetToken(), 20))

	restart(edge, earlier)
	for _, token := range []string{code, bound.GetToken()} {
		if err := spinAt(edge, token, 20); client.CodeOf(err) != "wrong_role" {
			t.Errorf("an old edge returned %v, want wrong_role", err)
		}
	}
	if spinAt(edge, unbound.GetToken(), 10) == nil {
		t.Error("an old edge played a stake that is not a bet level")
	}
	h.ok(h.runAt(founders[0], "ledger", "verify"))
}

func (h *hosts) expectNotActivated(node string) {
	for body, procedure := range map[string]string{
		`{"player":"anna","currency":"EUR","game":"harbor-lines","mode":"real"}`:   "LaunchService/Launch",
		`{"demoRegion":"ap","currency":"EUR","game":"harbor-lines","mode":"demo"}`: "LaunchService/Launch",
		`{"operator":"new","create":true,"jurisdiction":"MT","reason":"test"}`:     "BrandService/SetBrand",
		`{"catalogue":{},"reason":"test"}`:                                         "BrandService/SetBrand",
	} {
		var got string
		poll.UntilOrReport(h.t, func() string { return fmt.Sprintf("%s at %s returned %q", body, node, got) }, time.Minute, func() bool {
			got = h.postJSON(h.address(node), procedure, h.file.OperatorToken, body).Message
			// The second error comes from a shard whose leader has not been upgraded.
			return strings.HasPrefix(got, "not_applied_retryable: not_activated: ") || strings.HasPrefix(got, "not_applied_retryable: unknown_procedure: ")
		})
	}
}
