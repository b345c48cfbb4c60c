package wallet_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func someOf[T any](r *rand.Rand, all ...T) []T {
	return slices.DeleteFunc(all, func(T) bool { return r.IntN(3) == 0 })
}

func randomSettings(r *rand.Rand) *wallet.OperatorSettings {
	bets := func() (list []wallet.Bets) {
		for _, currency := range someOf(r, "EUR", "JPY") {
			b := wallet.Bets{Currency: currency, LevelsMinor: someOf[int64](r, 4, 20, 60, 100), MaxRoundCostMinor: 25 * r.Int64N(6)}
			if len(b.LevelsMinor) > 0 {
				b.DefaultMinor = b.LevelsMinor[r.IntN(len(b.LevelsMinor))]
			}
			list = append(list, b)
		}
		return list
	}
	set := &wallet.OperatorSettings{Rules: wallet.JurisdictionRules{NoFeatureBuy: r.IntN(4) == 0}}
	if r.IntN(2) == 0 {
		set.Rules.CostLimits = someOf(r, wallet.CostLimit{Currency: "EUR", MaxRoundCostMinor: 60}, wallet.CostLimit{Currency: "JPY", MaxRoundCostMinor: 20})
	}
	if r.IntN(5) > 0 {
		set.Catalogue = &wallet.OperatorCatalogue{Bets: bets()}
		for _, game := range someOf(r, "lines", "spins") {
			set.Catalogue.Games = append(set.Catalogue.Games, wallet.OfferedGame{
				Game: game, Modes: someOf(r, "base", "ante"), Bets: bets(), Paused: r.IntN(6) == 0,
			})
		}
	}
	return set
}

// naiveOffer returns the code for a new round of "lines" in EUR.
func naiveOffer(set *wallet.OperatorSettings, mode string, stake, cost int64) wallet.Code {
	bets, caps, offered := map[string]wallet.Bets{}, map[string]int64{}, set.Catalogue == nil
	if !offered {
		for _, g := range set.Catalogue.Games {
			if g.Game == "lines" && !g.Paused {
				offered = len(g.Modes) == 0 || slices.Contains(g.Modes, mode)
				for _, b := range slices.Concat(set.Catalogue.Bets, g.Bets) {
					bets[b.Currency] = b
				}
			}
		}
	}
	for _, l := range set.Rules.CostLimits {
		caps[l.Currency] = l.MaxRoundCostMinor
	}
	switch own, listed := bets["EUR"]; {
	case stake < 10:
		return wallet.CodeStakeLimit
	case !offered, len(bets) > 0 && !listed, len(caps) > 0 && caps["EUR"] == 0, set.Rules.NoFeatureBuy && cost > stake:
		return wallet.CodeNotOffered
	case len(caps) > 0 && cost > caps["EUR"], own.MaxRoundCostMinor > 0 && cost > own.MaxRoundCostMinor,
		len(own.LevelsMinor) > 0 && !slices.Contains(own.LevelsMinor, stake):
		return wallet.CodeStakeLimit
	}
	return wallet.CodeOK
}

