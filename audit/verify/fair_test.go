package verify

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// immaterial lists the fields that the house can alter without losing its verdict. An entry with a
// slash applies only to that sample.
var immaterial = map[string]string{
	"input.Actor input.Reason input.Approver input.Key input.RequestID":                                       "labels and idempotency keys",
	"result.TimeMS result.Jurisdiction result.Reality.Valid result.Reality.NetMinor result.Reality.ElapsedMS": "shown, but no input of the round",
	"result.WalletSeq result.Back result.BackFar result.SeedSeq":                                              "pointers for finding records",
	"input.Meter input.Fuel":     "the replay uses the module's own budget",
	"input.Number":               "the order of winners, which ledger verify checks",
	"missed/input.Jackpot.Terms": "without them, the round is that of a game without a pool",
	"pot_too_small/result.PotMinor seamless_shard_drop/result.PotMinor equal_shares/result.PotMinor": "follows from other rounds, which ledger verify checks, and stays on its side of the draw",
	"seamless_shard_drop/input.Reading.OthersMinor seamless_shard_drop/input.Reading.SpentMinor":     "the same",
	"input.Person":                        "the replay requires the declared strategy's move",
	"result.Free.RoundsLeft":              "concerns later rounds",
	"released/input.Choice":               "the player's choice, which this module ignores",
	"incident/input.StakeMinor":           "the player's choice, and nothing was debited",
	"refunded/result.Casino.BalanceMinor": "only shown, and the proof lacks the first approval that precedes it",
}

func isImmaterial(sample, field string) bool {
	for names := range immaterial {
		if list := strings.Fields(names); slices.Contains(list, field) || slices.Contains(list, sample+"/"+field) {
			return true
		}
	}
	return false
}

func accepted(verdict string) bool { return verdict == fairness.Fair || verdict == fairness.Consistent }

// vector is one line of testdata/proofs/vectors.jsonl, which the browser's verifier must pass too.
// The first vector of a sample has all that the play page sees. The others have what differs from it.
type vector struct {
	Sample  string            `json:"sample"`
	Change  string            `json:"change,omitempty"`
	Verdict string            `json:"verdict"`
	Page    map[string]string `json:"page"`
}

// page returns the responses that the records lead to, and the honest player's own requests.
func (h *house) page(honest, list []draft) map[string]string {
	page := map[string]string{"game": h.game, "clientSeed": h.luck, "commitment": wallet.SeedCommitment(h.seed).String()}
	for at, d := range list {
		i, r := slices.IndexFunc(honest, func(x draft) bool { return x.ShardSeq == d.ShardSeq }), d.res
		if d.op.Kind() == wallet.KindCloseSession {
			page["seed"] = r.Seed.String()
		}
		play, ok := d.op.(*wallet.Play)
		if !ok {
			continue
		}
		if at+1 < len(list) && list[at+1].op.Kind() == wallet.KindPayJackpot {
			r = wallet.JoinPrize(r, list[at+1].res)
		}
		prize := jackpot.PrizeMessage(r.Jackpot)
		bet, casinoRound := honest[i].op.(*wallet.Play), ""
		if !r.Casino.Bet.IsZero() {
			casinoRound = r.Casino.Bet.String()
		}
		for name, value := range map[string]any{
			"betMode": bet.Mode, "betStake": bet.StakeMinor, "betGrant": bet.GrantID, "betAction": bet.Action, "betStep": bet.Step,
			"knownSeq": honest[i-1].res.WalletSeq, "knownBalance": honest[i-1].res.BalanceMinor, "walletSeq": r.WalletSeq,
			"winMinor": r.WinMinor, "costMinor": r.CostMinor, "balanceMinor": r.ShownBalanceMinor(), "round": r.Round, "step": r.Step,
			"roundOpen": r.RoundOpen, "roundWinMinor": r.RoundWinMinor, "nextActions": r.NextActions, "moduleDigest": r.Digest,
			"drawsDigest": r.DrawsDigest, "presentation": hex.EncodeToString(play.Presentation), "incident": r.Incident,
			"unitStake": r.Carry.UnitStake, "stakeMinor": r.Carry.StakeMinor, "roundWinFraction": r.Carry.RoundWinFraction,
			"carriedMinor": r.Carry.CarriedMinor, "carryFraction": r.Carry.Fraction, "casinoRound": casinoRound, "grantId": r.Free.GrantID,
			"freeStakeMinor": r.Free.StakeMinor, "cappedMinor": r.Free.CappedMinor, "roundCappedMinor": r.Free.RoundCappedMinor,
			"terms": hex.EncodeToString([]byte(play.Jackpot.Terms)), "pool": prize.GetPool(), "tier": prize.GetTier(), "prizeMinor": prize.GetPrizeMinor(),
			"potMinor": r.PotMinor,
		} {
			page[fmt.Sprint(bet.Step, ".", name)] = fmt.Sprint(value)
		}
	}
	return page
}

