package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/walletcheck"
)

// ownWalletOperatorID differs from the sandbox's brand, so that neither wallet gets the other's outbox.
const ownWalletOperatorID = "demo-casino"

// OwnWallet describes an integrator's wallet server and its test player.
type OwnWallet struct {
	URL        string `help:"Play as a brand whose balances are kept by your own wallet server at this URL." placeholder:"URL"`
	KeyFile    string `help:"File with that wallet's bearer key." placeholder:"FILE" type:"path"`
	Player     string `help:"Id of a test player in that wallet." placeholder:"ID"`
	Token      string `help:"The test player's token for that wallet." placeholder:"TOKEN"`
	Currency   string `help:"Currency of the test player's account (default EUR)." placeholder:"CODE"`
	Decimals   *uint8 `help:"Decimals of that currency, if it is not in ISO 4217." placeholder:"N"`
	CAFile     string `name:"ca-file" help:"File with the CAs that may sign that wallet's certificate (default: the system's)." placeholder:"FILE" type:"path"`
	Provider   string `help:"Name by which that wallet knows you (default edgereel)." placeholder:"NAME"`
	PromoTypes bool   `help:"Send free rounds to that wallet as promo_types in node.yaml does."`
}

// CheckWallet returns an error if the flags that describe a wallet are incomplete or invalid.
func (o *Options) CheckWallet() error {
	w := &o.Wallet
	_, badCurrency := walletcheck.Currency(w.player().currency, w.Decimals)
	switch {
	case *w == OwnWallet{}:
		return nil
	case o.Seamless:
		return errors.New("--seamless uses the sandbox, so omit it to use your own wallet")
	case w.URL == "" || w.KeyFile == "" || w.Player == "" || w.Token == "":
		return errors.New("your own wallet needs --wallet-url, --wallet-key-file, --wallet-player and --wallet-token")
	case badCurrency != nil && w.Decimals == nil:
		return errors.New("--wallet-currency is not an ISO 4217 code: check it, or pass --wallet-decimals")
	case badCurrency != nil:
		return fmt.Errorf("--wallet-currency and --wallet-decimals: %w", badCurrency)
	}
	if err := config.CheckWalletURL(w.URL); err != nil {
		return fmt.Errorf("--wallet-url %w", err)
	}
	return pam.CheckLogin(w.Player, w.Token, "")
}

func (w *OwnWallet) player() demoPlayer {
	return demoPlayer{id: w.Player, region: sites[0].region, currency: cmp.Or(strings.ToUpper(w.Currency), currency), casinoToken: w.Token}
}

// addedCurrency returns the test player's currency if a brand has to add it, and otherwise nil.
func (w *OwnWallet) addedCurrency() *edgereelv1.BrandCurrency {
	code := w.player().currency
	if _, notISO := walletcheck.Currency(code, nil); notISO == nil || w.Decimals == nil {
		return nil
	}
	const maxStakeUnits = 10_000 // as in EUR
	return &edgereelv1.BrandCurrency{
		Currency: code, Exponent: new(uint32(*w.Decimals)), MinStakeMinor: 1, MaxStakeMinor: maxStakeUnits * int64(math.Pow10(int(*w.Decimals))),
	}
}

// settings returns the nodes' seamless_wallets. It first reads the player's balance, because a
// node would report a mistake only in its log.
func (w *OwnWallet) settings(ctx context.Context) ([]config.SeamlessWallet, error) {
	if w.URL == "" {
		return nil, nil
	}
	key, err := pam.ReadKey(w.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("read --wallet-key-file: %w", err)
	}
	client, err := pam.NewClient(pam.Config{URL: w.URL, Key: key, Provider: w.Provider, CAFile: w.CAFile, Timeout: 5 * config.DefaultWalletTimeout})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if _, err := client.Balance(ctx, pam.Player{ID: w.Player, Token: w.Token}); err != nil {
		return nil, fmt.Errorf("the test player's balance cannot be read: %s\n`edgereel operator test-wallet` says what to fix", pam.Describe(err))
	}
	return []config.SeamlessWallet{{
		Operator: ownWalletOperatorID, URL: w.URL, KeyFile: w.KeyFile, CAFile: w.CAFile, Provider: w.Provider, PromoTypes: w.PromoTypes,
	}}, nil
}
