package jackpot_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

var (
	goldPot    = jackpot.PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "grand"}
	plainTier  = jackpot.Tier{Name: "grand", RatePPM: 3333, SeedMinor: 50, OddsMinor: 6000}
	cappedTier = jackpot.Tier{Name: "grand", RatePPM: 3333, SeedMinor: 50, CapMinor: 150}
)

// shardState is a value, so that a copy is a backup.
type shardState struct {
	seq     uint64
	counter wallet.PotCounter
	claims  []wallet.JackpotClaim
	paid    []jackpot.Award
}

type clusterState struct {
	book   jackpot.Book
	shards [3]shardState
}

// schedule delivers reports late, repeatedly or never, and restores each group to another time.
type schedule struct {
	clusterState

	t       *testing.T
	random  *rand.Rand
	epoch   uint32
	backups []clusterState
	sent    []wallet.JackpotReport
}

func (s *schedule) report(i int) wallet.JackpotReport {
	r := wallet.JackpotReport{Cluster: fmt.Sprint("c", s.epoch), Shard: uint32(i), Claims: s.shards[i].claims}
	if s.shards[i].seq != 0 {
		r.Counters = []wallet.PotCounter{s.shards[i].counter}
	}
	return r
}

func (s *schedule) spin(sh *shardState) {
	sh.seq++
	sh.counter.Pot, sh.counter.Contributed = goldPot, sh.counter.Contributed.Plus(plainTier.Contribution(1+s.random.Int64N(6000)))
	if n := s.random.IntN(7); n < 3 {
		claim := wallet.JackpotClaim{ID: wallet.ClaimID{Epoch: s.epoch, Seq: sh.seq}, Pot: goldPot, Tier: []jackpot.Tier{plainTier, cappedTier}[min(n, 1)], Roll: s.random.Uint64()}
		if n == 2 {
			claim.Capped = wallet.CappedClaim{DropsAtMinor: 50 + s.random.Int64N(50), PotMinor: 100 + s.random.Int64N(50), ContributedMinor: sh.counter.Contributed.Minor}
		}
		sh.claims = append(slices.Clip(sh.claims), claim)
	}
}

func (s *schedule) award(r wallet.JackpotReport, responds bool) {
	sh, before := &s.shards[r.Shard], s.book.Pot(goldPot)
	current := r.Cluster == s.book.Cluster && len(r.Claims) > 0 && len(sh.claims) > 0 && r.Claims[0] == sh.claims[0]
	r.Claims = r.Claims[:min(len(r.Claims), 1+s.random.IntN(4))]
	book, awards, err := s.book.AwardAll(r)
	if current && (err != nil || len(awards) != len(r.Claims)) || errors.Is(err, jackpot.ErrNotOpen) != (r.Cluster != s.book.Cluster) {
		s.t.Fatalf("award %+v: %v", r, err)
	}
	s.book = book
	for _, a := range awards {
		i := slices.IndexFunc(sh.claims, func(c wallet.JackpotClaim) bool { return c.ID == a.Claim })
		if a.Number > before.Wins && i < 0 || a.Number == before.Wins+1 && a.PrizeMinor() < before.AmountMinor(sh.claims[i].Tier) {
			s.t.Fatalf("%+v is awarded again, or is less than %+v", a, before)
		}
		if i == 0 && responds {
			sh.claims, sh.paid, responds = sh.claims[1:], append(slices.Clip(sh.paid), a), s.random.IntN(4) != 0
			c := &sh.counter
			c.PaidMinor, c.PaidToMinor, c.LastNumber = c.PaidMinor+a.ToMinor-a.FromMinor, max(c.PaidToMinor, a.ToMinor), max(c.LastNumber, a.Number)
		}
	}
	if after := book.Pot(goldPot); after.LeadMinor < 0 || after.PaidMinor != before.PaidMinor && !after.Reading(9).Supersedes(before.Reading(9)) {
		s.t.Fatalf("%+v has become %+v", before, after)
	}
}

func (s *schedule) restore() {
	text, err := json.Marshal(s.backups[s.random.IntN(len(s.backups))].book)
	if s.book = (jackpot.Book{}); err != nil || json.Unmarshal(text, &s.book) != nil {
		s.t.Fatalf("the book does not survive as JSON: %v", err)
	}
	for i := range s.shards {
		s.shards[i] = s.backups[s.random.IntN(len(s.backups))].shards[i]
	}
	s.epoch, s.backups = s.epoch+1, []clusterState{s.clusterState}
	before := s.book.Pot(goldPot)
	s.book, err = s.book.Open(s.report(0).Cluster, []wallet.JackpotReport{s.report(0), s.report(1), s.report(2)}, 1)
	if p := s.book.Pot(goldPot); err != nil || p.Total.Less(before.Total) || p.PaidMinor < before.PaidMinor || p.FundMinor() < 0 || p.UnpaidMinor < 0 {
		s.t.Fatalf("%+v is restored as %+v: %v", before, p, err)
	}
}

