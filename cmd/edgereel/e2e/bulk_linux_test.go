package e2e

import (
	"fmt"
	"regexp"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_SharedTransactionID credits many wallets of one shard under one transaction id.
// It logs the time and the peak memory, which should grow no faster than the wallet count.
func TestLong_SharedTransactionID(t *testing.T) {
	tier.Long(t)
	for _, wallets := range []int{10_000, 100_000} {
		t.Run(fmt.Sprint(wallets), func(t *testing.T) {
			// The default rate limit would determine the time.
			c := startClusterWith(t, t.TempDir(), []string{"EDGEREEL_LIMITS_RATE_PER_SECOND=1000000", "EDGEREEL_LIMITS_BURST=1000000"})
			const workers = 64
			var calls sync.WaitGroup
			began := time.Now()
			for worker := range workers {
				calls.Go(func() {
					for i := worker; i < wallets && !t.Failed(); i += workers {
						creditNewWallet(c, fmt.Sprint("player-", i))
					}
				})
			}
			calls.Wait()
			status := readFile(t, fmt.Sprintf("/proc/%d/status", c.pidOf("eu-west-1")))
			t.Logf("%d wallets took %.1f s; the leader's peak memory is %s",
				wallets, time.Since(began).Seconds(), regexp.MustCompile(`VmHWM:\s*(.*)`).FindSubmatch(status)[1])
		})
	}
}

func creditNewWallet(c *cluster, player string) {
	t, operator := c.t, c.client.Operator(c.file.OperatorToken)
	opened, err := operator.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: "eu-west"})
	if err != nil {
		t.Errorf("%s: %v", player, err)
		return
	}
	credited, err := operator.Deposit(t.Context(), &edgereelv1.DepositRequest{
		Wallet: opened.GetWallet().GetWallet(), TransactionId: "welcome-bonus", AmountMinor: 500, Currency: "EUR",
	})
	if err != nil || credited.GetBalanceMinor() != 500 {
		t.Errorf("%s has a balance of %d: %v", player, credited.GetBalanceMinor(), err)
	}
}
