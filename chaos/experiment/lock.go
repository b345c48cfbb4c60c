package experiment

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// ErrBusy means that another experiment is under way on the same cluster.
var ErrBusy = errors.New("another experiment is under way on this cluster; wait until it has ended")

// clusterLock prevents concurrent experiments with one brand. It is built on ordinary
// deposits into a shared wallet.
//
// Time is divided into slots, each with its own idempotency key. An experiment claims a slot
// by depositing one minor unit with that key, and the reason in the ledger names the owner.
// Older runners deposit a random amount, so the ledger refuses their claim or ours as key_reused.
type clusterLock struct {
	operator *client.Operator
	wallet   string
	owner    string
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
	return &clusterLock{operator: operator, wallet: opened.GetWallet().GetWallet(), owner: "chaos " + rand.Text()}, nil
}

// take claims the lock for the current time slot and the next. It returns ErrBusy if
// another experiment holds either slot.
func (t *clusterLock) take(ctx context.Context) error {
	for _, at := range []time.Time{time.Now(), time.Now().Add(lockSpan)} {
		key := fmt.Sprintf("chaos-turn-%d", at.UnixNano()/int64(lockSpan))
		_, err := t.operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: t.wallet, TransactionId: key, AmountMinor: 1, Currency: currency, Reason: t.owner})
		var found *edgereelv1.LookUpTransactionResponse
		if err == nil {
			found, err = t.operator.LookUpTransaction(ctx, &edgereelv1.LookUpTransactionRequest{Wallet: t.wallet, TransactionId: key})
		}
		switch {
		case client.CodeOf(err) == "key_reused", err == nil && found.GetTransaction().GetReason() != t.owner:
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
		_ = t.take(context.WithoutCancel(ctx)) // a failed renewal is retried in the next iteration
	}
}