// The settings change between the evaluation of each step and its commit.
func TestShard_NaiveOffers(t *testing.T) {
	r, w, met := rand.New(rand.NewPCG(3, 4)), newWorld(t), map[wallet.Code]int{}
	w.must(&wallet.Activate{Version: wallet.Version})
	id, revision := w.open(1, 1_000_000), uint64(0)
	change := func(set *wallet.OperatorSettings) *wallet.Operator {
		revision++
		set.Revision = revision
		return &wallet.Operator{Operator: operator, Settings: set}
	}
	session, step := w.session(id, "k", "lines"), uint64(1)
	for i := range 600 {
		unrestricted := change(&wallet.OperatorSettings{})
		w.must(unrestricted)
		req := spin(id, session, step, []int64{4, 20, 40, 60, 100}[r.IntN(5)])
		cost := req.StakeMinor
		if r.IntN(2) == 0 {
			req.Mode, cost = "ante", cost*5/4
		}
		first, profile := w.play(req, outcome{next: 1}), change(randomSettings(r))
		w.must(profile)
		for _, late := range []wallet.Op{profile, unrestricted, &wallet.Operator{Operator: operator}} {
			w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleProfile, late)
		}
		w.s = restored(t, w.s)

		want, rules := naiveOffer(profile.Settings, req.Mode, req.StakeMinor, cost), w.s.GameRules(id, "lines")
		if got := w.apply(first)[0].Code; got != want || rulesAllow(rules, &req, cost) != (want == wallet.CodeOK) {
			t.Fatalf("%+v returned %q, want %q; rules %+v; settings %+v %+v", req, got, want, rules, profile.Settings.Rules, profile.Settings.Catalogue)
		}
		if len(rules.LevelsMinor) > 0 && !slices.Contains(rules.LevelsMinor, rules.DefaultMinor) {
			t.Fatalf("the default bet is not a level: %+v", rules)
		}
		closed := &wallet.OperatorCatalogue{Games: someOf(r, wallet.OfferedGame{Game: "lines", Paused: true})}
		w.must(change(&wallet.OperatorSettings{Catalogue: closed}))
		if met[want]++; want == wallet.CodeOK { // nothing is offered now, but the round goes on
			if !w.one(first).Repeat {
				t.Fatal("a retry started another round")
			}
			w.refused(wallet.NotApplied, wallet.CodeSessionExists, w.sessionOp(id, "again", "lines"))
			w.must(w.play(further(id, session, step+1), outcome{win: 30}))
			step += 2
		}
		if i%200 == 0 {
			epoch := w.s.Head().Epoch + 1
			w.refused(wallet.NotApplied, wallet.CodeNotOffered, &wallet.NewEpoch{Cluster: clusterOf(epoch), Epoch: epoch}, w.sessionOp(id, "new", "spins"))
			w.must(change(&wallet.OperatorSettings{}))
			session, step = w.session(id, strconv.Itoa(i), "lines"), 1
		}
	}
	if min(met[wallet.CodeOK], met[wallet.CodeNotOffered], met[wallet.CodeStakeLimit]) < 50 {
		t.Errorf("an outcome was too rare: %v", met)
	}
}

func rulesAllow(r wallet.GameRules, req *wallet.PlayRequest, cost int64) bool {
	return slices.Contains(r.Modes, req.Mode) && req.StakeMinor >= r.MinStakeMinor && req.StakeMinor <= r.MaxStakeMinor &&
		(len(r.LevelsMinor) == 0 || slices.Contains(r.LevelsMinor, req.StakeMinor)) && (r.MaxRoundCostMinor == 0 || cost <= r.MaxRoundCostMinor)
}

func TestOperator_SettingsNeedVersion6(t *testing.T) {
	newWorld(t).refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion,
		&wallet.Activate{Version: 5}, &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1}})
}

// samplesPausedGames are operations with the parts that version 13 added.
func samplesPausedGames() []wallet.Op {
	var newest *wallet.Operator
	for _, op := range slices.Concat(samplesV10(), samplesAreaEpoch()) {
		if profile, ok := op.(*wallet.Operator); ok {
			newest = profile
		}
	}
	newest.Settings.Catalogue.Games[0].Paused = true
	return []wallet.Op{newest}
}

func TestOperator_PausedGamesNeedVersion13(t *testing.T) {
	paused := &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "lines", Paused: true}}}
	profile := &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: paused}}
	newWorld(t).refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, &wallet.Activate{Version: 12}, profile)
}

func TestOffer_DoesNotAllocate(t *testing.T) {
	profile := &wallet.Operator{Settings: &wallet.OperatorSettings{
		Rules:     wallet.JurisdictionRules{CostLimits: []wallet.CostLimit{{Currency: "EUR", MaxRoundCostMinor: 200}}},
		Catalogue: &wallet.OperatorCatalogue{Bets: []wallet.Bets{{Currency: "EUR"}}, Games: []wallet.OfferedGame{{Game: "lines"}}},
	}}
	var offered bool
	if n := testing.AllocsPerRun(10, func() { _, offered = profile.Offer("lines", "EUR") }); n != 0 || !offered {
		t.Errorf("%v allocations; offered: %t", n, offered)
	}
}
