package doctor_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/testkit/loopback"
)

// A stalled disk makes a command resend its request, whose response is then marked as a repeat.
func TestCommands_DoNotCallTheirOwnRetryOld(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, []string{"eu-1"})
		c.want(0, "", "cluster activate")
		for _, test := range []struct{ command, first, second string }{
			{"wallet deposit --amount 100 --transaction new", "new is in the ledger, the balance is 100", "new was in the ledger already"},
			{"wallet free-rounds grant --id new --rounds 3 --stake 100 --game harbor-lines --expires 2100-01-01", "3 rounds granted (wallets: 1 now, 0 earlier", "0 now, 1 earlier"},
			{"wallet free-rounds cancel --id new", "3 rounds cancelled (wallets: 1 now, 0 earlier", "0 now, 1 earlier"},
		} {
			command := test.command + " --reason test " + c.wallets[0]
			c.faults.Store("slow eu-1", true)
			time.AfterFunc(time.Second, func() { c.faults.Delete("slow eu-1") })
			c.want(0, test.first, command)
			c.want(0, test.second, command)
			c.want(0, `"repeat"`, command+" --json")
		}
	})
}
