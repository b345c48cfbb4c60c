package verify

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

var miniPot = wallet.PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: "mini"}

// pots is a cluster of two shards that share a book. Both have played one closed session.
type pots struct {
	*house

	second *house
}

func newPots(t *testing.T) *pots {
	return newPotsOf(t, sample{game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: miniAndGrand})
}

func newPotsOf(t *testing.T, s sample) *pots {
	p := &pots{house: newHouse(t, s)}
	s.shard = 2
	p.second = newHouse(t, s)
	p.second.book, p.games.loaded = p.book, modules{p.module.Digest(): p.module}
	p.extend = func(service *audit.Service) {
		c := p.second.copies[service.Node]
		local, _ := service.Shards()
		local = append(local, audit.Replica{Shard: 2, State: c, Journal: c})
		service.Shards = func() ([]audit.Replica, []uint32) { return local, nil }
		service.Jackpots = func() ([]*edgereelv1.JackpotAccount, bool) {
			return accountsOf(*p.book), p.book.Cluster != p.report().Cluster
		}
	}
	p.playBoth(24)
	return p
}

// accountsOf lists the pots of a brand whose pools are held, as they are after a restore.
func accountsOf(book jackpot.Book) []*edgereelv1.JackpotAccount {
	held := &wallet.Operator{Settings: &wallet.OperatorSettings{JackpotCluster: "before the restore"}}
	return book.Accounts("", func(string) *wallet.Operator { return held })
}

func (p *pots) playBoth(rounds int) {
	p.begin()
	p.second.begin()
	for range rounds {
		p.playStep()
		p.second.playStep()
	}
	p.end()
	p.second.end()
	p.read()
}

func (p *pots) read() {
	var err error
	*p.book, _, err = p.book.Read(p.report(), p.second.report())
	succeed(p.t, err)
	for _, h := range []*house{p.house, p.second} {
		for _, known := range h.report().Capped {
			known.Reading = p.book.Pot(known.Pot).Reading(h.report().Shard)
			h.apply(&wallet.ReadPots{Pots: []wallet.KnownPot{known}})
		}
	}
}

func (p *pots) mini() *jackpot.Pot {
	return &p.book.Pots[slices.IndexFunc(p.book.Pots, func(pot jackpot.Pot) bool { return pot.ID == miniPot })]
}

// passes requires a run without findings whose notes have the given text.
func (p *pots) passes(cfg Config, note string) *Report {
	p.t.Helper()
	r := p.run(cfg)
	if !r.OK || !strings.Contains(fmt.Sprint(r.Jackpots.Notes), note) {
		p.t.Fatalf("found %v and %+v, want only the note %q", r.Found, r.Jackpots, note)
	}
	return r
}

// rewrite edits the newest operation that matches at every replica, and repairs the chain.
func rewrite[T wallet.Op](h *house, matches func(T) bool, edit func(T)) {
	for _, c := range h.copies {
		for i, r := range slices.Backward(c.records) {
			op, err := wallet.DecodeOp(r.Input)
			succeed(h.t, err)
			if o, ok := op.(T); ok && matches(o) {
				edit(o)
				c.records[i].Input = wallet.EncodeOp(o)
				break
			}
		}
		c.forged = true
		for i := 1; i < len(c.records); i++ {
			r, before := &c.records[i], c.records[i-1]
			r.Prev, r.Leaf = wallet.ChainHash(before.Prev, before.Leaf), wallet.Leaf(1, r.Epoch, r.Seq, wallet.Commitment(r.Salt, r.Input, r.Result))
		}
	}
}

func paysMini(o *wallet.PayJackpot) bool { return o.SeedMinor == miniAndGrand[0].SeedMinor }

