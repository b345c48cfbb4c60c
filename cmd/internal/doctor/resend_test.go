package doctor_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A pause of the followers' disks makes a command resend its request, whose response is then
// marked as a repeat.
func TestCommands_DoNotCallTheirOwnRetryOld(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.want(0, "", "cluster activate") // free rounds need a newer ledger version
		// Without --currency, reading the wallet would wait for the end of the fault.
		common := " --currency EUR --reason test " + c.wallets[0]
		tests := []struct{ command, first, second string }{
			{"wallet deposit --amount 100 --transaction new", "new is in the ledger: the amount is 1.00 EUR, and the balance is ", "new was in the ledger already"},
			{
				"wallet free-rounds grant --id new --rounds 3 --stake 100 --game harbor-lines --expires " + time.Now().AddDate(0, 1, 0).Format(time.DateOnly),
				"3 rounds granted (wallets: 1 now, 0 earlier", "3 rounds granted in all (wallets: 0 now, 1 earlier",
			},
		}
		for _, test := range tests {
			c.faults.Store("paused us-1", true)
			c.faults.Store("paused ap-1", true)
			time.AfterFunc(time.Second, c.faults.Clear)
			c.want(0, test.first, test.command+common)
		}
		<-time.After(5 * time.Second) // the cluster recovers, so that one attempt is enough
		for _, test := range tests {
			c.want(0, test.second, test.command+common)
			c.want(0, `"repeat":true`, test.command+common+" --json")
		}
		// A second run that has to resend cannot tell which run took effect, and must say so.
		for _, test := range tests {
			for _, from := range threeRegions {
				for _, to := range threeRegions {
					c.faults.Store("cut "+c.address(from)+" "+c.address(to), true)
				}
			}
			time.AfterFunc(5*time.Second, c.faults.Clear)
			<-time.After(time.Second)
			c.want(0, "an earlier run may", test.command+common)
		}
		c.grantOnSlowDisks()
	})
}

// grantOnSlowDisks runs a campaign that lasts until the client has learned to wait longer. From then
// on, only the node that was asked resends a request.
func (c *cluster) grantOnSlowDisks() {
	var players []string
	c.asOperator(time.Minute, func(ctx context.Context, o *client.Operator) {
		for i := range 300 {
			players = append(players, fmt.Sprint("player-", i))
			req := &edgereelv1.OpenWalletRequest{Player: players[i], Currency: "EUR", HomeRegion: c.regions[i%len(c.regions)]}
			_, err := o.OpenWallet(ctx, req)
			c.must(err)
		}
	})
	list := filepath.Join(c.t.TempDir(), "players.txt")
	c.must(os.WriteFile(list, []byte(strings.Join(players, "\n")), 0o600))
	for _, name := range threeRegions {
		c.faults.Store("stalled "+name, true)
	}
	defer c.faults.Clear()
	expires := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	c.want(0, "3000 rounds granted (wallets: 300 now, 0 earlier", "wallet free-rounds grant --id list --rounds 10 "+
		"--stake 100 --game harbor-lines --reason test --expires "+expires+" --players "+list)
}
