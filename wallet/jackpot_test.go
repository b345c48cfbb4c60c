package wallet_test

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// The tiers of goldPool, as a draw counts them.
const miss, mini, grand = 0, 1, 2

func goldPool() wallet.JackpotPool {
	return wallet.JackpotPool{ID: "gold", Name: "Gold", Currency: "EUR", Games: []string{"lines"}, Tiers: []wallet.JackpotTier{
		{Name: "mini", RatePPM: 3333, SeedMinor: 50, OddsMinor: 6000},
		{Name: "grand", RatePPM: 10_000, SeedMinor: 1000, CapMinor: 13_000},
	}}
}

// setPools replaces the operator's pools, and lets them take rounds in the shard's cluster.
func (w *world) setPools(pools ...wallet.JackpotPool) {
	w.t.Helper()
	profile, _ := w.s.OperatorProfile(operator)
	set := &wallet.OperatorSettings{Revision: profile.Revision() + 1, Jackpots: pools, JackpotCluster: w.s.Head().Cluster}
	if profile.Seamless() {
		set.SeamlessCluster = set.JackpotCluster
	}
	w.must(&wallet.Operator{Operator: operator, Settings: set})
}

// jackpotWorld returns a wallet with 10,000 and session 1 of a game in goldPool.
func jackpotWorld(t tb) (*world, wallet.ID) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 8})
	w.setPools(goldPool())
	id := w.open(1, 10_000)
	w.session(id, "k", "lines")
	return w, id
}

// drawn is like play, with a draw if the step needs one.
func (w *world) drawn(req wallet.PlayRequest, o outcome, tier uint8) *wallet.Play {
	op := w.play(req, o)
	if pool := w.inspect(req).Pool; pool != nil {
		op.Jackpot = wallet.JackpotDraw{Terms: pool.Terms(), Tier: tier}
		if tier != miss {
			op.Jackpot.Roll = math.MaxUint64 // a capped pot may decline it
		}
	}
	return op
}

// award returns the payment of the oldest claim, with a range of the given length.
func (w *world) award(rangeMinor int64) *wallet.PayJackpot {
	c := w.s.JackpotReport().Claims[0]
	return &wallet.PayJackpot{Wallet: c.Wallet, Claim: c.ID, SeedMinor: c.Tier.SeedMinor, FromMinor: 7, ToMinor: 7 + rangeMinor, Number: 1}
}

func TestJackpot_ARoundIsCountedOnlyWithItsDraw(t *testing.T) {
	w, id := jackpotWorld(t)
	step := spin(id, 1, 1, 100)
	hit := w.drawn(step, outcome{}, mini)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, w.play(step, outcome{}))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.drawn(step, outcome{}, 3))
	changed, paused := goldPool(), goldPool()
	changed.Tiers[0].RatePPM, paused.Paused = 1, true
	for _, pools := range [][]wallet.JackpotPool{{changed}, {paused}, nil} {
		w.setPools(pools...)
		w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, hit)
	}

	w.setPools(goldPool())
	demo, err := w.s.NewDemo(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id}, "lines", 100)
	if err != nil || demo.GameRules(id, "lines").Pool != nil || w.s.GameRules(id, "lines").Pool == nil {
		t.Errorf("only the real wallet must be offered the pool: %v", err)
	}
	w.must(&wallet.GrantFreeRounds{Operator: operator, Wallet: id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
		GrantID: "g", Games: []string{"lines"}, StakeMinor: 100, Rounds: 1, ExpiresAtMS: startMS + dayMS,
	}})
	step.GrantID = "g"
	w.must(w.play(step, outcome{}))
	w.must(w.play(spin(id, w.session(id, "other", "spins"), 1, 100), outcome{}))
	w.must(w.incident(spin(id, 1, 2, 100)))
	if r := w.s.JackpotReport(); len(r.Counters)+len(r.Claims) != 0 {
		t.Errorf("a free round, another game or an incident was counted: %+v", r)
	}
}

