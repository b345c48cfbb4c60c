package node_test

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// signingBrand is a brand with a key. The same member of staff calls with and without it.
type signingBrand struct {
	*cluster

	edge                    int
	admin, signed, unsigned *client.Operator
	wallets                 []string
	expiryMS                int64
}

func TestUnsigned_CreatesAndReleasesNoMoney(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c, key := newClusterWith(t, func(*config.Config) {}), newSigningKey(t)
		b := &signingBrand{cluster: c, edge: c.startEdge(t, "edge", func(*config.Config) {}), expiryMS: time.Now().Add(time.Hour).UnixMilli()}
		b.wallets = []string{c.newPlayer(t, "ann", "eu-west", 1000).wallet, c.newPlayer(t, "bob", "us-east", 0).wallet}
		c.newPlayer(t, "cleo", "eu-west", 1000)
		staff := b.tokenWith(t, "support", "promotions")
		b.admin = c.clientAt(t, 0, client.Config{}).Operator(c.operator)
		b.unsigned = c.clientAt(t, b.edge, client.Config{}).Operator(staff)
		b.signed = c.clientAt(t, b.edge, client.Config{SigningKey: func(string) ed25519.PrivateKey { return key }}).Operator(staff)
		poll.Value(t, "activate the cluster", patience, func(ctx context.Context) (*edgereelv1.HoldResponse, error) {
			return edgereelv1connect.NewUpgradeServiceClient(c.client(0, c.operator)).Hold(ctx, &edgereelv1.HoldRequest{})
		})

		// These calls need no signature yet, and their retries never will.
		earlier := func() {
			endsWith(t, "", b.unsigned.GrantFreeRounds, b.grant(0, "earlier", 10_000))
			endsWith(t, "", b.unsigned.BlockPlayer, blockOfCleo("first", "aml", true))
			endsWith(t, "", b.unsigned.UnblockPlayer, unblockOfCleo("second", "aml"))
			endsWith(t, "", b.unsigned.BlockPlayer, blockOfCleo("third", "aml", true))
		}
		earlier()
		b.setPolicy(t, &edgereelv1.UpdateAccessRequest{AddKeys: publicJWK(key), RequireSignatures: new(true)})
		earlier()

		loopback.Step(t, "every call with every role", b.everyMoneyCall)
		loopback.Step(t, "freezes", b.freezes)
		loopback.Step(t, "the ceiling", b.ceiling)
	})
}

func (b *signingBrand) everyMoneyCall(t *testing.T) {
	fill := strings.NewReplacer("$wallet", b.wallets[0], "$expiry", fmt.Sprint(b.expiryMS))
	for _, p := range api.Procedures() {
		request, movesMoney := moneyCalls[methodOf(p)]
		if !movesMoney {
			continue
		}
		name := strings.TrimPrefix(p.Path, "/edgereel.v1.")
		body, nodes := fill.Replace("{"+cmp.Or(request, permissions[name].request)+"}"), []int{0, b.edge}
		if p.Has(api.Local) {
			nodes = nodes[:1]
		}
		for _, role := range brandRolesOf(p) {
			for _, node := range nodes {
				if code := b.callAs(t, node, publicCaller{token: b.tokenWith(t, role)}, name, body, false); code != "signature_missing" {
					t.Errorf("%s by %s at node %d: got %s", name, role, node, code)
				}
			}
		}
	}
	policy := b.clientAt(t, 0, client.Config{}).Operator(b.tokenWith(t, "access-policy"))
	endsWith(t, "signature_missing", policy.UpdateAccess, &edgereelv1.UpdateAccessRequest{Revision: 1, RequireSignatures: new(false)})
	endsWith(t, "signature_missing", policy.UpdateAccess, &edgereelv1.UpdateAccessRequest{Revision: 1, AddKeys: publicJWK(newSigningKey(t))})
}

func (b *signingBrand) freezes(t *testing.T) {
	shorter, exclusion := blockOfCleo("shorter", "aml", true), blockOfCleo("exclusion", "aml", false)
	shorter.UntilMs, exclusion.SelfExclusion = b.expiryMS, true
	withDeposits := blockOfCleo("deposits", "aml", true)
	withDeposits.AllowDeposits = true
	endsWith(t, "block_exists", b.unsigned.BlockPlayer, shorter)
	endsWith(t, "block_exists", b.unsigned.BlockPlayer, withDeposits)
	endsWith(t, "block_exists", b.unsigned.BlockPlayer, exclusion)
	endsWith(t, "block_exists", b.unsigned.BlockPlayer, blockOfCleo("weaker", "aml", false))

	// Without an id, this block takes the freeze's id from its key.
	endsWith(t, "", b.unsigned.BlockPlayer, blockOfCleo("aml", "", false))
	endsWith(t, "signature_missing", b.unsigned.UnblockPlayer, unblockOfCleo("twin", "aml"))
	endsWith(t, "", b.unsigned.UnblockPlayer, unblockOfCleo("others", ""))

	endsWith(t, "", b.unsigned.BlockPlayer, blockOfCleo("unnamed", "", true))
	endsWith(t, "", b.unsigned.BlockPlayer, blockOfCleo("ordinary", "", false))
	endsWith(t, "signature_missing", b.unsigned.UnblockPlayer, unblockOfCleo("all", ""))
	left := endsWith(t, "", b.unsigned.UnblockPlayer, unblockOfCleo("one", "ordinary"))
	if len(left.GetBlocks()) != 2 || !left.GetWallets()[0].GetBlock().GetWithdrawals() {
		t.Errorf("want both freezes, got %v", left)
	}
	endsWith(t, "unknown_block", b.signed.UnblockPlayer, unblockOfCleo("all", ""))
	endsWith(t, "", b.signed.UnblockPlayer, unblockOfCleo("named", "unnamed"))
	if left = endsWith(t, "", b.signed.UnblockPlayer, unblockOfCleo("last", "aml")); len(left.GetBlocks()) != 0 {
		t.Errorf("want no blocks, got %v", left)
	}
}

