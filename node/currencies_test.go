package node_test

import (
	"context"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func addCurrency(operator, code string, exponent uint32, maxStakeMinor int64) *setBrand {
	return &setBrand{Operator: operator, Currencies: []*edgereelv1.BrandCurrency{{Currency: code, Exponent: &exponent, MaxStakeMinor: maxStakeMinor}}}
}

func TestCurrencies_PlayAndBlockThroughAnEdge(t *testing.T) {
	tier.CI(t)
	const game = "comet-spins"
	withBrandCluster(t, games.All()[1:2], func(t *testing.T, c *brandCluster) {
		nova, admin := c.novaToken(t), c.brands(0, c.sre).SetBrand
		own, office := c.brands(brandEdge, nova).SetBrand, edgereelv1connect.NewOperatorServiceClient(c.publicClient(brandEdge, nova))
		open := func(code, currency string) *edgereelv1.Wallet {
			return returns(t, code, office.OpenWallet, &edgereelv1.OpenWalletRequest{Player: "ann", Currency: currency, HomeRegion: "eu-west"}).GetWallet()
		}
		open("unknown_currency", "USDT")
		tether := addCurrency("nova", "USDT", 8, 1e11)
		returns(t, "wrong_role", own, tether)
		poll.Value(t, "a currency", patience, func(ctx context.Context) (*edgereelv1.SetBrandResponse, error) { return admin(ctx, tether) })
		for _, operator := range []string{"nova", "acme"} {
			returns(t, "invalid", admin, addCurrency(operator, "USDT", 6, 1e9))
		}

		catalogue := &setBrand{Catalogue: &edgereelv1.Catalogue{Games: []*edgereelv1.CatalogueGame{{Game: game}}, Bets: []*edgereelv1.Bets{
			{Currency: "IDR", LevelsMinor: []int64{200_000, 1e6, 2e7}},
			{Currency: "LBP", LevelsMinor: []int64{2e6, 1e8}},
			{Currency: "MZN", LevelsMinor: []int64{1000}},
			{Currency: "USDT", LevelsMinor: []int64{1e7, 1e11}},
		}}}
		for _, currency := range []string{"IDR", "LBP"} {
			returns(t, "invalid", own, catalogue)
			returns(t, "", admin, addCurrency("nova", currency, 2, 1e8))
		}
		returns(t, "", own, catalogue)
		returns(t, "invalid", admin, addCurrency("nova", "IDR", 2, 1e7)) // it would hide a level

		for _, bets := range catalogue.GetCatalogue().GetBets() {
			id := open("", bets.GetCurrency()).GetWallet()
			returns(t, "", office.Deposit, &edgereelv1.DepositRequest{Wallet: id, TransactionId: "d", AmountMinor: 1e15, Currency: bets.GetCurrency()})
			issued := returns(t, "", office.IssuePlayerToken, &edgereelv1.IssuePlayerTokenRequest{Player: "ann", Wallet: id, TtlSeconds: 600})
			ann := edgereelv1connect.NewPlayerServiceClient(c.publicClient(brandEdge, issued.GetToken()))
			session := returns(t, "", ann.OpenSession, &edgereelv1.OpenSessionRequest{Wallet: id, Game: game, Key: "k", ClientSeed: "s"}).GetSession()
			if got := session.GetRules().GetBetLevelsMinor(); !slices.Equal(got, bets.GetLevelsMinor()) {
				t.Errorf("the player gets %v of {%v}", got, bets)
			}
			returns(t, "", ann.Play, &edgereelv1.PlayRequest{Wallet: id, Session: session.GetSession(), Step: 1, Mode: "base", StakeMinor: slices.Max(bets.GetLevelsMinor())})
		}

		w := open("", "USDT")
		blocked := returns(t, "", office.BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: "ann", Key: "k", Person: "bob", Reason: "asked"}).GetWallets()
		if len(blocked) != 4 || w.GetExponent() != 8 {
			t.Errorf("the block reached %v, and the wallet is {%v}", blocked, w)
		}
		returns(t, "player_blocked", office.Deposit, &edgereelv1.DepositRequest{Wallet: w.GetWallet(), TransactionId: "e", AmountMinor: 1, Currency: "USDT"})
	})
}

// The registry's profile is the later change and wins, but wallets may exist in the shard's currency.
func TestCurrencies_SurviveARegistryThatLostThem(t *testing.T) {
	withBrandCluster(t, nil, func(t *testing.T, c *brandCluster) {
		lost := &wallet.Operator{Operator: "nova", Jurisdiction: "lost", Settings: &wallet.OperatorSettings{
			Revision: 7, ChangedAtMS: 1, Currencies: []wallet.OperatorCurrency{{Currency: wallet.Currency{Code: "XSC", Exponent: 2}, MinStakeMinor: 1, MaxStakeMinor: 100}},
		}}
		_, err := c.nodes[1].Group(2).Submit(t.Context(), consensus.Propose(wallet.ID{}, lost))
		must(t, err)
		if got := c.awaitProfile(t, "nova"); got.Jurisdiction != "MT" || !slices.Equal(got.Currencies(), lost.Currencies()) {
			t.Errorf("the profile is %+v with %+v", got, got.Settings)
		}
	})
}
