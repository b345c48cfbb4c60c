package experiment

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/util/wait"
)

// ErrBusy means that another experiment is under way on the same cluster.
var ErrBusy = errors.New("another experiment is under way on this cluster; wait until it has ended")

// clusterLock prevents concurrent experiments on a cluster. It is built on ordinary
// deposits into a shared wallet.
//
// Time is divided into slots, each with its own idempotency key. An experiment claims
// a slot by depositing a random amount with that key. A second experiment would send
// that key with a different amount, which the ledger rejects as key_reused.
type clusterLock struct {
	operator *client.Operator
	wallet   string
	amount   int64
}

// lockSpan is the length of the time slots for which the cluster lock is claimed. It
// determines how long the lock stays held after an experiment is killed.
const lockSpan = 20 * time.Second

func newClusterLock(ctx context.Context, c *client.Client, token, home string) (*clusterLock, error) {
	operator := c.Operator(token)
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "chaos-turn", Currency: currency, HomeRegion: home})
	if err != nil {
		return nil, fmt.Errorf("open the wallet for the experiment lock: %w", err)
	}
	return &clusterLock{operator: operator, wallet: opened.GetWallet().GetWallet(), amount: 1 + rand.Int64N(1_000_000)}, nil //nolint:gosec // not security-sensitive
}

// take claims the lock for the current time slot and the next. It returns ErrBusy if
// another experiment holds either slot.
func (t *clusterLock) take(ctx context.Context) error {
	for _, at := range []time.Time{time.Now(), time.Now().Add(lockSpan)} {
		_, err := t.operator.Deposit(ctx, &edgereelv1.DepositRequest{
			Wallet: t.wallet, TransactionId: fmt.Sprintf("chaos-turn-%d", at.UnixNano()/int64(lockSpan)), AmountMinor: t.amount, Currency: currency, Reason: "chaos",
		})
		switch {
		case client.CodeOf(err) == "key_reused":
			return ErrBusy
		case err != nil:
			return fmt.Errorf("acquire the experiment lock: %w", err)
		}
	}
	return nil
}

// await acquires the lock. A finished experiment holds the lock until the time slots
// that it claimed have passed, so await retries for that long.
func (t *clusterLock) await(ctx context.Context, progress func(string)) error {
	limited, cancel := context.WithTimeout(ctx, 5*lockSpan/2)
	defer cancel()
	for told := false; ; told = true {
		err := t.take(ctx)
		if !errors.Is(err, ErrBusy) {
			return err
		}
		if !told {
			progress("another experiment is under way or has just ended: waiting for its lock to expire")
		}
		if !wait.For(limited, time.Second) {
			return errors.Join(err, ctx.Err())
		}
	}
}

// keep renews the lock until ctx is canceled. Renewals may fail while the cluster is
// unavailable, but during that time no other experiment can acquire the lock either.
func (t *clusterLock) keep(ctx context.Context) {
	for wait.For(ctx, lockSpan/2) {
		_ = t.take(ctx) // a failed renewal is retried in the next iteration
	}
}
