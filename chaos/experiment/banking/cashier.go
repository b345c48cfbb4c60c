package banking

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	amountMinor     = 1
	paymentInterval = 500 * time.Millisecond
)

// pay withdraws from random wallets and deposits the amount again. The withdrawal comes first,
// because a brand with dual approval would accept a deposit but not let it be taken back.
func (cfg *Config) pay(ctx context.Context, c *client.Client, rng *rand.Rand) error {
	operator := c.Operator(cfg.OperatorToken)
	for pause(ctx, rng, paymentInterval) {
		wallet := cfg.Payable[rng.IntN(len(cfg.Payable))].Wallet
		key, err := c.NewKey()
		if err != nil {
			return err
		}
		err = settle(ctx, func(ctx context.Context) error {
			_, err := operator.Withdraw(ctx, &edgereelv1.WithdrawRequest{
				Wallet: wallet, TransactionId: key, AmountMinor: amountMinor, Currency: cfg.Currency, Reason: "load",
			})
			return err
		})
		switch code := client.CodeOf(err); {
		case err == nil:
		case code == "second_approver_required", code == "wrong_role":
			return nil // every withdrawal would be refused, and the history shows why
		case client.EffectOf(err) == client.Unknown:
			return fmt.Errorf("wallet %s may lack the minor unit of withdrawal %s: %w", wallet, key, err)
		default:
			continue
		}
		pause(ctx, rng, paymentInterval)
		err = settle(ctx, func(ctx context.Context) error {
			return load.Deposit(ctx, operator, wallet, key+"-back", cfg.Currency, amountMinor)
		})
		if err != nil {
			return fmt.Errorf("wallet %s may lack the minor unit of withdrawal %s, because the deposit failed: %w", wallet, key, err)
		}
	}
	return nil
}

// settle retries a payment until it is applied or refused. Once ctx is canceled, it makes one last call.
func settle(ctx context.Context, send func(context.Context) error) error {
	for unknown := false; ; wait.For(ctx, paymentInterval) {
		call, last := context.WithoutCancel(ctx), ctx.Err() != nil
		if unknown {
			call = client.AfterUnknown(call)
		}
		err := send(call)
		if last || err == nil || client.EffectOf(err) == client.NotApplied {
			return err
		}
		unknown = unknown || client.EffectOf(err) == client.Unknown
	}
}