// forgeries calls try with each alteration of one field, and with each removal of one record.
func (h *house) forgeries(file roundproof.File, try func(what, field string, list []draft)) {
	for i, d := range h.drafts(file) {
		try(fmt.Sprint("without record ", i), "", slices.Delete(h.drafts(file), i, i+1))
		fields := d.fields()
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			forge := func(how string, edit func(reflect.Value), names ...string) {
				list := h.drafts(file)
				for _, name := range names {
					edit(list[i].fields()[name])
				}
				try(fmt.Sprintf("record %d: %s %s", i, name, how), name, list)
			}
			forge("changed", change, name)
			// In a round's first step, action 0 is another spelling of the same action.
			if !fields[name].IsZero() && (name != "input.Action" || d.res.Step != 1) {
				forge("cleared", reflect.Value.SetZero, name)
			}
			if twin := strings.Replace(name, "input.", "result.", 1); twin != name && fields[twin].IsValid() {
				forge("changed in the result too", change, name, twin)
			}
		}
	}
}

func TestFairness_AlteringAnySignedFieldFails(t *testing.T) {
	tier.CI(t)
	var vectors bytes.Buffer
	out, tried := json.NewEncoder(&vectors), 0
	for _, s := range samples {
		h := newHouse(t, s)
		file := h.find()
		honest := h.drafts(file)
		for _, d := range honest {
			if !bytes.Equal(encodeResult(d.res), d.Result) {
				t.Fatalf("encodeResult does not know a field of %+v", d.res)
			}
		}
		h.expect(s.verdict, h.sign(file, honest), h.module)
		h.expect(fairness.Incomplete, file, nil)
		// The page does not verify a round that failed or that staff ended.
		base, onPage := h.page(honest, honest), s.resolution == 0 && s.name != "incident"
		if onPage {
			succeed(t, out.Encode(vector{s.name, "", s.verdict, base}))
		}
		h.forgeries(file, func(what, field string, list []draft) {
			tried++
			verdict := h.judge(h.sign(file, list), h.module).Verdict
			if accepted(verdict) && !isImmaterial(s.name, field) {
				t.Errorf("%s, %s: the round is %s", s.name, what, verdict)
			}
			seen, differs := h.page(honest, list), map[string]string{}
			for name, value := range base {
				if seen[name] != value {
					differs[name] = seen[name]
				}
			}
			if onPage && len(differs) > 0 {
				succeed(t, out.Encode(vector{s.name, what, verdict, differs}))
			}
		})
	}
	t.Logf("%d forgeries", tried)
	golden(t, "testdata/proofs/vectors.jsonl", vectors.Bytes())
}

func golden(t *testing.T, path string, want []byte) {
	t.Helper()
	if *updateProofs {
		succeed(t, os.WriteFile(path, want, 0o600))
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is outdated; -update writes it again: %v", path, err)
	}
}

