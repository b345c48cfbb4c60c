package leader_test

import (
	"cmp"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// checkPlay asks whether the bench's wallet can play, and fails if the question has any effect.
func (b *bench) checkPlay(t *testing.T) *edgereelv1.OperatorGetWalletResponse {
	t.Helper()
	req := &edgereelv1.OperatorGetWalletRequest{Wallet: b.wallet.String(), CheckPlay: true}
	seq, _ := b.Last()
	evaluated := b.metrics.evaluated.Load()
	res, err := serve[*edgereelv1.OperatorGetWalletResponse](b, req, "")
	if err != nil {
		t.Fatal(err)
	}
	req.CheckPlay = false
	after, err := serve[*edgereelv1.OperatorGetWalletResponse](b, req, "")
	if err != nil || after.GetPlayCheck() != nil || after.GetPosition().GetShardSeq() != seq || !proto.Equal(after.GetWallet(), res.GetWallet()) || b.metrics.evaluated.Load() != evaluated {
		t.Fatalf("the check at sequence %d changed %v into %v: %v", seq, res, after, err)
	}
	return res
}

// visitor is a random player of a random brand. It learns what is allowed only by trying.
type visitor struct {
	*bench
	t         *testing.T
	rand      *rand.Rand
	currency  string
	serial    uint64
	suspended string
	favourite *gamelogic.Module
}

var visitorStakes = []int64{1, 5, 10, 20, 25, 40, 50, 100, 200}

func oneOf[T any](v *visitor, values ...T) T { return values[v.rand.IntN(len(values))] }

func someOf[T any](v *visitor, values ...T) []T {
	return slices.DeleteFunc(slices.Clone(values), func(T) bool { return v.rand.IntN(3) == 0 })
}

// game prefers one game, so that grants, open rounds and attempts often meet.
func (v *visitor) game() *gamelogic.Module {
	return oneOf(v, v.favourite, v.favourite, v.favourite, oneOf(v, v.Modules...))
}

func (v *visitor) key() string {
	v.serial++
	return fmt.Sprint("key-", v.serial)
}

func (v *visitor) payIn(minor int64) wallet.Op {
	return &wallet.Deposit{Cash: wallet.Cash{Operator: oneshard.Operator, Wallet: v.wallet, TransactionID: v.key(), AmountMinor: minor, Currency: v.currency}}
}

func (v *visitor) setBlocks(records wallet.BlockRecords) {
	key := v.key()
	v.apply(v.t, &wallet.Block{Wallet: v.wallet, Key: key, Person: "kim", Number: v.serial, Meta: wallet.Meta{Reason: "test"}, Copy: &records})
}

func (v *visitor) changeBrand() {
	v.serial++
	set := &wallet.OperatorSettings{Revision: v.serial, Rules: wallet.JurisdictionRules{
		NoFeatureBuy: oneOf(v, false, false, true), GameSwitchMS: oneOf[int64](v, 0, 0, 60_000),
		CostLimits: oneOf(v, nil, nil, []wallet.CostLimit{{Currency: "EUR", MaxRoundCostMinor: oneOf(v, visitorStakes...), HigherRoundCostMinor: 200}}),
	}}
	bets := func() []wallet.Bets {
		levels := someOf(v, visitorStakes[v.rand.IntN(5):oneOf(v, 5, 9)]...)
		return oneOf(v, nil, []wallet.Bets{{Currency: "EUR", LevelsMinor: levels, MaxRoundCostMinor: oneOf[int64](v, 0, 0, 30)}})
	}
	if v.rand.IntN(4) != 0 {
		set.Catalogue = &wallet.OperatorCatalogue{Bets: bets()}
		for _, m := range someOf(v, v.Modules...) {
			modes := oneOf(v, nil, someOf(v, "ante", "base", "buy"), []string{"buy"})
			set.Catalogue.Games = append(set.Catalogue.Games, wallet.OfferedGame{Game: m.Manifest().ID, Modes: modes, Bets: bets()})
		}
		slices.SortFunc(set.Catalogue.Games, func(a, b wallet.OfferedGame) int { return cmp.Compare(a.Game, b.Game) })
	}
	v.apply(v.t, &wallet.Operator{Operator: oneshard.Operator, Settings: set})
}

// changeSomething makes one random change. The ledger may refuse it, which is as good as no change.
func (v *visitor) changeSomething() {
	var op wallet.Op
	var view wallet.View
	var nowMS int64
	v.View(func(sh *wallet.Shard) { view, _ = sh.View(v.wallet); nowMS = sh.Head().TimeMS })
	switch module := v.game(); v.rand.IntN(14) {
	case 0:
		v.changeBrand()
	case 1:
		v.Advance(v.t, oneOf(v, 2*time.Minute, 2*time.Minute, time.Hour, 25*time.Hour))
	case 2:
		v.suspended = oneOf(v, "", "", "base", "buy")
	case 3:
		entry := rounds.Catalogue(module, oneOf[int64](v, 20, 1000))
		entry.Enabled = oneOf(v, true, true, true, false)
		op = entry
	case 4:
		kind := oneOf(v, wallet.DailyLoss, wallet.WeeklyLoss, wallet.MonthlyLoss, wallet.StakeCap, wallet.HigherStakes)
		op = &wallet.SetLimits{Wallet: v.wallet, Key: v.key(), Currency: v.currency, Changes: []wallet.LimitChange{{Kind: kind, Value: oneOf[int64](v, 0, 9, 10, 30, 500)}}}
	case 5:
		op = &wallet.SetLimits{Wallet: v.wallet, Key: v.key(), Changes: []wallet.LimitChange{{Kind: wallet.SessionTime, Value: 60_000}}}
	case 6:
		record := wallet.BlockRecord{ID: "b", Blocked: wallet.BlockedPlay, UntilMS: nowMS + 60_000, NeedsID: true, Expires: oneOf(v, true, false)}
		v.setBlocks(oneOf(v, nil, wallet.BlockRecords{record}))
	case 7, 8:
		op = &wallet.GrantFreeRounds{Operator: oneshard.Operator, Wallet: v.wallet, Currency: v.currency, GrantTerms: wallet.GrantTerms{
			GrantID: v.key(), Games: []string{module.Manifest().ID}, StakeMinor: oneOf(v, visitorStakes...), Rounds: 1, ExpiresAtMS: nowMS + 600_000,
		}}
	case 9:
		for _, ses := range view.Sessions {
			if ses.Round != nil {
				v.Advance(v.t, 25*time.Hour) // only a stalled round can be frozen
				op = &wallet.Resolve{Meta: wallet.Meta{Reason: "test"}, Wallet: v.wallet, Round: ses.Round.Round, Approver: "kim", Resolution: wallet.Freeze}
			}
		}
	case 10, 11:
		_ = v.try(module.Manifest().ID, "buy", oneOf[int64](v, 10, 20), "") // leaves a round open
	default:
		op = v.payIn(oneOf[int64](v, 9, 10, 15, 20_000))
	}
	if op != nil {
		_, _ = v.Apply(op)
	}
}

// try does what a client does: it launches the game, resumes or opens a session, and plays a step.
func (v *visitor) try(game, mode string, stakeMinor int64, grantID string) error {
	id := v.wallet.String()
	if _, err := serve[proto.Message](v.bench, &edgereelv1.CheckLaunchRequest{Wallet: id, Game: game}, ""); err != nil {
		return err
	}
	var view wallet.View
	v.View(func(sh *wallet.Shard) { view, _ = sh.View(v.wallet) })
	var repair proto.Message = &edgereelv1.OpenSessionRequest{Wallet: id, Game: game, Key: v.key()}
	if i := slices.IndexFunc(view.Sessions, func(s wallet.SessionView) bool { return s.Game == game }); i >= 0 {
		ses := view.Sessions[i]
		step := &edgereelv1.PlayRequest{Wallet: id, Session: wallet.Ref{Wallet: v.wallet, Number: ses.Session}.String(), Step: ses.NextStep}
		if ses.Round != nil {
			step.Action = uint32(bits.TrailingZeros32(ses.Round.NextActions))
		} else {
			step.Mode, step.StakeMinor, step.GrantId = mode, stakeMinor, grantID
		}
		_, err := serve[proto.Message](v.bench, step, "")
		for ; codeOrNone(err) == "action_not_allowed" && step.GetChoice() < 32; _, err = serve[proto.Message](v.bench, step, "") {
			step.Choice++ // the option has been picked before
		}
		if codeOrNone(err) != "session_expired" {
			return err
		}
		repair = &edgereelv1.CloseSessionRequest{Wallet: id, Session: step.GetSession()}
	}
	if _, err := serve[proto.Message](v.bench, repair, ""); err != nil {
		return err
	}
	return v.try(game, mode, stakeMinor, grantID)
}

func codeOrNone(err error) string {
	if err == nil {
		return ""
	}
	return api.DetailOf(err).GetCode()
}

// compare holds the check's line for one game and one way to pay against real attempts.
func (v *visitor) compare() (outcome string) {
	found, m := v.checkPlay(v.t), v.game().Manifest()
	paid := func(l *edgereelv1.RoundCheck) bool { return l.GetKind() == "paid" && l.GetVerdict() == "yes" }
	if check := found.GetPlayCheck(); check.GetVerdict() == "yes" && !slices.ContainsFunc(check.GetRounds(), paid) {
		v.t.Fatalf("the verdict of wallet %s has no round to show for it: %v", v.wallet, check)
	}
	lines := slices.DeleteFunc(found.GetPlayCheck().GetRounds(), func(l *edgereelv1.RoundCheck) bool { return l.GetGame() != m.ID })
	grantID := oneOf(v, append(found.GetWallet().GetFreeRounds(), nil)...).GetGrantId()
	var line *edgereelv1.RoundCheck // without a line, no round may be possible
	if i := slices.IndexFunc(lines, func(l *edgereelv1.RoundCheck) bool { return l.GetGrantId() == grantID || l.GetKind() == "open" }); i >= 0 {
		line = lines[i]
	}
	var namedX100 int64
	if i := slices.IndexFunc(m.Modes, func(mode gamelogic.Mode) bool { return mode.Name == line.GetMode() }); i >= 0 {
		namedX100 = m.Modes[i].CostX100 * line.GetStakeMinor()
	}
	for _, mode := range m.Modes {
		for _, stake := range visitorStakes {
			if (line.GetVerdict() != "yes" || mode.CostX100*stake < namedX100) && v.try(m.ID, mode.Name, stake, grantID) == nil {
				v.t.Fatalf("wallet %s played mode %s of %s at %d with grant %q, but the check said %v", v.wallet, mode.Name, m.ID, stake, grantID, lines)
			}
		}
	}
	if line == nil {
		return "unlisted"
	}
	err := v.try(m.ID, line.GetMode(), line.GetStakeMinor(), grantID)
	if (err == nil) != (line.GetVerdict() == "yes") || err != nil && !proto.Equal(api.DetailOf(err), line.GetRefusal()) {
		v.t.Fatalf("wallet %s got %v, but the check said %v", v.wallet, err, line)
	}
	if strings.Contains(line.GetExplanation(), " until ") != (line.GetRefusal().GetResumeAtMs() != 0) {
		v.t.Fatalf("the explanation must name the end of a refusal if it has one: %v", line)
	}
	if verdict := found.GetPlayCheck().GetVerdict(); err == nil && verdict != "yes" && (verdict != "limited" || line.GetKind() == "paid") {
		v.t.Fatalf("wallet %s played %v, but the verdict was %s", v.wallet, line, verdict)
	}
	return cmp.Or(codeOrNone(err), line.GetKind())
}

// TestPlayCheck_AgreesWithPlay requires that the named round gets the predicted response, that no
// cheaper round is accepted, and that after a "no" none is.
func TestPlayCheck_AgreesWithPlay(t *testing.T) {
	v := &visitor{t: t, rand: rand.New(rand.NewPCG(1, 2))}
	v.bench = newBench(t, oneshard.Operator, func(cfg *leader.Config) {
		cfg.Rand = rand.NewChaCha8([32]byte{})
		cfg.Suspended = func(_ string, _ wallet.Hash, mode string) (bool, error) { return mode == v.suspended, nil }
	})
	v.backOffice()
	seen := map[string]int{}
	for n := range tier.Small(100, 300) {
		v.wallet, v.currency = wallet.ID{2, byte(n), byte(n >> 8)}, oneOf(v, "EUR", "EUR", "EUR", "USD")
		v.apply(t, &wallet.OpenWallet{Operator: oneshard.Operator, Currency: v.currency, Wallet: v.wallet})
		v.favourite = oneOf(v, v.Modules...)
		if n%2 == 0 { // half of the players start with money, at a brand that offers everything
			v.serial++
			v.apply(t, &wallet.Operator{Operator: oneshard.Operator, Settings: &wallet.OperatorSettings{Revision: v.serial, Rules: wallet.JurisdictionRules{GameSwitchMS: oneOf[int64](v, 0, 60_000)}}})
			v.apply(t, v.payIn(20_000))
		}
		for range 20 {
			v.changeSomething()
			seen[v.compare()]++
		}
	}
	t.Log(seen)
	for _, outcome := range strings.Fields(`paid free open unlisted insufficient_funds not_offered stake_limit loss_limit time_limit
		player_blocked game_disabled mode_suspended other_game_active round_frozen`) {
		if seen[outcome] == 0 {
			t.Errorf("no attempt ended with %s", outcome)
		}
	}
}

func (b *bench) wantPlayCheck(t *testing.T, verdict, text string) {
	t.Helper()
	check := b.checkPlay(t).GetPlayCheck()
	texts := append([]string{check.GetSummary()}, check.GetUnchecked()...)
	for _, line := range check.GetRounds() {
		texts = append(texts, line.GetExplanation())
	}
	if check.GetVerdict() != verdict || !strings.Contains(strings.Join(texts, "\n"), text) {
		t.Errorf("the check says %v, want %s with %q", check, verdict, text)
	}
}

// oddCost is a game whose first mode has a whole cost only at multiples of 100.
type oddCost struct{ gamelogic.Game }

func (g oddCost) Manifest() *gamelogic.Manifest {
	m := *g.Game.Manifest()
	m.Modes = slices.Clone(m.Modes)
	m.Modes[0].CostX100 = 101
	return &m
}

type onlyModule struct{ game gamelogic.Game }

func (m onlyModule) Game([32]byte) gamelogic.Game { return m.game }

func TestPlayCheck_Explains(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	b.backOffice()
	var revision uint64
	offer := func(currency string, levelMinor int64, limits ...wallet.CostLimit) {
		revision++
		b.apply(t, &wallet.Operator{Operator: oneshard.Operator, Settings: &wallet.OperatorSettings{
			Revision: revision, Rules: wallet.JurisdictionRules{CostLimits: limits}, Catalogue: &wallet.OperatorCatalogue{
				Bets: []wallet.Bets{{Currency: currency, LevelsMinor: []int64{levelMinor}}}, Games: []wallet.OfferedGame{{Game: "harbor-lines"}},
			},
		}})
	}
	limit := func(kind wallet.LimitKind, value int64) {
		b.apply(t, &wallet.SetLimits{Wallet: b.wallet, Key: kind.String(), Currency: "EUR", Changes: []wallet.LimitChange{{Kind: kind, Value: value}}})
	}
	offer("USD", 20)
	b.wantPlayCheck(t, "no", "does not offer the game in EUR")
	offer("EUR", 20, wallet.CostLimit{Currency: "GBP", MaxRoundCostMinor: 200})
	b.wantPlayCheck(t, "no", "does not offer the game in EUR")
	offer("EUR", 20)
	b.wantPlayCheck(t, "yes", "A round for 0.20 EUR")

	b.restart(func(cfg *leader.Config) { cfg.ReplacedBy = func() string { return "restored" } })
	b.wantPlayCheck(t, "no", "cluster_replaced")
	b.restart(func(cfg *leader.Config) { cfg.Admit = func(req proto.Message) bool { return !leader.BeginsWork(req) } })
	b.wantPlayCheck(t, "no", "disk_full")
	b.restart(func(cfg *leader.Config) { cfg.Modules = onlyModule{} })
	b.wantPlayCheck(t, "unknown", "not ready to run the game")
	b.restart(func(cfg *leader.Config) { cfg.Modules = onlyModule{oddCost{b.lines(t)}} })
	b.wantPlayCheck(t, "no", "bad_stake")
	b.restart(nil)

	limit(wallet.SessionTime, 60_000)
	b.apply(t, &wallet.SyncLimits{Wallet: b.wallet, Siblings: []wallet.SharedLimits{{Sibling: wallet.Sibling{Wallet: wallet.ID{9}, Currency: "USD"}}}})
	b.wantPlayCheck(t, "unknown", "other wallets")
	limit(wallet.StakeCap, 10)
	b.wantPlayCheck(t, "no", "costs 0.20 EUR, and the player's stake cap is 0.10 EUR")

	b.wallet = b.Wallet(t, 2, oneshard.Operator, 15)
	b.wantPlayCheck(t, "no", "costs 0.20 EUR, and the balance is 0.15 EUR")
	if _, err := serve[proto.Message](b, b.grantRequest("harbor-lines"), ""); err != nil {
		t.Fatal(err)
	}
	b.wantPlayCheck(t, "limited", "A free round")
	b.apply(t, &wallet.SyncLimits{Wallet: b.wallet, Siblings: []wallet.SharedLimits{{Sibling: wallet.Sibling{Wallet: wallet.ID{9}, Currency: "USD", LimitedUntilMS: 1 << 42}}}})
	b.wantPlayCheck(t, "limited", "loss limit in USD, and needs one in EUR")
}

func TestPlayCheck_DoesNotSpeakForTheCasino(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(_ http.ResponseWriter, _ *http.Request, transactionType string) bool {
			t.Errorf("the check sent a transaction of type %s", transactionType)
			return false
		})
		p.wantPlayCheck(t, "unknown", "The casino was not asked")
		unconnected := p.bench
		unconnected.restart(nil)
		unconnected.wantPlayCheck(t, "no", "does not call the casino's wallet")

		// The ledger's own refusals are certain, whatever the casino would say.
		p.apply(t, &wallet.Block{Wallet: p.wallet, Key: "block", Person: "kim", Number: 1, Meta: wallet.Meta{Reason: "test"}, Copy: &wallet.BlockRecords{{ID: "b", Blocked: wallet.BlockedPlay}}})
		p.who = &edgereelv1.Principal{Operator: "nova", Roles: []string{"support"}}
		p.wantPlayCheck(t, "no", "has blocked the player")
	})
}
