package verify

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/bits"
	"os"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// sample describes a round that real modules play on a real ledger.
type sample struct {
	name, game, mode string
	stakeMinor       int64
	free, seamless   bool
	maxWinMinor      int64
	// released plays under ledger version 7 with draw algorithm 1, as v0.4.0 does.
	released bool
	// resolution ends the round after its second step.
	resolution wallet.Resolution
	// uneven gives Storm Peak's feature a price and wins that are not whole minor units.
	uneven bool
	// fault names a module of the hostile corpus.
	fault string
	// tiers puts the game into a jackpot.
	tiers   []wallet.JackpotTier
	capRule uint8
	shard   uint32
	// wanted selects the round by its last result.
	wanted  func(last *wallet.Result) bool
	verdict string
}

func wins(r *wallet.Result) bool { return r.RoundWinMinor > 0 }

func carries(r *wallet.Result) bool { return r.Carry.CarriedMinor > 0 }

func isResolved(r *wallet.Result) bool { return r.Resolved }

func hasPrize(r *wallet.Result) bool { return r.Jackpot.PrizeMinor > 0 }

// A stake of 20 hits each tier in one of four rounds.
var miniAndGrand = []wallet.JackpotTier{
	{Name: "mini", RatePPM: 123_456, SeedMinor: 7, OddsMinor: 80},
	{Name: "grand", RatePPM: 50_000, SeedMinor: 100, CapMinor: 500},
}

// Under cap rule 3, a stake of 500 counts as 286.
var threeTiers = []wallet.JackpotTier{
	{Name: "mini", RatePPM: 10_000, SeedMinor: 7, OddsMinor: 4000},
	{Name: "minor", RatePPM: 50_000, SeedMinor: 2, CapMinor: 102},
	{Name: "grand", RatePPM: 100_000, SeedMinor: 100, CapMinor: 500},
}

var samples = []sample{
	{name: "paid", game: "harbor-lines", mode: "base", stakeMinor: 20, wanted: wins, verdict: fairness.Fair},
	{name: "released", game: "harbor-lines", mode: "base", stakeMinor: 20, released: true, wanted: wins, verdict: fairness.Consistent},
	{name: "free", game: "harbor-lines", mode: "base", stakeMinor: 20, free: true, wanted: wins, verdict: fairness.Fair},
	{name: "capped", game: "harbor-lines", mode: "base", stakeMinor: 20, free: true, maxWinMinor: 1, wanted: wins, verdict: fairness.Consistent},
	{name: "seamless", game: "harbor-lines", mode: "base", stakeMinor: 20, seamless: true, wanted: wins, verdict: fairness.Fair},
	{name: "carry", game: "storm-peak", mode: "base", stakeMinor: 7, wanted: carries, verdict: fairness.Fair},
	{name: "steps", game: "storm-peak", mode: "buy", stakeMinor: 7, wanted: wins, verdict: fairness.Fair},
	{name: "incident", game: "test-reel", fault: "trap-after-a-draw", mode: "base", stakeMinor: 10, wanted: func(r *wallet.Result) bool { return r.Incident != "" }, verdict: fairness.Fair},
	{name: "refunded", game: "test-reel", fault: "trap-in-a-later-step", mode: "base", stakeMinor: 7, seamless: true, resolution: wallet.Refund, wanted: isResolved, verdict: fairness.Consistent},
	{name: "voided", game: "storm-peak", mode: "buy", stakeMinor: 7, uneven: true, resolution: wallet.Refund, wanted: isResolved, verdict: fairness.Incomplete},
	{name: "stopped", game: "comet-spins", mode: "buy", stakeMinor: 10, resolution: wallet.PayWinSoFar, wanted: isResolved, verdict: fairness.Incomplete},
	prizeSample,
	{name: "missed", game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: miniAndGrand, wanted: func(r *wallet.Result) bool { return r.Kind == wallet.KindPlay }, verdict: fairness.Fair},
	{name: "declined", game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: miniAndGrand, wanted: func(r *wallet.Result) bool { return r.Jackpot.Tier == "grand" && !hasPrize(r) }, verdict: fairness.Consistent},
	{name: "pot_too_small", game: "harbor-lines", mode: "base", stakeMinor: 20, tiers: miniAndGrand[1:], capRule: 2, wanted: func(r *wallet.Result) bool { return r.PotMinor > 100 }, verdict: fairness.Fair},
	{name: "seamless_shard_drop", game: "harbor-lines", mode: "base", stakeMinor: 500, seamless: true, tiers: miniAndGrand[1:], capRule: 2, wanted: hasPrize, verdict: fairness.Consistent},
	{name: "equal_shares", game: "harbor-lines", mode: "base", stakeMinor: 500, tiers: threeTiers, capRule: 3, wanted: func(r *wallet.Result) bool { return r.Kind == wallet.KindPlay && r.PotMinor > 100 }, verdict: fairness.Fair},
	{name: "seamless_drop", game: "harbor-lines", mode: "base", stakeMinor: 100, seamless: true, tiers: miniAndGrand[1:], wanted: hasPrize, verdict: fairness.Consistent},
	{name: "carry_prize", game: "storm-peak", mode: "base", stakeMinor: 87, tiers: miniAndGrand[:1], wanted: carries, verdict: fairness.Consistent},
	{name: "steps_prize", game: "storm-peak", mode: "buy", stakeMinor: 7, tiers: miniAndGrand, wanted: hasPrize, verdict: fairness.Consistent},
	{name: "refunded_prize", game: "test-reel", fault: "trap-in-a-later-step", mode: "base", stakeMinor: 80, tiers: miniAndGrand[:1], resolution: wallet.Refund, wanted: isResolved, verdict: fairness.Consistent},
}