func TestJackpots_PlantedLies(t *testing.T) {
	payment := func(edit func(*wallet.PayJackpot)) func(*pots) {
		return func(p *pots) { rewrite(p.second, paysMini, edit) }
	}
	draw := func(tier uint8, edit func(*wallet.JackpotDraw)) func(*pots) {
		return func(p *pots) {
			rewrite(p.house, func(o *wallet.Play) bool { return o.Jackpot.Tier == tier }, func(o *wallet.Play) { edit(&o.Jackpot) })
		}
	}
	// The leader draws for another cost, and the ledger and the book go along with it.
	drawnFor := func(costMinor int64, revealed bool) func(*pots) {
		return func(p *pots) {
			p.cheat = func(ev *wallet.Evaluation) { ev.CostMinor = costMinor }
			p.begin()
			for range 12 {
				p.playStep()
			}
			if p.read(); revealed {
				p.end()
			}
		}
	}
	worse := wallet.JackpotPool{ID: "gold", Tiers: slices.Clone(miniAndGrand)}
	worse.Tiers[0].OddsMinor *= 2
	one := wallet.PotAmount{Minor: 1}
	for name, tc := range map[string]struct {
		lie  func(*pots)
		says string
	}{
		"overlapping ranges": {payment(func(o *wallet.PayJackpot) { o.FromMinor--; o.ToMinor-- }), "overlaps"},
		"pot paid twice":     {func(p *pots) { p.second.book = new(*p.book); p.playBoth(12) }, "overlaps"},
		"claim paid twice": {func(p *pots) {
			var last wallet.ClaimID
			rewrite(p.house, paysMini, func(o *wallet.PayJackpot) { last = o.Claim })
			p.playBoth(12)
			rewrite(p.house, paysMini, func(o *wallet.PayJackpot) { o.Claim = last })
		}, "no waiting claim"},
		"short prize":     {payment(func(o *wallet.PayJackpot) { o.ToMinor -= 2 }), "less than the pot"},
		"long prize":      {payment(func(o *wallet.PayJackpot) { o.ToMinor++ }), "but its journal has"},
		"wrong seed":      {payment(func(o *wallet.PayJackpot) { o.SeedMinor++ }), "has a seed of"},
		"declined winner": {payment(func(o *wallet.PayJackpot) { *o = wallet.PayJackpot{Wallet: o.Wallet, Claim: o.Claim} }), "had to win"},
		"forced drop": {func(p *pots) {
			rewrite(p.house, func(o *wallet.PayJackpot) bool { return o.Number == 0 }, func(o *wallet.PayJackpot) { o.Number, o.SeedMinor = 1, miniAndGrand[1].SeedMinor })
		}, "does not drop"},
		"suppressed hit":          {drawnFor(0, true), "evaluated here: the jackpot draw has tier 0"},
		"invented hit":            {drawnFor(1000, true), "the seeds yield tier 0"},
		"suppressed under a seal": {drawnFor(0, false), "the jackpot draw differs"},
		"chosen roll":             {draw(2, func(d *wallet.JackpotDraw) { d.Roll++ }), "the seeds yield tier 2"},
		"altered odds":            {draw(0, func(d *wallet.JackpotDraw) { d.Terms = worse.Terms() }), "other terms"},
		"no draw":                 {draw(0, func(d *wallet.JackpotDraw) { d.Terms = "" }), "draw is missing"},
		"unreadable terms":        {draw(0, func(d *wallet.JackpotDraw) { d.Terms = "x" }), "invalid terms"},
		"contribution lost by a shard": {func(p *pots) {
			richer := wallet.JackpotPool{ID: "gold", Tiers: slices.Clone(miniAndGrand)}
			richer.Tiers[0].RatePPM++
			draw(0, func(d *wallet.JackpotDraw) { d.Terms = richer.Terms() })(p)
		}, "but its journal has"},
		"contribution lost by the registry": {func(p *pots) { p.mini().Total = p.mini().Total.Minus(wallet.PotAmount{Micros: 1}) }, "add up to"},
		"invented contribution":             {func(p *pots) { p.mini().Total.Minor++; p.mini().Readings[9] = one }, "shard 9 has only"},
		"award in no wallet":                {func(p *pots) { p.mini().PaidMinor++ }, "has awarded"},
		"forgotten pots":                    {func(p *pots) { p.book.Pots = nil }, "has awarded 0"},
		"unlisted removal":                  {func(p *pots) { p.mini().PaidMinor++; p.mini().RemovedMinor++ }, "list of adjustments"},
		"invented restore": {func(p *pots) {
			pot := p.mini()
			pot.Total, pot.Restored, pot.Changes = pot.Total.Plus(one), one, []jackpot.Change{{Total: one}}
		}, "no restore explains"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPots(t)
				tc.lie(p)
				found := p.run(Config{}).Found
				if !slices.ContainsFunc(found, func(f check.Problem) bool { return f.Check != check.Untold && strings.Contains(f.Detail, tc.says) }) {
					t.Errorf("found %v, want %q", found, tc.says)
				}
			})
		})
	}
}

