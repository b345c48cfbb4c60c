package restore

import (
	"math"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// The player has a wallet in a healthy area, and two in the restored one. The first of those has a
// weekly limit of 900 in the backup, or none.
func TestShareLimits_ALostLossLimitStaysInForce(t *testing.T) {
	healthy, limited, other := wallet.ID{1}, wallet.ID{2}, wallet.ID{2, 1}
	open := func(id wallet.ID, currency string) wallet.Op {
		return &wallet.OpenWallet{Operator: "acme", Currency: currency, Wallet: id}
	}
	for name, c := range map[string]struct {
		backedUp, want int64
		changedSeq     uint64
	}{
		"the first limit is lost": {backedUp: 0, changedSeq: 100, want: 1},
		"a change is lost":        {backedUp: 900, changedSeq: 100, want: 1},
		"nothing is lost":         {backedUp: 900, changedSeq: 6, want: 900},
	} {
		t.Run(name, func(t *testing.T) {
			abroad := shardWith(t, wallet.Version, open(healthy, "EUR"), &wallet.SyncLimits{Wallet: healthy, Siblings: []wallet.SharedLimits{
				{Sibling: wallet.Sibling{Wallet: limited, Currency: "USD", Number: wallet.OrderNumber(1, c.changedSeq), LimitedUntilMS: math.MaxInt64, Period: wallet.WeeklyLoss}},
				{Sibling: wallet.Sibling{Wallet: other, Currency: "GBP"}},
			}})
			s := shardWith(t, wallet.Version, open(limited, "USD"), open(other, "GBP"),
				&wallet.SetLimits{Wallet: limited, Key: "l", Currency: "USD", Changes: []wallet.LimitChange{{Kind: wallet.WeeklyLoss, Value: c.backedUp}}})
			abroad.newest, s.newest = abroad.state.Shard, s.state.Shard
			s.endedEpoch, s.ShardSeq = 1, s.newest.Head().Seq
			r := testRun()
			if err := r.shareLimits(abroad, healthy, []*shard{1: abroad, 2: s}); err != nil {
				t.Fatal(err)
			}
			if v, _ := s.newest.View(limited); len(v.Limits) != 1 || v.Limits[0].Kind != wallet.WeeklyLoss || v.Limits[0].Value != c.want {
				t.Errorf("the limits are %+v, want a weekly one of %d", v.Limits, c.want)
			}
			if v, _ := s.newest.View(other); len(v.Limits) != 1 || v.Limits[0].LimitedIn != "USD" {
				t.Errorf("the wallet without a limit is open for play: %+v", v.Limits)
			}
			if slices.Contains(r.result.LostLimits, limited.String()) != (c.want == 1) {
				t.Errorf("the listed wallets are %v", r.result.LostLimits)
			}
		})
	}
}

// A whole restore keeps a brand's directory shards, but can put them into an area of another name.
func TestForeignOperators_GoByTheirDirectoryShards(t *testing.T) {
	brand := func(name, area string, shards ...uint32) wallet.Op {
		return &wallet.Operator{Operator: name, Settings: &wallet.OperatorSettings{Revision: 1, Area: &wallet.OperatorArea{Name: area, Shards: shards}}}
	}
	s := shardWith(t, wallet.Version, brand("moved", "us", 4, 5), brand("healthy", "eu", 1, 2))
	s.newest = s.state.Shard
	r := testRun()
	r.cfg.Area, r.area = "americas", &AreaJob{areaPlan: areaPlan{shardVoters: map[uint32][]string{4: {"a"}, 5: {"a"}}}}
	if foreign := r.foreignOperators(s); foreign["moved"] || foreign["acme"] || !foreign["healthy"] {
		t.Errorf("got %v", foreign)
	}
}