// house plays the rounds of one sample.
type house struct {
	*casino
	sample

	seed [32]byte
	book *jackpot.Book
	// cheat changes the state on which a step is evaluated.
	cheat func(*wallet.Evaluation)
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newHouse(t *testing.T, s sample) *house {
	version := wallet.Version
	if s.released {
		version = 7
	}
	h := &house{casino: newCasinoOn(t, version, cmp.Or(s.shard, 1)), sample: s, book: &jackpot.Book{Cluster: "c"}, cheat: func(*wallet.Evaluation) {}}
	path := "../../games/" + s.game + "/" + s.game
	if s.fault != "" {
		path = "../../gamelogic/testdata/hostile/" + s.fault
	}
	wasm, err := os.ReadFile(path + ".wasm")
	succeed(t, err)
	if s.uneven {
		wasm = []byte(strings.NewReplacer(`"cost_x100":6000`, `"cost_x100":6025`, `"unit_stake":10`, `"unit_stake":13`).Replace(string(wasm)))
	}
	loader, err := newEvaluator(t.Context(), [][]byte{wasm}, nil)
	succeed(t, err)
	t.Cleanup(func() { succeed(t, loader.close()) })
	h.module = loader.module(t.Context(), sha256.Sum256(wasm))
	succeed(t, loader.failed)
	h.apply(rounds.Catalogue(h.module, 1000))
	settings := &wallet.OperatorSettings{Revision: 1}
	if s.tiers != nil {
		settings.JackpotCluster, settings.Jackpots = "c", []wallet.JackpotPool{{ID: "gold", Currency: "EUR", Games: []string{s.game}, Tiers: s.tiers, CapRule: s.capRule}}
		h.apply(&wallet.Operator{Operator: "acme", Jurisdiction: "test", Settings: settings})
	}
	if h.id = (wallet.ID{1, 1}); s.seamless {
		settings.SeamlessCluster = "c"
		h.apply(&wallet.Operator{Operator: "hub", Jurisdiction: "test", Settings: settings})
		h.apply(&wallet.OpenWallet{Operator: "hub", Currency: "EUR", Wallet: h.id})
	} else {
		h.id = h.open("acme", byte(cmp.Or(s.shard, 1)))
	}
	if s.free {
		h.apply(&wallet.GrantFreeRounds{Operator: "acme", Wallet: h.id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
			GrantID: "gift", Games: []string{s.game}, StakeMinor: s.stakeMinor, Rounds: 100, ExpiresAtMS: 1_700_100_000_000, MaxWinMinor: s.maxWinMinor,
		}})
	}
	return h
}

func (h *house) begin() {
	algorithm := gamelogic.AlgorithmSeedsAndStep
	if h.released {
		algorithm = gamelogic.AlgorithmHMACChaCha20
	}
	h.session++
	h.seed, h.luck = algorithm.Seed(sha256.Sum256([]byte{byte(h.session)})), fmt.Sprint("luck ", h.session)
	h.seeds[h.session] = h.seed
	commitment := wallet.SeedCommitment(h.seed)
	h.apply(&wallet.CommitSeed{Meta: byPlayer, Wallet: h.id, Session: h.session, Epoch: 1, Commitment: commitment, Sealed: []byte{1}, KeyID: "k"})
	h.apply(&wallet.OpenSession{
		Meta: byPlayer, Wallet: h.id, Key: fmt.Sprint("key-", h.session), Game: h.game, ClientSeed: h.luck, Session: h.session, Epoch: 1,
		Algorithm: uint32(algorithm), Commitment: commitment, Sealed: []byte{1}, KeyID: "k",
	})
}

