package load

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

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
	// Concurrency is the number of wallets that are opened at once. The default is 1.
	Concurrency int
	// CasinoToken is set for a seamless operator. It funds a player at the casino and returns
	// their token for its wallet. AmountMinor is then ignored. It may be called concurrently.
	CasinoToken func(player string) string
	// ToppedUp, if set, makes AmountMinor the balance to reach instead of the amount to deposit.
	// It is called after each deposit, possibly concurrently.
	ToppedUp func(amountMinor int64)
}

// OpenSeats opens and funds wallets for the given number of test players, spread over
// the home regions. By default the players are named load-1, load-2 and so on. Wallets
// that an earlier run opened for these names are reused.
func OpenSeats(ctx context.Context, c *client.Client, operatorToken string, count int, cfg OpenConfig) ([]Seat, error) {
	operator := c.Operator(operatorToken)
	seats := make([]Seat, max(count, 0))
	// The first wallet of each region shows whether the region has a shard.
	first := 0
	for first < min(count, len(cfg.HomeRegions)) {
		var err error
		switch seats[first], err = openSeat(ctx, c, operator, first, cfg); {
		case client.CodeOf(err) == "unknown_region" && len(cfg.HomeRegions) > 1:
			cfg.HomeRegions = slices.Concat(cfg.HomeRegions[:first], cfg.HomeRegions[first+1:])
		case err != nil:
			return nil, err
		default:
			first++
		}
	}
	work, ctx := errgroup.WithContext(ctx)
	workers := max(cfg.Concurrency, 1)
	for worker := range workers {
		work.Go(func() (err error) {
			operator := c.Operator(operatorToken)
			for i := first + worker; i < count && err == nil; i += workers {
				seats[i], err = openSeat(ctx, c, operator, i, cfg)
			}
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	return seats, nil
}

func openSeat(ctx context.Context, c *client.Client, operator *client.Operator, i int, cfg OpenConfig) (Seat, error) {
	seat := Seat{Player: fmt.Sprintf("%s-%d", cmp.Or(cfg.Name, "load"), i+1)}
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{
		Player: seat.Player, Currency: cfg.Currency, HomeRegion: cfg.HomeRegions[i%len(cfg.HomeRegions)],
	})
	if err != nil {
		return Seat{}, fmt.Errorf("open a wallet for %s: %w", seat.Player, err)
	}
	seat.Wallet = opened.GetWallet().GetWallet()
	request := &edgereelv1.IssuePlayerTokenRequest{Player: seat.Player, Wallet: seat.Wallet, TtlSeconds: cfg.TTLSeconds}
	if cfg.CasinoToken != nil {
		request.CasinoToken = cfg.CasinoToken(seat.Player)
		_, err = operator.GetWallet(ctx, seat.Wallet, false) // shows an observer the shard, as a deposit does
	} else {
		err = fund(ctx, c, operator, seat.Wallet, cfg)
	}
	if err != nil {
		return Seat{}, fmt.Errorf("fund the wallet of %s: %w", seat.Player, err)
	}
	issued, err := operator.IssuePlayerToken(ctx, request)
	if err != nil {
		return Seat{}, fmt.Errorf("issue a token for %s: %w", seat.Player, err)
	}
	seat.Token = issued.GetToken()
	return seat, nil
}

func fund(ctx context.Context, c *client.Client, operator *client.Operator, wallet string, cfg OpenConfig) error {
	key, err := c.NewKey()
	if err != nil {
		return err
	}
	if cfg.ToppedUp == nil {
		return Deposit(ctx, operator, wallet, key, cfg.Currency, cfg.AmountMinor)
	}
	shown, err := operator.GetWallet(ctx, wallet, false)
	lackingMinor := cfg.AmountMinor - shown.GetWallet().GetBalanceMinor()
	if err != nil || lackingMinor <= 0 {
		return err
	}
	if err = Deposit(ctx, operator, wallet, key, cfg.Currency, lackingMinor); err == nil {
		cfg.ToppedUp(lackingMinor)
	}
	return err
}

// Deposit credits a wallet, using key as the idempotency key.
func Deposit(ctx context.Context, operator *client.Operator, wallet, key, currency string, amountMinor int64) error {
	_, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{
		Wallet: wallet, TransactionId: key, AmountMinor: amountMinor, Currency: currency, Reason: "load",
	})
	return err
}