func TestJackpots_PartsOfTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, path := newPots(t), filepath.Join(t.TempDir(), "checkpoint")
		var err error
		*p.book, err = p.book.Adjust(p.book.Pots[0].ID, miniPot, 3, 1)
		succeed(t, err)
		r := p.passes(Config{}, "capped pots declined")
		if j := r.Jackpots; j.Pots != 2 || j.Draws != 48 || j.Redrawn != 48 || j.Wins == 0 || len(j.Notes) != 1 {
			t.Errorf("the whole ledger: %+v", j)
		}
		if x := r.Totals[0]; x.Rounds != 48 || x.PaymentsMinor.Int64()+x.WinsMinor.Int64()-x.StakesMinor.Int64() != x.ChangeMinor.Int64() {
			t.Errorf("the totals are %+v", x)
		}
		if r, err := p.copyOut(); err != nil || !r.OK || r.Jackpots.Redrawn != 48 || r.Jackpots.Pots != 2 {
			t.Errorf("offline copies: %+v, %v", r, err)
		}
		p.passes(Config{Ranges: part(0, 0)}, "the counters of shards [2]")

		// Both the checkpoint and the pruned history end between a hit and its payment.
		hit := p.book.Recent[0].Claim.Seq
		if j := p.passes(Config{Checkpoint: path, Ranges: part(0, hit)}, "shards [1 2]").Jackpots; j.Waiting != 1 {
			t.Errorf("up to a hit: %+v", j)
		}
		if j := p.passes(Config{Checkpoint: path}, "").Jackpots; j.Redrawn != 48 || len(j.Notes) != 1 {
			t.Errorf("from the checkpoint: %+v", j)
		}
		p.prune(hit)
		p.passes(Config{}, "the claims of 1 payments")
		p.passes(Config{}, "drew under their brand's terms")
		p.deposit("acme", p.id) // it names the wallet's brand
		p.playBoth(12)
		p.passes(Config{}, "the counters of shards [1]")
		rewrite(p.house, paysMini, func(o *wallet.PayJackpot) { o.FromMinor--; o.ToMinor-- })
		for _, cfg := range []Config{{}, {Checkpoint: path}} {
			if r := p.run(cfg); !strings.Contains(fmt.Sprint(r.Found), "overlaps") {
				t.Errorf("an overlap after pruning: %v", r.Found)
			}
		}
	})
}

func (p *pots) isUnverified(says string) {
	p.t.Helper()
	if found := p.run(Config{}).Found; check.Count(found, check.Untold) != len(found) || !strings.Contains(fmt.Sprint(found), says) {
		p.t.Errorf("found %v, want it to be incomplete because of %q", found, says)
	}
}

func TestJackpots_WaitsForTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPots(t)
		old := *p.book
		p.playBoth(12)
		var lagging atomic.Int32
		extend := p.extend
		p.extend = func(service *audit.Service) {
			extend(service)
			present := service.Jackpots
			service.Jackpots = func() ([]*edgereelv1.JackpotAccount, bool) {
				if lagging.Add(-1) >= 0 {
					return accountsOf(old), false
				}
				return present()
			}
		}
		lagging.Store(20)
		if r, err := Ledger(t.Context(), p.cfg); err != nil || !r.OK {
			t.Errorf("a registry that catches up: %+v, %v", r, err)
		}
		lagging.Store(20)
		p.down["ap"] = true
		p.isUnverified("has read only")
	})
}

// winningNode lets the players play before each response, and reports older counters than accounts.
type winningNode struct {
	Node

	pots *pots
}

func (n winningNode) GetShards(ctx context.Context) (*edgereelv1.GetShardsResponse, error) {
	res, err := n.Node.GetShards(ctx)
	if err != nil {
		return nil, err
	}
	for paidMinor := n.pots.mini().PaidMinor; n.pots.mini().PaidMinor < paidMinor+2; {
		n.pots.playBoth(2)
	}
	res.Jackpots = accountsOf(*n.pots.book)
	return res, nil
}

func TestJackpots_APrizeIsAlwaysOnItsWay(t *testing.T) {
	for _, stolenMinor := range []int64{0, 1, -1} {
		synctest.Test(t, func(t *testing.T) {
			p := newPots(t)
			p.mini().PaidMinor += stolenMinor
			c := p.reach()
			defer c.Close()
			r, err := meet(t.Context(), winningNode{liveNode{c, "eu", "t"}, p})
			succeed(t, err)
			var a potAudit
			succeed(t, a.compareRegistry(t.Context(), &Config{CatchUp: 2 * potPause}, []*replica{r}, true))
			if want := int(stolenMinor * stolenMinor); len(a.problems) != want || check.Count(a.problems, check.Untold) != want || len(a.Notes) != 0 {
				t.Errorf("with %d stolen, found %v and the notes %q", stolenMinor, a.problems, a.Notes)
			}
		})
	}
}

