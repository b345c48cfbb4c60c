package doctor_test

import (
	"testing"

	"github.com/edgereel/edgereel/internal/testkit/loopback"
	"github.com/edgereel/edgereel/internal/testkit/tier"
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