func TestJackpot_AHitIsPaidOnceWhateverHappens(t *testing.T) {
	for name, event := range map[string]wallet.Op{
		"a block":        blockOrder(walletID(1), "b", wallet.BlockedPlay),
		"a quarantine":   &wallet.Quarantine{Meta: personal("bob"), Digest: gameDigest},
		"the pool's end": &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 9}},
		"a restore":      &wallet.NewEpoch{Cluster: "c2", Epoch: 2},
		"an erasure":     &wallet.CloseWallet{Wallet: walletID(1), Restored: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, id := jackpotWorld(t)
			hit := w.drawn(spin(id, 1, 1, 100), outcome{win: 30}, mini)
			played := w.one(hit)
			w.refused(wallet.NotAppliedRetryable, wallet.CodeJackpotBusy, w.play(spin(id, 1, 2, 100), outcome{}))
			w.refused(wallet.NotApplied, wallet.CodeRoundOpen, closing(id, 1))
			w.refused(wallet.NotAppliedRetryable, wallet.CodeJackpotBusy, event, resolve(id, 1, "ann", wallet.Refund))
			w.s = restored(t, w.s)
			pay := w.award(1_000_000) // more than the game's maximum win
			paid := w.one(pay)
			if got := wallet.JoinPrize(&played, &paid); got.WinMinor != 1_000_080 || got.BalanceMinor != 10_000-got.CostMinor+got.WinMinor || got.RoundOpen || got.HeldMinor != 0 {
				t.Errorf("the player sees %+v", got)
			}
			w.s = restored(t, w.s)
			w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, pay)
			if retry := w.one(hit); !retry.Recall || retry.Seq != paid.Seq || paid.Jackpot.ClaimSeq != played.Seq {
				t.Errorf("a retry gets %+v after %+v", retry, paid)
			}
		})
	}
}

func TestJackpot_AnAwardMustFitItsClaim(t *testing.T) {
	w, id := jackpotWorld(t)
	w.must(w.drawn(spin(id, 1, 1, 100), outcome{}, grand))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.award(12_001))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.award(-1))
	w.must(w.award(12_000))
	w.must(w.drawn(spin(id, 1, 2, 100), outcome{}, mini))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, &wallet.PayJackpot{Wallet: id, Claim: w.award(0).Claim})
}

func TestJackpot_SeamlessWinIncludesThePrize(t *testing.T) {
	w, id := seamlessWallet(t)
	w.setPools(goldPool())
	hit := w.drawn(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 30}, mini)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, delivery(id, 1, wallet.ItemBet, wallet.BetUncertain), hit)
	w.must(w.drawn(w.bet(2, spin(id, 1, 1, 100)), outcome{win: 30}, mini))
	w.wantOutbox(id, "1 cancel 100 pending")
	paid := w.one(w.award(500))
	w.wantOutbox(id, "1 cancel 100 pending", "2 win 580 pending")
	boxes, _ := restored(t, w.s).Outboxes(wallet.ID{}, 1)
	if !paid.FillsOutbox() || paid.ShownBalanceMinor() != 1480 || boxes[0].Items[1].Jackpot.PrizeMinor != 550 {
		t.Errorf("the payment is %+v, and the outbox %+v", paid, boxes)
	}
	if got := w.s.JackpotReport().Counters[0].Contributed; got != (wallet.PotAmount{Minor: 1}) {
		t.Errorf("one round and one cancelled bet have contributed %+v", got)
	}
}

func TestJackpot_NoRoundOpensUnlessItsPrizeFits(t *testing.T) {
	w, id := jackpotWorld(t)
	var deposits []wallet.Op
	for i := range int64(math.MaxInt64/wallet.MaxPrizeMinor - 1) {
		if deposits = append(deposits, deposit(id, decimal(i), wallet.MaxPrizeMinor)); len(deposits) == wallet.MaxEntryOps {
			w.must(deposits...)
			deposits = nil
		}
	}
	w.must(deposits...)
	w.must(w.drawn(spin(id, 1, 1, 100), outcome{}, mini))
	w.refused(wallet.NotApplied, wallet.CodeOverflow, deposit(id, "last", wallet.MaxPrizeMinor))
	w.must(w.award(wallet.MaxPrizeMinor - 50))
	w.refused(wallet.NotApplied, wallet.CodeOverflow, w.drawn(spin(id, 1, 2, 100), outcome{}, miss))
}

