package experiment

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// ErrBusy means that another experiment is under way on the same cluster.
var ErrBusy = errors.New("another experiment is under way on this cluster; wait until it has ended")

// turn keeps experiments on one cluster apart, without a place to write to but
// the ledger. Time is cut into spans; whoever pays first into one wallet under
// the span's key has the span, because a key is settled once and refuses every
// other amount. The amount is the experiment's name.
type turn struct {
	operator *client.Operator
	wallet   string
	amount   int64
}

// turnSpan is how long a span lasts, and so how long after an experiment that
// was killed the next one may begin.
const turnSpan = 20 * time.Second

func newTurn(ctx context.Context, c *client.Client, token, home string) (*turn, error) {
	operator := c.Operator(token)
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "chaos-turn", Currency: currency, HomeRegion: home})
	if err != nil {
		return nil, fmt.Errorf("open the wallet that keeps experiments apart: %w", err)
	}
	return &turn{operator: operator, wallet: opened.GetWallet().GetWallet(), amount: 1 + rand.Int64N(1_000_000)}, nil //nolint:gosec // a name, no secret
}

// take asks for the present span and the next. ErrBusy where another has one.
func (t *turn) take(ctx context.Context) error {
	for _, at := range []time.Time{time.Now(), time.Now().Add(turnSpan)} {
		_, err := t.operator.Deposit(ctx, &edgereelv1.DepositRequest{
			Wallet: t.wallet, TransactionId: fmt.Sprintf("chaos-turn-%d", at.UnixNano()/int64(turnSpan)), AmountMinor: t.amount, Currency: currency, Reason: "chaos",
		})
		switch {
		case client.CodeOf(err) == "key_reused":
			return ErrBusy
		case err != nil:
			return fmt.Errorf("ask whether another experiment is under way: %w", err)
		}
	}
	return nil
}

// await takes the turn, and waits where another experiment may just have ended.
func (t *turn) await(ctx context.Context, progress func(string)) error {
	limited, cancel := context.WithTimeout(ctx, 5*turnSpan/2)
	defer cancel()
	for told := false; ; told = true {
		err := t.take(ctx)
		if !errors.Is(err, ErrBusy) {
			return err
		}
		if !told {
			progress("another experiment is under way or has just ended: waiting for its turn to be over")
		}
		if !wait.For(limited, time.Second) {
			return errors.Join(err, ctx.Err())
		}
	}
}

// keep takes span after span until ctx ends. While the cluster does not answer
// nobody else can take one either.
func (t *turn) keep(ctx context.Context) {
	for wait.For(ctx, turnSpan/2) {
		_ = t.take(ctx) // the next one is in half a span
	}
}
