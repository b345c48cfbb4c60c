package prizes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
)

func TestCount_FindsPlantedLies(t *testing.T) {
	var payments []payment
	var records []history.Record
	var displays []Display
	for want, plant := range map[string]func(){
		"2 were capped and 1 simultaneous; 1 displayed pots were compared [] []": func() {},

		"0 simultaneous":     func() { records[1].CallNS = 21 },
		"saw a pot of 51":    func() { displays[0].AmountMinor++ },
		"the cap is":         func() { payments[0].prizeMinor = capMinor + 1 },
		"named a prize of 0": func() { records[0].PrizeMinor = 0 },
		"had not played yet": func() { records[1].CallNS, records[1].ReturnNS = 1, 2 },
		"no player of the":   func() { payments = nil },
		"had seen was won":   func() { displays = nil },
	} {
		payments = []payment{{Win{false, cappedTier, 1}, position{1, 7}, 50}, {Win{false, cappedTier, 2}, position{2, 9}, 2}}
		records = []history.Record{
			{Kind: history.KindPlay, Effect: history.Applied, Shard: 1, ShardSeq: 7, CallNS: 10, ReturnNS: 20, PrizeMinor: 50},
			{Kind: history.KindPlay, Effect: history.Applied, Shard: 2, ShardSeq: 9, CallNS: 15, ReturnNS: 25, PrizeMinor: 2},
		}
		displays = []Display{{payments[0].Win, 50}}
		plant()
		tally := count(payments, records, displays)
		if got := fmt.Sprint(tally, tally.Violations, tally.Gaps(false)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