// Two brands have busy pots of the same name, whose ranges overlap. If the run has not read the
// wallets' openings, one brand's prize must not cover an award that the other has lost.
func TestJackpots_BusyPotsOfTwoBrands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPots(t)
		var settings *wallet.Operator
		rewrite(p.second, func(o *wallet.Operator) bool { return o.Operator == "acme" }, func(o *wallet.Operator) { settings = o })
		settings.Operator = "rival"
		p.second.apply(settings)
		acme, rival := p.second.id, p.second.open("rival", 3)
		sessions := map[wallet.ID]uint64{acme: p.second.session}
		play := func(id wallet.ID, rounds int) {
			p.second.id, p.second.session = id, sessions[id]
			sessions[id]++
			p.second.begin()
			for range rounds {
				p.second.playStep()
			}
			p.second.end()
			p.read()
		}
		play(rival, 48)
		c := p.reach()
		defer c.Close()
		view := func() *potView {
			play(acme, 24)
			play(rival, 24)
			r, err := meet(t.Context(), liveNode{c, "eu", "t"})
			succeed(t, err)
			return viewPots([]*replica{r})
		}
		older, before, now := view(), view(), view()
		account := before.accounts[miniPot]
		for _, owners := range []map[wallet.ID]string{{acme: "acme", rival: "rival"}, {acme: "acme"}, {rival: "rival"}, nil} {
			recent := now.prizesSince(t.Context(), older, map[uint32]map[wallet.ID]string{2: owners})
			for stolenMinor := int64(-200); stolenMinor <= 200; stolenMinor++ {
				account.RemovedMinor = -stolenMinor
				if agrees := before.awardsWerePaid(miniPot, older, recent); agrees != (stolenMinor == 0 && owners[rival] != "") {
					t.Errorf("with %d stolen and the owners %v, the sums agree: %t", stolenMinor, owners, agrees)
				}
			}
		}
	})
}

// The registry decides claims as if the capped pot were empty, and all its sums stay right.
func TestJackpots_ACappedPotIsHeldBack(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		p, path := newPots(t), filepath.Join(t.TempDir(), "checkpoint")
		grand := func() *jackpot.Pot { return &p.book.Pots[0] }
		playUntilWon := func() {
			for wins := grand().Wins; grand().Wins == wins; {
				p.playStep()
			}
			p.read()
		}
		p.playBoth(200)
		p.begin()
		playUntilWon()
		p.passes(Config{Checkpoint: path}, "lower bound")
		for range 250 {
			hiddenMinor := grand().FundMinor()
			grand().Total.Minor -= hiddenMinor
			p.playStep()
			grand().Total.Minor += hiddenMinor
		}
		for _, next := range []func(){p.read, playUntilWon} {
			next()
			for _, cfg := range []Config{{}, {Checkpoint: path}} {
				if found := p.run(cfg).Found; !strings.Contains(fmt.Sprint(found), "held enough") || check.Count(found, check.Untold) != 0 {
					t.Errorf("found %v", found)
				}
			}
		}
	})
}

func TestJackpots_PruningExcusesNoLaterLie(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPots(t)
		var settings *wallet.Operator
		rewrite(p.house, func(o *wallet.Operator) bool { return o.Operator == "acme" }, func(o *wallet.Operator) { settings = o })
		p.prune(p.head() - 1)
		settings.Settings.Revision++
		p.apply(settings)
		p.deposit("acme", p.id)
		p.playBoth(24)
		p.passes(Config{}, "taken as given")
		rewrite(p.house, paysMini, func(o *wallet.PayJackpot) { o.Claim.Seq = 1 })
		rewrite(p.house, func(o *wallet.Play) bool { return o.Jackpot.Tier == 0 }, func(o *wallet.Play) { o.Jackpot.Terms = "" })
		found := fmt.Sprint(p.run(Config{}).Found)
		for _, want := range []string{"no waiting claim", "draw is missing"} {
			if !strings.Contains(found, want) {
				t.Errorf("found %s, want %q", found, want)
			}
		}
	})
}

func TestJackpots_AfterAnUnevenRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPots(t)
		p.playBoth(12)
		p.second = newPots(t).second // it lacks the last session
		p.restore()
		p.second.restore()
		p.isUnverified("since the restore")
		var err error
		*p.book, err = p.book.Open("d", []wallet.JackpotReport{p.report(), p.second.report()}, 1)
		succeed(t, err)
		p.passes(Config{}, "are in no wallet")
		*p.book = p.book.Reconciled(func(string) *wallet.Operator { return &wallet.Operator{} })
		if notes := fmt.Sprint(p.passes(Config{}, "past restores undid").Jackpots.Notes); strings.Contains(notes, "are in no wallet") {
			t.Errorf("after staff have dealt with the amount, the notes are %s", notes)
		}
	})
}

func TestJackpots_ABrandsAuditorSeesNoPots(t *testing.T) {
	p := newPots(t)
	p.operator = "rival"
	res, err := p.service("eu").GetShards(t.Context(), nil)
	if err != nil || strings.Contains(res.String(), "gold") {
		t.Errorf("got %v, %v", res, err)
	}
}