// These houses keep all their records in agreement with their lie.
func TestFairness_ConvictsACarefulCheat(t *testing.T) {
	const opening, step, closing = 1, 2, 3
	take := func(list []draft, minor int64) {
		list[step].res.BalanceMinor -= minor
		list[closing].res.BalanceBeforeMinor -= minor
		list[closing].res.BalanceMinor -= minor
	}
	for name, tc := range map[string]struct {
		cheat func(*wallet.Evaluation)
		cover func(list []draft, play *wallet.Play, res *wallet.Result)
		says  string
	}{
		"withheld win": {nil, func(list []draft, _ *wallet.Play, res *wallet.Result) {
			take(list, res.WinMinor)
			res.WinMinor, res.RoundWinMinor = 0, 0
		}, "BalanceMinor"},
		"tenfold debit": {nil, func(list []draft, _ *wallet.Play, res *wallet.Result) {
			take(list, 9*res.CostMinor)
			res.CostMinor *= 10
		}, "BalanceMinor"},
		"win left to a casino": {nil, func(list []draft, play *wallet.Play, res *wallet.Result) {
			take(list, res.WinMinor-res.CostMinor)
			play.Debit.Bet, res.Casino = wallet.BetID{1}, wallet.CasinoResult{Bet: wallet.BetID{1}, BalanceMinor: res.WinMinor}
		}, "a balance of its own"},
		"another game's module": {nil, func(list []draft, _ *wallet.Play, _ *wallet.Result) {
			list[opening].op.(*wallet.OpenSession).Game = "a"
			for _, d := range list[opening:] {
				d.res.Game = "a"
			}
		}, "but the module is of"},
		"chosen nonce": {func(ev *wallet.Evaluation) { ev.Nonce = 9 }, func(_ []draft, play *wallet.Play, res *wallet.Result) {
			play.Nonce, res.Nonce = 9, 9
		}, "drawn with nonce 9"},
		"chosen algorithm": {func(ev *wallet.Evaluation) { ev.Algorithm = 1 }, func(list []draft, _ *wallet.Play, _ *wallet.Result) {
			list[opening].op.(*wallet.OpenSession).Algorithm = 1
		}, "commits to draw algorithm 2"},
		"chosen client seed": {func(ev *wallet.Evaluation) { ev.ClientSeed = "ours" }, func(list []draft, _ *wallet.Play, _ *wallet.Result) {
			list[opening].op.(*wallet.OpenSession).ClientSeed = "ours"
		}, "the player chose"},
	} {
		h := newHouse(t, samples[0])
		if tc.cheat != nil {
			h.cheat = tc.cheat
		}
		file := h.find()
		list := h.drafts(file)
		tc.cover(list, list[step].op.(*wallet.Play), list[step].res)
		if r := h.judge(h.sign(file, list), h.module); r.Verdict != fairness.Unfair || !strings.Contains(fmt.Sprint(r.Checks), tc.says) {
			t.Errorf("%s: the round is %s: %v", name, r.Verdict, r.Checks)
		}
		for i := range list {
			if accepted(h.judge(h.sign(file, slices.Delete(slices.Clone(list), i, i+1)), h.module).Verdict) {
				t.Errorf("%s passes without record %d", name, i)
			}
		}
		if accepted(h.judge(h.sign(file, list), nil).Verdict) {
			t.Errorf("%s passes without the module", name)
		}
	}
}

func TestFairness_TheRoundNumberChangesNoOutcome(t *testing.T) {
	h := newHouse(t, samples[0])
	h.cheat = func(ev *wallet.Evaluation) { ev.Round += 1000 }
	h.expect(fairness.Fair, h.find(), h.module)
}

// v0.4.0 added an earlier opening with the same client seed, which the house was free to leave out.
func TestFairness_AnOptionalRecordChangesNoVerdict(t *testing.T) {
	h := newHouse(t, samples[0])
	earlier := h.drafts(h.find())[1]
	file := h.find()
	earlier.op.(*wallet.OpenSession).ClientSeed = h.luck
	h.expect(h.judge(file, h.module).Verdict, h.sign(file, append([]draft{earlier}, h.drafts(file)...)), h.module)
}
