package node_test

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

func TestSeamless_PlaysWithAllDecimalsOfACoin(t *testing.T) {
	withPots(t, registryApart, func(c *potCluster) {
		const fundsMinor = 123_456_789
		coin, ops := wallet.Currency{Code: "DOGE", Exponent: 8}, c.operates("lumen")
		added := &edgereelv1.BrandCurrency{Currency: coin.Code, Exponent: new(uint32(coin.Exponent)), MaxStakeMinor: 1000}
		retried(c.T, c.brands(c.admin("sre")).SetBrand, &setBrand{Operator: "lumen", Currencies: []*edgereelv1.BrandCurrency{added}, Reason: "test"})
		p := &potPlayer{c: c, player: player{name: "ann"}, casinoToken: c.casino.Deposit("ann", coin, fundsMinor)}
		p.wallet = retried(c.T, ops.OpenWallet, &edgereelv1.OpenWalletRequest{Player: p.name, Currency: coin.Code, HomeRegion: "us-east"}).GetWallet().GetWallet()
		p.token = retried(c.T, ops.IssuePlayerToken, &edgereelv1.IssuePlayerTokenRequest{Player: p.name, Wallet: p.wallet, CasinoToken: p.casinoToken, TtlSeconds: 3600}).GetToken()
		p.open(tableGame)
		wantMinor := int64(fundsMinor)
		for range 10 {
			played := p.spin()
			if wantMinor += played.GetWinMinor() - played.GetCostMinor(); played.GetBalanceMinor() != wantMinor {
				c.Fatalf("the round is {%v}, want the balance %d", played, wantMinor)
			}
		}
		c.until("the same balance on both sides", func() (any, bool) {
			shown := retried(c.T, p.plays().GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet}).GetWallet()
			return shown, shown.GetBalanceMinor() == wantMinor && c.casino.BalanceMinor(p.casinoToken) == wantMinor
		})
	})
}
