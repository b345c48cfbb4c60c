package node_test

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

// enterIn opens and funds a wallet, and launches a game in it.
func (c launchCluster) enterIn(t *testing.T, name, currency, home string) player {
	t.Helper()
	office := edgereelv1connect.NewOperatorServiceClient(c.client(launchEdge, c.operator))
	id := returns(t, "", office.OpenWallet, &edgereelv1.OpenWalletRequest{Player: name, Currency: currency, HomeRegion: home}).GetWallet().GetWallet()
	returns(t, "", office.Deposit, &edgereelv1.DepositRequest{Wallet: id, TransactionId: "d", AmountMinor: 100_000, Currency: currency})
	return c.enter(t, c.operator, &edgereelv1.LaunchRequest{Player: name, Currency: currency, Game: launchGame, Mode: "real"})
}

func (c launchCluster) testLimitsFollowThePlayer(t *testing.T) {
	c.setBrand(t, &edgereelv1.SetBrandRequest{TimeZone: new("Australia/Sydney")})
	protection := edgereelv1connect.NewProtectionServiceClient(c.client(launchEdge, c.operator))
	euros, pounds := c.enterIn(t, "olga", "EUR", "eu-west"), c.enterIn(t, "olga", "GBP", "us-east")
	firstSpin := func(p player) *edgereelv1.PlayRequest {
		return &edgereelv1.PlayRequest{Wallet: p.wallet, Session: c.openSessionAt(t, launchEdge, p, launchGame, "k"), Step: 1, Mode: "base", StakeMinor: 100}
	}
	firstSpin(pounds) // this game stays open
	played := returns(t, "", c.plays(launchEdge, euros).Play, firstSpin(euros))
	limit := returns(t, "", protection.SetLimits, &edgereelv1.SetLimitsRequest{
		Wallet: euros.wallet, Key: "loss", Currency: "EUR", MonthlyLossMinor: new(int64(50)), RealityCheckIntervalMs: new(int64(600_000)),
	}).GetWallet().GetLimits()[0]
	sydney, err := time.LoadLocation("Australia/Sydney")
	must(t, err)
	if limit.GetUsed() != 100-played.GetWinMinor() || time.UnixMilli(limit.GetResetsAtMs()).In(sydney).Format("2 15:04") != "1 00:00" {
		t.Errorf("after a win of %d, the late limit is {%v}", played.GetWinMinor(), limit)
	}
	dollars := c.enterIn(t, "olga", "USD", "ap-south")
	for _, p := range []player{pounds, dollars} {
		seen := returns(t, "", c.plays(0, p).GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet}).GetWallet()
		if l := seen.GetLimits(); len(l) != 2 || l[0].GetLimitedIn() != "EUR" || l[1].GetValue() != 600_000 || seen.GetRealityCheck() == nil {
			t.Errorf("the other wallet is {%v}", seen)
		}
		returns(t, "loss_limit", c.plays(launchEdge, p).Play, firstSpin(p))
	}
	returns(t, "", protection.SetLimits, &edgereelv1.SetLimitsRequest{Wallet: pounds.wallet, Key: "loss", Currency: "GBP", DailyLossMinor: new(int64(5000))})
	returns(t, "", protection.SetLimits, &edgereelv1.SetLimitsRequest{Wallet: dollars.wallet, Key: "time", SessionTimeMs: new(int64(1))})
	returns(t, "time_limit", c.plays(launchEdge, pounds).Play, firstSpin(pounds))
}

func (c launchCluster) testSignOut(t *testing.T) {
	protection := edgereelv1connect.NewProtectionServiceClient(c.client(launchEdge, c.operator))
	euros, dollars := c.enterIn(t, "sam", "EUR", "eu-west"), c.enterIn(t, "sam", "USD", "ap-south")
	spin := &edgereelv1.PlayRequest{Wallet: euros.wallet, Session: c.openSession(t, euros, launchGame, "k"), Step: 1, Mode: "base", StakeMinor: 100}
	_, unused := c.launch(t, c.operator, realLaunch("sam", launchGame))
	demo := c.enter(t, c.operator, &edgereelv1.LaunchRequest{Player: "sam", Currency: "EUR", Game: launchGame, Mode: "demo"})
	signOut := &edgereelv1.SignOutRequest{Player: "sam", Key: "logout"}
	if res := returns(t, "", protection.SignOut, signOut); len(res.GetWallets()) != 2 {
		t.Errorf("signed out of {%v}", res)
	}
	for _, p := range []player{euros, dollars, demo} {
		returns(t, "token_revoked", c.launches(launchEdge, p.token).Renew, &edgereelv1.RenewRequest{})
	}
	returns(t, "token_revoked", c.launches(launchEdge, unused).Redeem, newRedeem())
	returns(t, "token_revoked", c.plays(launchEdge, euros).Play, spin)
	again := c.enter(t, c.operator, realLaunch("sam", launchGame))
	returns(t, "", protection.SignOut, signOut) // a delayed retry
	returns(t, "", c.plays(launchEdge, again).Play, spin)
	returns(t, "invalid", protection.SignOut, &edgereelv1.SignOutRequest{Player: "sam"})
}

func (c launchCluster) testBlockedDemo(t *testing.T) {
	demo := &edgereelv1.LaunchRequest{Player: "without a wallet", Currency: "EUR", Game: launchGame, Mode: "demo"}
	c.enter(t, c.operator, demo)
	returns(t, "", edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator)).BlockPlayer,
		&edgereelv1.BlockPlayerRequest{Player: demo.GetPlayer(), Key: "b", Person: "ann", Reason: "register", SelfExclusion: true})
	for _, node := range []int{0, 2, launchEdge} { // testDemoAllowance needs the allowance of node 1
		returns(t, "player_blocked", c.launches(node, c.operator).Launch, demo)
	}
}
