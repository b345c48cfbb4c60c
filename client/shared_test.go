package client_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// The nearest node redirects some wallets and is silent about others. Each wallet's name says how
// its withdrawal must end.
func TestOperator_IsSharedByGoroutines(t *testing.T) {
	const goroutines, latency = 200, 50 * time.Millisecond
	fates := []string{"paid", "redirected", "hedged", "refused", "unknown"}
	effects := map[string]client.Effect{"paid": client.Applied, "redirected": client.Applied, "hedged": client.Applied, "refused": client.NotApplied, "unknown": client.Unknown}
	for name, over := range map[string]func(*testing.T, *bank) (client.Config, network){"HTTP": overWire, "streams": overStreams} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBank(func(s *seen) action {
					switch fate, _, _ := strings.Cut(s.key, "-"); {
					case fate == "redirected" && s.node != "ap":
						return action{err: api.RefuseAndRedirect([]string{"ap"}, "not_here", "cut off")}
					case fate == "hedged" && s.node == "eu":
						return action{silent: true}
					case fate == "refused" && s.kind == "withdraw":
						return action{after: latency, err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "insufficient_funds")}
					case fate == "unknown" && s.kind == "withdraw":
						return action{err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "timeout")}
					}
					return action{after: latency, applied: true}
				})
				cfg, _ := over(t, b)
				cfg.Budget = 5 * time.Second
				c, err := client.New(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				pass(time.Second) // the probes rank all nodes
				operator := c.Operator("first")
				var handlers sync.WaitGroup
				for i := range goroutines {
					handlers.Go(func() {
						fate, began := fates[i%len(fates)], time.Now()
						wallet := fmt.Sprint(fate, "-", i)
						_, err := operator.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: wallet, AmountMinor: 1})
						if took := time.Since(began); client.EffectOf(err) != effects[fate] || fate != "unknown" && took > 2*time.Second {
							t.Errorf("the withdrawal of %s ended after %s with %v", wallet, took, err)
						}
						operator.Renew(fmt.Sprint("renewed-", i))
						if read, err := operator.GetWallet(t.Context(), wallet, false); read.GetWallet().GetWallet() != wallet || operator.Stats().Calls < 2 {
							t.Errorf("the read of %s returned %v, %v, with %+v", wallet, read, err, operator.Stats())
						}
					})
				}
				handlers.Wait()
				if balance, _ := b.money(); balance != 100_000-goroutines*3/5 || operator.Stats().Calls != 2*goroutines {
					t.Errorf("the balance is %d after %+v", balance, operator.Stats())
				}
				for _, read := range b.attempts("read") {
					if !strings.HasPrefix(read.token, "renewed-") {
						t.Errorf("the read of %s has the token %q", read.key, read.token)
					}
				}
			})
		})
	}
}
