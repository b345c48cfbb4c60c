package doctor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestShardTime_IsReportedWhileAhead(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := planCluster(t, threeRegions, nil)
		c.clockAhead.Store(int64(5 * time.Minute))
		c.run(threeRegions)
		<-time.After(noticeTime)
		if code, said, _ := c.main("doctor", "--cluster", c.file); code != 0 || strings.Contains(said, "shard time") {
			t.Errorf("before the correction, doctor exits with %d:\n%s", code, said)
		}
		c.clockAhead.Store(0)
		c.want(0, "", "cluster confirm-clocks --reason corrected") // leaders would compare them within a minute
		<-time.After(noticeTime)
		c.want(0, "ahead of the clocks in shards 1", "doctor")
		c.playRounds(9)
		c.want(0, `"problems":[]`, "ledger verify --json")
	})
}