func (b *signingBrand) ceiling(t *testing.T) {
	ceiling := func(revision uint64, currency string, minor int64) *edgereelv1.UpdateAccessRequest {
		return &edgereelv1.UpdateAccessRequest{Revision: revision, UnsignedGrants: []*edgereelv1.GrantCeiling{{Currency: currency, DailyStakesMinor: minor}}}
	}
	b.setPolicy(t, ceiling(1, "EUR", 110))
	b.setPolicy(t, ceiling(2, "USD", 1000))
	endsWith(t, "invalid", b.admin.UpdateAccess, ceiling(3, "EURO", 1))

	// None of these uses up the ceiling.
	mistyped, dollars, overflowing := b.grant(0, "mistyped", 11), b.grant(0, "dollars", 50), b.grant(0, "overflowing", 4)
	mistyped.Games, dollars.Currency, overflowing.StakeMinor = []string{"harbour"}, "USD", 1<<62+1
	endsWith(t, "unknown_game", b.unsigned.GrantFreeRounds, mistyped)
	endsWith(t, "wrong_currency", b.unsigned.GrantFreeRounds, dollars)
	endsWith(t, "bad_stake", b.unsigned.GrantFreeRounds, overflowing)
	endsWith(t, "signature_missing", b.unsigned.GrantFreeRounds, b.grant(0, "large", 12))
	endsWith(t, "", b.signed.GrantFreeRounds, b.grant(0, "large", 12))

	var calls sync.WaitGroup
	codes := make([]string, 12)
	for i := range codes {
		at := b.clientAt(t, i%len(b.configs), client.Config{}).Operator(b.tokenWith(t, "promotions"))
		calls.Go(func() {
			_, err := at.GrantFreeRounds(t.Context(), b.grant(i%2, fmt.Sprint("small-", i), 2))
			codes[i] = client.CodeOf(err)
		})
	}
	if calls.Wait(); strings.Join(codes, "") != strings.Repeat("signature_missing", 7) {
		t.Errorf("five grants fit under the ceiling, but the codes are %q", codes)
	}
	endsWith(t, "", b.unsigned.GrantFreeRounds, b.grant(0, "last", 1))
	endsWith(t, "", b.unsigned.CancelFreeRounds, &edgereelv1.CancelFreeRoundsRequest{Wallet: b.wallets[0], GrantId: "last"})
	if !endsWith(t, "", b.unsigned.GrantFreeRounds, b.grant(0, "last", 1)).GetRepeat() {
		t.Error("the retry is not a repeat")
	}

	issuer := edgereelv1connect.NewStaffServiceClient(b.client(0, b.tokenWith(t, "promotions", "staff-tokens")))
	fresh := returns(t, "", issuer.IssuePersonalToken, &edgereelv1.IssuePersonalTokenRequest{Operator: "acme", Subject: "alias", Roles: []string{"promotions"}, TtlSeconds: 600})
	endsWith(t, "signature_missing", b.clientAt(t, 0, client.Config{}).Operator(fresh.GetToken()).GrantFreeRounds, b.grant(1, "more", 1))

	b.setPolicy(t, &edgereelv1.UpdateAccessRequest{Revision: 3, RequireSignatures: new(false)})
	endsWith(t, "", b.unsigned.GrantFreeRounds, b.grant(1, "more", 100))
}

func (b *signingBrand) tokenWith(t *testing.T, roles ...string) string {
	t.Helper()
	text, err := b.issuer(t, cluster1, 0).Personal("acme", "carla", roles, 0, time.Hour)
	must(t, err)
	return text
}

func (b *signingBrand) setPolicy(t *testing.T, req *edgereelv1.UpdateAccessRequest) {
	t.Helper()
	poll.Value(t, "update the policy", patience, func(ctx context.Context) (*edgereelv1.UpdateAccessResponse, error) {
		res, err := b.admin.UpdateAccess(ctx, req)
		if len(res.GetPendingNodes()) > 0 {
			err = fmt.Errorf("pending: %v", res.GetPendingNodes())
		}
		return res, err
	})
}

func (b *signingBrand) grant(wallet int, id string, rounds uint32) *edgereelv1.GrantFreeRoundsRequest {
	return &edgereelv1.GrantFreeRoundsRequest{
		Wallet: b.wallets[wallet], GrantId: id, Games: []string{"harbor-lines"}, Currency: "EUR", Rounds: rounds, StakeMinor: 10, ExpiresAtMs: b.expiryMS,
	}
}

func blockOfCleo(key, id string, freeze bool) *edgereelv1.BlockPlayerRequest {
	return &edgereelv1.BlockPlayerRequest{Player: "cleo", Key: key, BlockId: id, FreezeMoney: freeze, Person: "carla", Reason: "a check"}
}

func unblockOfCleo(key, id string) *edgereelv1.UnblockPlayerRequest {
	return &edgereelv1.UnblockPlayerRequest{Player: "cleo", Key: key, BlockId: id, Person: "carla", Reason: "she asked"}
}

// endsWith makes a call with the Go client, and checks its error code.
func endsWith[Req, Res any](t *testing.T, code string, call func(context.Context, Req) (Res, error), req Req) Res {
	t.Helper()
	res, err := call(t.Context(), req)
	if client.CodeOf(err) != code || code == "" && err != nil {
		t.Fatalf("%v: got %v, want the code %q", req, err, code)
	}
	return res
}