func (h *house) playStep() wallet.Result {
	s := h.sessionOf(h.id, h.game)
	req := wallet.PlayRequest{Wallet: h.id, Session: s.Session, Step: s.NextStep}
	if s.Round != nil {
		req.Action = uint32(bits.Len32(s.Round.NextActions&0x1f) - 1) // action 4 is Storm Peak's shortest feature
	} else if req.Mode, req.StakeMinor, req.Action = h.mode, h.stakeMinor, 1; h.free {
		req.GrantID = "gift"
	} else if h.seamless {
		req.Debit = wallet.Debit{Bet: wallet.BetID{byte(s.Session), byte(s.NextStep)}, BalanceMinor: 5000}
		h.apply(wallet.NewIntent(byPlayer, req.Debit.Bet, &req))
	}
	ev, _, err := h.copies["eu"].shard.PreparePlay(req)
	succeed(h.t, err)
	basis := ev.Basis
	h.cheat(&ev)
	op, err := rounds.Evaluate(h.t.Context(), modules{h.module.Digest(): h.module}, gamelogic.Game.Play, byPlayer, req, ev, h.seed)
	succeed(h.t, err)
	if play, ok := op.(*wallet.Play); ok {
		play.Basis = basis // or the honest ledger would refuse it
	}
	if res := h.apply(op); !res.Jackpot.Pending {
		return res
	}
	var award jackpot.Award
	*h.book, award, err = h.book.Award(h.report())
	succeed(h.t, err)
	return h.apply(award.Op(wallet.Meta{}))
}

func (h *house) report() wallet.JackpotReport { return h.copies["eu"].shard.JackpotReport() }

func (h *house) playRound(between func()) wallet.Result {
	res := h.playStep()
	for res.RoundOpen {
		between()
		if res = h.playStep(); h.resolution != 0 {
			if h.fault == "" {
				h.restore()
			}
			h.resolve(wallet.Ref{Wallet: h.id, Number: res.Round}, h.resolution)
			res.RoundOpen, res.Resolved = false, true
		}
	}
	return res
}

func (h *house) end() {
	if h.sessionOf(h.id, h.game) != nil {
		h.apply(&wallet.CloseSession{Meta: byPlayer, Wallet: h.id, Session: h.session, Seed: h.seed})
	}
}

func (h *house) proofOf(round uint64) (file roundproof.File) {
	res, err := h.service("eu").ExportRound(h.t.Context(), &edgereelv1.ExportRoundRequest{Round: wallet.Ref{Wallet: h.id, Number: round}.String(), WithProof: true})
	succeed(h.t, err)
	succeed(h.t, json.Unmarshal([]byte(res.GetProofJson()), &file))
	return file
}

// find plays sessions of one round until the sample wants that round, and returns its proof.
func (h *house) find() roundproof.File {
	for range 250 {
		h.begin()
		last := h.playRound(func() {})
		if h.end(); h.wanted(&last) {
			return h.proofOf(last.Round)
		}
	}
	h.t.Fatalf("%s: no round is as wanted", h.name)
	return roundproof.File{}
}

// judge verifies a proof of the latest session, as its player would.
func (h *house) judge(file roundproof.File, game gamelogic.Game) *fairness.Report {
	text, err := json.Marshal(file)
	succeed(h.t, err)
	proved, records, err := OpenProof(text, pinned)
	if err != nil {
		return &fairness.Report{Verdict: "invalid", Checks: []fairness.Check{{Detail: err.Error()}}}
	}
	return fairness.Judge(h.t.Context(), fairness.Evidence{
		Round: proved.Round, Records: records, Signer: proved.Signer, Game: game, Shown: wallet.SeedCommitment(h.seed).String(), ClientSeed: h.luck,
	})
}

func (h *house) expect(verdict string, file roundproof.File, game gamelogic.Game) {
	h.t.Helper()
	if r := h.judge(file, game); r.Verdict != verdict {
		h.t.Errorf("%s: round %s is %s, want %s: %v", h.name, file.Round, r.Verdict, verdict, r.Checks)
	}
}

// Other operations of the wallet between a round's records must not convict an honest house.
func TestFairness_HonestRoundsOfABusyWallet(t *testing.T) {
	for _, s := range []sample{
		{game: "storm-peak", mode: "buy", stakeMinor: 7, uneven: true},
		{game: "storm-peak", mode: "base", stakeMinor: 3, free: true},
		{game: "ember-vault", mode: "buy", stakeMinor: 10},
	} {
		h := newHouse(t, s)
		h.sit(h.id, "a", "another game")
		h.session++
		h.begin()
		var numbers []uint64
		for i := range 12 {
			numbers = append(numbers, h.playRound(func() {
				if i%2 == 0 {
					h.spin(h.id, "a", i%4 == 0)
					h.deposit("acme", h.id)
				}
			}).Round)
		}
		h.end()
		for _, number := range numbers {
			h.expect(fairness.Fair, h.proofOf(number), h.module)
			h.expect(fairness.Incomplete, h.proofOf(number), nil)
		}
	}
}

func TestFairness_AWinThatRepaysADebtIsIncomplete(t *testing.T) {
	h := newHouse(t, sample{game: "harbor-lines", mode: "base", stakeMinor: 20, free: true, wanted: wins})
	h.apply(&wallet.Chargeback{Cash: wallet.Cash{
		Meta: wallet.Meta{Reason: "disputed"}, Operator: "acme", Wallet: h.id, TransactionID: "back", AmountMinor: 1_000_001, Currency: "EUR",
	}})
	h.expect(fairness.Incomplete, h.find(), h.module)
}
