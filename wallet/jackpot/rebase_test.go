package jackpot

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// areaShard is a shard with one pot, whose claims are paid late.
type areaShard struct {
	wallet.JackpotReport

	seq uint64
	// idle is true once it takes no more rounds.
	idle bool
}

var areaPot = PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "mini"}

func (s areaShard) copy() areaShard {
	s.Counters, s.Claims = slices.Clone(s.Counters), slices.Clone(s.Claims)
	return s
}

// step contributes, hits, asks for awards or pays one.
func (s *areaShard) step(b Book, rng *rand.Rand) Book {
	c := &s.Counters[0]
	s.seq++
	switch draw := rng.IntN(4); {
	case draw == 0:
		c.Contributed.Minor += 1 + rng.Int64N(50)
	case draw == 1 && !s.idle:
		s.Claims = append(s.Claims, wallet.JackpotClaim{ID: wallet.ClaimID{Epoch: 1 + s.Epoch, Seq: s.seq}, Pot: areaPot})
	default:
		next, awards, err := b.AwardAll(s.JackpotReport)
		if err == nil && rng.IntN(2) == 0 {
			a := awards[0]
			c.PaidMinor, c.PaidToMinor, c.LastNumber, s.Claims = c.PaidMinor+a.ToMinor-a.FromMinor, a.ToMinor, a.Number, s.Claims[1:]
		}
		return next
	}
	return b
}

func TestBook_RebaseAccountsForEveryRange(t *testing.T) {
	var unpaidMinor int64
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 1))
		b, shards := Book{Cluster: "c"}, make([]areaShard, 2)
		for i := range shards {
			shards[i].JackpotReport = wallet.JackpotReport{Cluster: "c", Shard: uint32(i + 1), Counters: []wallet.PotCounter{{Pot: areaPot}}}
		}
		run := func(among []areaShard, steps int) {
			for range steps {
				b = among[rng.IntN(len(among))].step(b, rng)
			}
		}
		for epoch := uint32(2); epoch < 4; epoch++ {
			run(shards, 30)
			backup := shards[1].copy()
			run(shards, 30)
			old := shards[1]
			shards[1], shards[1].Epoch = backup, epoch
			if _, _, err := b.AwardAll(shards[1].JackpotReport); !errors.Is(err, ErrNotOpen) {
				t.Fatalf("seed %d: a claim before the rebase: %v", seed, err)
			}
			reports := []wallet.JackpotReport{shards[0].copy().JackpotReport, shards[1].JackpotReport}
			run(shards[:1], 10) // the healthy shard's report gets old
			paidMinor := b.Pot(areaPot).PaidMinor
			next, err := b.Rebase(reports, 0)
			if b = next; err != nil || b.NeedsRebase(reports) || b.Pot(areaPot).PaidMinor != paidMinor {
				t.Fatalf("seed %d: the rebase gave %+v, %v", seed, b, err)
			}
			if _, changed, _ := b.Read(old.JackpotReport); changed {
				t.Fatalf("seed %d: an old host's report counts", seed)
			}
		}
		shards[0].idle, shards[1].idle = true, true
		for len(shards[0].Claims)+len(shards[1].Claims) > 0 {
			run(shards, 1)
		}
		b, _, _ = b.Read(shards[0].JackpotReport, shards[1].JackpotReport)
		p, first, second := b.Pot(areaPot), shards[0].Counters[0], shards[1].Counters[0]
		if p.PaidMinor != first.PaidMinor+second.PaidMinor+p.UnpaidMinor || p.Total != first.Contributed.Plus(second.Contributed).Plus(p.Restored) || p.UnpaidMinor < 0 {
			t.Fatalf("seed %d: the pot is %+v, and the counters are %+v and %+v", seed, p, first, second)
		}
		unpaidMinor += p.UnpaidMinor
	}
	if unpaidMinor == 0 {
		t.Error("no restore lost a prize")
	}
}