func (s *schedule) step(restores bool) {
	i := s.random.IntN(len(s.shards))
	s.sent, s.backups = append(s.sent, s.report(i)), append(s.backups, s.clusterState)
	late := s.sent[max(0, len(s.sent)-1-s.random.IntN(20))]
	switch n := s.random.IntN(40); {
	case n == 0 && restores:
		s.restore()
	case n == 1:
		s.book, _ = s.book.Adjust(jackpot.PotID{}, goldPot, 90, 1)
	case n == 2:
		s.book, _ = s.book.Adjust(goldPot, jackpot.PotID{}, 9, 1)
	case n < 8:
		s.book, _, _ = s.book.Read(late)
	case n < 26:
		s.award(late, n%2 == 0)
	default:
		s.spin(&s.shards[i])
	}
}

// drain pays every claim, and returns the wins and the sums of all shards.
func (s *schedule) drain() (wins []jackpot.Award, total wallet.PotAmount, paidMinor int64) {
	for i := range s.shards {
		sh := &s.shards[i]
		for len(sh.claims) > 0 {
			s.award(s.report(i), true)
		}
		s.book, _, _ = s.book.Read(s.report(i))
		wins, total, paidMinor = append(wins, sh.paid...), total.Plus(sh.counter.Contributed), paidMinor+sh.counter.PaidMinor
	}
	slices.SortFunc(wins, func(a, b jackpot.Award) int { return int(a.Number) - int(b.Number) })
	return slices.DeleteFunc(wins, func(a jackpot.Award) bool { return a.Number == 0 }), total, paidMinor
}

func TestBook_KeepsItsInvariantsInRandomSchedules(t *testing.T) {
	for seed := range uint64(500) {
		s, restores := &schedule{t: t, random: rand.New(rand.NewPCG(seed, 71)), backups: []clusterState{{}}}, seed%4 != 0
		s.restore()
		for range 200 {
			s.step(restores)
		}
		wins, total, paidMinor := s.drain()
		for i := 1; i < len(wins); i++ {
			if wins[i].FromMinor < wins[i-1].ToMinor || wins[i].Number == wins[i-1].Number {
				t.Fatalf("seed %d: %+v overlaps %+v", seed, wins[i], wins[i-1])
			}
		}
		p := s.book.Pot(goldPot)
		for _, c := range p.Changes {
			if restores || c.Kind == jackpot.KindAdjust {
				total, paidMinor = total.Plus(c.Total), paidMinor+c.PaidMinor
			}
		}
		if p.Total != total || p.PaidMinor != paidMinor || len(s.book.Owed) != 0 {
			t.Fatalf("seed %d: the shards and changes explain a total of %+v and %d paid, but the pot is %+v", seed, total, paidMinor, p)
		}
		for _, a := range s.book.Recent {
			if paid := slices.ContainsFunc(wins, func(w jackpot.Award) bool { return w.Number == a.Number }); paid == a.Undone {
				t.Fatalf("seed %d: %+v is in a wallet: %t", seed, a, paid)
			}
		}
	}
}

func TestBook_AFullPotDropsAndKeepsItsExcess(t *testing.T) {
	for fundMinor, wantMinor := range map[int64]int64{98: 0, 100: 150, 130: 150} {
		book, a, err := jackpot.Book{Cluster: "c"}.Award(wallet.JackpotReport{
			Cluster: "c", Counters: []wallet.PotCounter{{Pot: goldPot, Contributed: wallet.PotAmount{Minor: fundMinor}}},
			Claims: []wallet.JackpotClaim{{ID: wallet.ClaimID{Epoch: 1, Seq: 1}, Pot: goldPot, Tier: cappedTier, Roll: math.MaxUint64}},
		})
		if err != nil || a.PrizeMinor() != wantMinor || book.Pot(goldPot).FundMinor() != fundMinor%100 {
			t.Errorf("the worst roll at %d gets %+v and leaves %+v: %v", fundMinor, a, book.Pots, err)
		}
	}
}

func TestBook_AdjustMovesOnlyWhatAPotHolds(t *testing.T) {
	successor, foreign, dollars := goldPot, goldPot, goldPot
	successor.Pool, foreign.Operator, dollars.Currency = "silver", "nova", "USD"
	book, _ := jackpot.Book{}.Adjust(jackpot.PotID{}, goldPot, 100, 1)
	for to, amountMinor := range map[jackpot.PotID]int64{successor: 101, foreign: 1, dollars: 1, goldPot: 1, {}: -1} {
		if _, err := book.Adjust(goldPot, to, amountMinor, 1); err == nil {
			t.Errorf("%d can be moved to %s", amountMinor, to)
		}
	}
	next, err := book.Adjust(goldPot, successor, 100, 1)
	if err != nil || next.Pot(goldPot).FundMinor() != 0 || next.Pot(successor).FundMinor() != 100 || book.Pot(goldPot).FundMinor() != 100 {
		t.Errorf("%+v becomes %+v: %v", book, next, err)
	}
}
