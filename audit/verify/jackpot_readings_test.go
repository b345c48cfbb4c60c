package verify

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// newCappedPots has cap rule 2, and a pot that drops in one of eight rounds. The shards learn of
// each other only between sessions, so some of their claims are declined.
func newCappedPots(t *testing.T) *pots {
	p := newPotsOf(t, sample{game: "harbor-lines", mode: "base", stakeMinor: 500, tiers: miniAndGrand[1:], capRule: wallet.CapRuleShard})
	p.playBoth(40)
	return p
}

func TestCapRule2_HonestLedgersPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, path := newCappedPots(t), filepath.Join(t.TempDir(), "checkpoint")
		if j := p.passes(Config{Checkpoint: path}, "how soon").Jackpots; j.Wins < 8 || j.Declined == 0 || len(j.Notes) != 1 {
			t.Errorf("the whole ledger: %+v", j)
		}
		var err error
		for _, ends := range [][2]wallet.PotID{{{}, p.book.Pots[0].ID}, {p.book.Pots[0].ID, {}}} {
			p.playBoth(12)
			*p.book, err = p.book.Adjust(wallet.PotID{}, p.book.Pots[0].ID, 900, 1)
			succeed(t, err)
			*p.book, err = p.book.Adjust(ends[0], ends[1], 800, 1)
			succeed(t, err)
			p.read()
			p.passes(Config{Checkpoint: path}, "")
		}
		p.playBoth(12)
		p.passes(Config{}, "")
		p.prune(p.head() - 9)
		p.playBoth(12)
		p.passes(Config{}, "the capped pots by which")

		p.second = newCappedPots(t).second // it lacks the last sessions
		p.restore()
		p.second.restore()
		*p.book, err = p.book.Open("d", []wallet.JackpotReport{p.report(), p.second.report()}, 1)
		succeed(t, err)
		p.isUnverified("knows of contributions of 0")
		p.read()
		p.passes(Config{}, "before a restore")
	})
}

func TestCapRule3_HonestLedgersPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPotsOf(t, sample{game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: threeTiers, capRule: wallet.CapRuleEqualShares})
		p.playBoth(4)
		for _, pot := range p.book.Pots {
			var err error
			*p.book, err = p.book.Adjust(wallet.PotID{}, pot.ID, 400, 1)
			succeed(t, err)
		}
		p.read()
		p.playBoth(24)
		if j := p.passes(Config{}, "how soon").Jackpots; j.Wins < 2 {
			t.Errorf("the full pots have not dropped: %+v", j)
		}
	})
}

func TestCapRule2_PlantedLies(t *testing.T) {
	tier.CI(t)
	// The registry lies in a way that the shards' ledgers accept, and then tells the truth again.
	registry := func(leadMinor int64, rounds int) func(*pots) {
		return func(p *pots) {
			p.book.Pots[0].LeadMinor += leadMinor
			p.playBoth(rounds)
			p.book.Pots[0].LeadMinor -= leadMinor
			p.read()
		}
	}
	invented := func(rounds int) func(*pots) {
		return func(p *pots) {
			known := p.report().Capped
			known[0].Reading.OthersMinor += 1e9
			p.apply(&wallet.ReadPots{Pots: known})
			p.playBoth(rounds)
		}
	}
	anyDraw := func(o *wallet.Play) bool { return o.Jackpot.Capped.Tier != 0 && o.Jackpot.Capped.DropsAtMinor > 450 }
	for name, tc := range map[string]struct {
		lie  func(*pots)
		says string
	}{
		"withheld for a while":   {registry(-200, 40), "the pot was withheld"},
		"withheld since the win": {registry(-200, 0), "the pot is withheld"},
		"hastened":               {registry(200, 12), "spent up to"},
		"hidden contributions": {func(p *pots) {
			rewrite(p.house, func(*wallet.ReadPots) bool { return true }, func(o *wallet.ReadPots) { o.Pots[0].Reading.OthersMinor /= 2 })
		}, "after other shards had reported"},
		"ignored reading": {func(p *pots) {
			earlier := func(o *wallet.ReadPots) bool { return o.Pots[0].Reading.Wins < p.book.Pots[0].Wins }
			rewrite(p.house, earlier, func(o *wallet.ReadPots) { o.Pots[0].Reading.OthersMinor += 50 })
		}, "the shard's records make it"},
		"invented contributions":         {invented(0), "elsewhere, but the registry has"},
		"earlier invented contributions": {invented(40), "but the total at win"},
		"decided by an outdated reading": {func(p *pots) {
			p.book.Pots[0].Total.Minor--
			p.playBoth(20)
		}, "although the shard already had"},
		"chosen amount": {func(p *pots) {
			rewrite(p.house, anyDraw, func(o *wallet.Play) { o.Jackpot.Capped.DropsAtMinor-- })
		}, "the seeds yield tier 1 and a pot of"},
		"winner without a claim": {func(p *pots) {
			rewrite(p.house, anyDraw, func(o *wallet.Play) { o.Jackpot.Capped.DropsAtMinor = 100 })
		}, "disagree on whether it hit"},
		"declined winner": {func(p *pots) {
			rewrite(p.house, func(o *wallet.PayJackpot) bool { return o.Number != 0 }, func(o *wallet.PayJackpot) { o.SeedMinor, o.FromMinor, o.ToMinor, o.Number = 0, 0, 0, 0 })
		}, "had to win"},
		"decline without a cause": {func(p *pots) {
			for _, h := range []*house{p.house, p.second} {
				rewrite(h, func(o *wallet.PayJackpot) bool { return o.Number == 0 }, func(o *wallet.PayJackpot) { o.Reading.OthersMinor += 400 })
			}
		}, "its reading makes it"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newCappedPots(t)
				tc.lie(p)
				if r := p.run(Config{}); r.OK || !strings.Contains(fmt.Sprint(r.Found), tc.says) {
					t.Errorf("found %v, want %q", r.Found, tc.says)
				}
			})
		})
	}
}
