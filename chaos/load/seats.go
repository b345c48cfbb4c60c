package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// OpenConfig configures the wallets and tokens of new test players.
type OpenConfig struct {
	Currency    string
	HomeRegions []string
	AmountMinor int64
	TTLSeconds  int64
	// Name is the prefix of the player names. The default is "load".
	Name string
}

// OpenSeats opens and funds wallets for the given number of test players, spread over
// the home regions. By default the players are named load-1, load-2 and so on. Wallets
// that an earlier run opened for these names are reused.
func OpenSeats(ctx context.Context, c *client.Client, operatorToken string, count int, cfg OpenConfig) ([]Seat, error) {
	operator := c.Operator(operatorToken)
	name := cmp.Or(cfg.Name, "load")
	var seats []Seat
	for len(seats) < count {
		i := len(seats)
		home := i % len(cfg.HomeRegions)
		seat := Seat{Player: fmt.Sprintf("%s-%d", name, i+1)}
		opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{
			Player: seat.Player, Currency: cfg.Currency, HomeRegion: cfg.HomeRegions[home],
		})
		if client.CodeOf(err) == "unknown_region" && len(cfg.HomeRegions) > 1 { // the region has nodes but no shard
			cfg.HomeRegions = slices.Concat(cfg.HomeRegions[:home], cfg.HomeRegions[home+1:])
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("open a wallet for %s: %w", seat.Player, err)
		}
		seat.Wallet = opened.GetWallet().GetWallet()
		key, err := c.NewKey()
		if err != nil {
			return nil, err
		}
		if err := Deposit(ctx, operator, seat.Wallet, key, cfg.Currency, cfg.AmountMinor); err != nil {
			return nil, fmt.Errorf("fund the wallet of %s: %w", seat.Player, err)
		}
		issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{
			Player: seat.Player, Wallet: seat.Wallet, TtlSeconds: cfg.TTLSeconds,
		})
		if err != nil {
			return nil, fmt.Errorf("issue a token for %s: %w", seat.Player, err)
		}
		seat.Token = issued.GetToken()
		seats = append(seats, seat)
	}
	return seats, nil
}

// Deposit credits a wallet, using key as the idempotency key.
func Deposit(ctx context.Context, operator *client.Operator, wallet, key, currency string, amountMinor int64) error {
	_, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{
		Wallet: wallet, TransactionId: key, AmountMinor: amountMinor, Currency: currency, Reason: "load",
	})
	return err
}
