package doctor_test

import (
	"testing"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestPlay_DepositsOnlyWhatItsRoundsLack(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		var balanceMinor int64
		for range 3 {
			var report struct {
				DepositedMinor int64  `json:"deposited_minor"`
				WinMinor       int64  `json:"win_total_minor"`
				LastRound      string `json:"last_round"`
			}
			if code := c.ask(&report, "play", "--game", "harbor-lines", "--rounds", "20"); code != 0 || report.DepositedMinor != max(2000-balanceMinor, 0) {
				t.Fatalf("with a balance of %d: exit code %d, %+v", balanceMinor, code, report)
			}
			balanceMinor += report.DepositedMinor - 2000 + report.WinMinor
			c.want(0, "bit for bit", "round verify --round "+report.LastRound)
		}
		c.want(0, "no payment provider knows it", "play --game harbor-lines --rounds 2 --players 2")
	})
}

func TestPlay_RefusesARealBrand(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.want(1, "can never become a real brand", "operator set acme --jurisdiction MT --reason licence")
		c.want(1, "create the real brand under another id", "operator create acme --jurisdiction MT --reason licence")
		c.want(0, "Deposited 2.00 EUR", "play --game harbor-lines --rounds 2")

		c.want(0, "Cluster: prod ("+c.file+")\n", "operator create nova --jurisdiction MT --reason licence")
		c.want(1, "is a real brand and can never get", "operator set nova --jurisdiction TEST --reason tests")
		c.want(0, "", "cluster issue-token nova --role operator --into "+c.file)
		c.want(1, "not_applied: test players get money that nobody paid, and nova is a real brand", "play --game harbor-lines --rounds 2")
		c.want(1, "has no wallet", "player sign-out load-1")
	})
}