func TestJackpot_AFullQueueStopsNewRounds(t *testing.T) {
	w, _ := jackpotWorld(t)
	profile, _ := w.s.OperatorProfile(operator)
	w.must(&wallet.Operator{Operator: "rival", Settings: profile.Settings})
	var players int64
	round := func(brand string, tier uint8) *wallet.Play {
		players++
		id := wallet.ID{2, byte(players), byte(players >> 8)}
		funds := deposit(id, decimal(players), 10)
		funds.Operator = brand
		w.must(&wallet.OpenWallet{Operator: brand, Currency: "EUR", Wallet: id}, funds)
		return w.drawn(spin(id, w.session(id, "k", "lines"), 1, 10), outcome{}, tier)
	}
	for range 1024 {
		w.apply(round(operator, mini))
	}
	w.must(round("rival", miss))
	w.refused(wallet.NotAppliedRetryable, wallet.CodeJackpotBusy, round(operator, miss))
	w.must(w.award(0))
	w.must(round(operator, mini))
	for range 256 { // half of what the first operator has left
		w.must(round("rival", mini))
	}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeJackpotBusy, round("rival", miss))
}

func TestJackpot_InvalidPoolsAreRefused(t *testing.T) {
	w := newWorld(t)
	profile := &wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1, Jackpots: []wallet.JackpotPool{goldPool()}}}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, &wallet.Activate{Version: 7}, profile)
	w.must(&wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1}}, &wallet.Activate{Version: 8})
	for want, spoil := range map[string]func(*wallet.JackpotPool){
		"its id":       func(p *wallet.JackpotPool) { p.ID = "go ld" },
		"currency":     func(p *wallet.JackpotPool) { p.Currency = "" },
		"one game":     func(p *wallet.JackpotPool) { p.Games = nil },
		"already in":   func(p *wallet.JackpotPool) { p.ID = "bronze" },
		"twice":        func(p *wallet.JackpotPool) { p.Currency = "USD" },
		"1 to 4 tiers": func(p *wallet.JackpotPool) { p.Tiers = nil },
		"unique name":  func(p *wallet.JackpotPool) { p.Tiers[1].Name = "mini" },
		"rate_ppm":     func(p *wallet.JackpotPool) { p.Tiers[1].RatePPM = 0 },
		"seed_minor":   func(p *wallet.JackpotPool) { p.Tiers[0].SeedMinor = 0 },
		"either":       func(p *wallet.JackpotPool) { p.Tiers[1].OddsMinor = 5 },
		"a cap_minor":  func(p *wallet.JackpotPool) { p.Tiers[1].CapMinor = math.MaxInt64 },
		"the odds":     func(p *wallet.JackpotPool) { p.Tiers[0].OddsMinor = -1 },
		"exceed 1":     func(p *wallet.JackpotPool) { p.Tiers[0].OddsMinor = 1 },
	} {
		profile.Settings.Jackpots = []wallet.JackpotPool{goldPool(), goldPool()}
		spoil(&profile.Settings.Jackpots[0])
		if res := w.refused(wallet.NotApplied, wallet.CodeInvalid, profile); !strings.Contains(res.Detail, want) {
			t.Errorf("got %q, want %q", res.Detail, want)
		}
	}
}

// The snapshot has a prize in an outbox, a prize in an open round, and a waiting claim.
func TestGolden_V8_Jackpots(t *testing.T) {
	w, id := seamlessWalletAt(t, 8)
	w.setPools(goldPool())
	for i, o := range []outcome{{win: 30}, {next: 1}} {
		w.must(w.drawn(w.bet(byte(i+1), spin(id, 1, uint64(i+1), 100)), o, mini))
		w.must(w.award(500))
	}
	result, other := w.records[len(w.records)-1].Result, w.open(2, 0)
	w.must(w.drawn(w.bet(3, spin(other, w.session(other, "k", "lines"), 1, 100)), outcome{}, grand))
	for name, now := range map[string][]byte{"result_jackpot": result, "snapshot_jackpots": restored(t, w.s).Snapshot()} {
		if !bytes.Equal(golden(t, "v8", name, now), now) {
			t.Errorf("the encoding of %s has changed", name)
		}
	}
}
