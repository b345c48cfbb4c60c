package sim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
	"github.com/edgereel/edgereel/wallet"
)

// areaLoss is the loss of the last area, some time after it has stopped reaching the backup.
type areaLoss struct {
	seed  uint64
	areas int
	// survives is true if one disk does. heldAt is the step at which a jackpot win is interrupted.
	survives bool
	heldAt   string
}

func TestAreas_OneIsRestored(t *testing.T) {
	tier.CI(t)
	areaLoss{seed: 1, areas: 2, heldAt: wintrap.Drawn}.run(t)
}

func TestLong_AreasAreLostAndRestored(t *testing.T) {
	tier.Long(t)
	for seed := range uint64(8) {
		steps, draw := wintrap.Steps(), rand.New(rand.NewPCG(seed, 3))
		loss := areaLoss{seed: seed, areas: 2 + draw.IntN(2), survives: seed%2 == 0, heldAt: steps[draw.IntN(len(steps))]}
		t.Run(fmt.Sprint(loss), loss.run)
	}
}

// lossWorld has a brand in the first area and one in the last, each with players in both.
type lossWorld struct {
	*areaWorld
	areaLoss

	area      int
	far       string
	home, own lobby
	wallets   map[string]string
	sessions  map[string]*client.Session
	seamless  []load.Seat
}

func (l areaLoss) run(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var kept *backupDir
		var visitor string
		withWorld(t, ClusterConfig{Areas: l.areas, Seed: l.seed, SegmentRecords: 32, backedUp: true, seamless: true}, func(base *areaWorld) {
			w := l.populate(base)
			done, steps, anna := make(chan struct{}), make(chan int, 1), w.sessions["anna"]
			w.running.Go(func() { steps <- w.playUntil(done, anna) })
			w.loseArea()
			var survivors []int
			if l.survives {
				survivors = membersOf(w.area)[l.seed%3:][:1]
			}
			result, dir := w.restoreArea(w.area, survivors...)
			w.checkOldHosts()
			w.startRestored(w.area, dir)
			w.checkAreas(3*l.areas, l.areas)
			w.checkPlayers(result)
			w.checkSeamless()
			w.checkLedger(done, steps)
			w.must(w.backUpNow(w.ctx, w.admin().Client))
			kept, visitor = w.backup, w.wallets["visitor"]
		})
		// The backup has continued, and can restore the whole cluster.
		from := &backupDir{filepath.Join(t.TempDir(), "backup"), kept.key}
		if err := os.CopyFS(from.path, os.DirFS(kept.path)); err != nil {
			t.Fatal(err)
		}
		withWorld(t, ClusterConfig{SegmentRecords: 32, restoreFrom: from}, func(w *areaWorld) {
			w.must(w.lobby(brandIn(continents.Areas[l.areas-1]), w.connect("eu-west")).checkExcluded("visitor", visitor))
		})
	})
}

func (l areaLoss) populate(base *areaWorld) *lossWorld {
	area := l.areas - 1
	w := &lossWorld{areaWorld: base, areaLoss: l, area: area, far: continents.AreaRegions[area][0], wallets: map[string]string{}, sessions: map[string]*client.Session{}}
	w.home, w.own = w.lobby(operatorName, w.connect("eu-west")), w.lobby(brandIn(continents.Areas[area]), w.connect(w.far))
	w.await("the brands exist", func() error { _, err := w.own.open("local", w.far); return err })
	var err error
	w.seamless, err = w.casino.openSeats(w.ctx, w.Cluster, w.home.players, 2, []string{"eu-west", w.far})
	w.must(err)
	w.casino.network.SetShare(0)
	w.must(w.offerJackpots(w.ctx, w.home.players))
	w.seat(w.home, "anna", "eu-west")
	w.seat(w.home, "traveller", w.far)
	w.seat(w.home, "winner", w.far)
	w.seat(w.own, "local", w.far)
	w.seat(w.own, "visitor", "eu-west")
	w.play("winner", 80)
	w.must(w.playSeamless(1))
	return w
}

func (w *lossWorld) seat(l lobby, player, home string) {
	w.t.Helper()
	var err error
	w.wallets[player], w.sessions[player], err = l.seat(player, home)
	w.must(err)
}

func (w *lossWorld) play(player string, steps int) {
	w.t.Helper()
	for range steps {
		w.must(nextStep(w.ctx, w.sessions[player]))
	}
}

// playSeamless plays a round in a new session, in the first area (0) or the last (1).
func (w *lossWorld) playSeamless(i int) error {
	seat, operator := w.seamless[i], w.lobby(seamlessOperator, w.home.players)
	euro, _ := wallet.LookUpCurrency(currency)
	issued, err := operator.IssuePlayerToken(w.ctx, &edgereelv1.IssuePlayerTokenRequest{
		Player: seat.Player, Wallet: seat.Wallet, TtlSeconds: 600, CasinoToken: w.casino.books.Deposit(seat.Player, euro, stakeMinor),
	})
	if err != nil {
		return err
	}
	session, err := w.home.players.Player(issued.GetToken(), seat.Wallet).Sit(w.ctx, areaGame, fmt.Sprint("seed-", w.visitors.serial.Add(1)))
	for more := true; more && err == nil; more = session.OpenRound() != nil {
		err = nextStep(w.ctx, session)
	}
	return err
}

func (w *lossWorld) balance(l lobby, player string) int64 {
	w.t.Helper()
	res, err := l.GetWallet(w.ctx, w.wallets[player], false)
	w.must(err)
	return res.GetWallet().GetBalanceMinor()
}

// loseArea makes calls that the backup of the last area never gets, and then kills that area.
func (w *lossWorld) loseArea() {
	w.must(w.backUpNow(w.ctx, w.admin().Client))
	_, done, err := w.openArea(w.area)
	if done(); !strings.Contains(fmt.Sprint(err), "is running") {
		w.t.Fatalf("the restore of a healthy area: %v", err)
	}
	blocker := filepath.Join(w.t.TempDir(), "file")
	w.must(os.WriteFile(blocker, nil, 0o600))
	w.restartWithTarget(w.area, filepath.Join(blocker, "unreachable"))
	w.must(w.Recovered(w.ctx, time.Minute))
	w.must(w.own.exclude("visitor"))
	w.must(w.home.exclude("traveller"))
	w.seat(w.own, "orphan", "eu-west")
	w.must(load.Deposit(w.ctx, w.own.Operator, w.wallets["local"], "late", currency, fundsMinor))
	w.play("winner", 80)
	release := w.jackpots.trap.Set(w.heldAt)
	defer release()
	stop, winner := make(chan struct{}), w.sessions["winner"]
	defer close(stop)
	w.running.Go(func() {
		for nextStep(w.ctx, winner) == nil {
			select {
			case <-stop:
				return
			default:
			}
		}
	})
	w.eventually("a win is held", func() error {
		if len(w.jackpots.trap.Held()) == 0 {
			return fmt.Errorf("none is at %q", w.heldAt)
		}
		return nil
	})
	w.Kill(0, membersOf(w.area)...)
}

// checkOldHosts starts the old hosts where they reach the backup and the casinos, but no other area.
func (w *lossWorld) checkOldHosts() {
	w.cutOff(true, w.area)
	defer w.cutOff(false, w.area)
	heads := func() (all []string) {
		for _, i := range membersOf(w.area) {
			files, _ := filepath.Glob(filepath.Join(w.backup.path, clusterName, "*", "heads", w.members[i].Name+".json"))
			for _, file := range files {
				text, err := os.ReadFile(file)
				w.must(err)
				all = append(all, string(text))
			}
		}
		return all
	}
	before := heads()
	w.restartWithTarget(w.area, w.backup.path)
	defer w.Kill(0, membersOf(w.area)...)
	old := w.lobby(brandIn(continents.Areas[w.area]), w.connect(w.far, w.far+"-1"))
	w.eventually("an old host refuses a deposit", func() error {
		_, err := old.Deposit(w.ctx, &edgereelv1.DepositRequest{Wallet: w.wallets["local"], TransactionId: "at-an-old-host", AmountMinor: 1, Currency: currency})
		if err == nil {
			w.t.Fatal("an old host has taken a deposit")
		}
		if strings.Contains(err.Error(), "has been restored") {
			return nil
		}
		return err
	})
	if wait.For(w.ctx, 5*time.Second); len(before) == 0 || !slices.Equal(before, heads()) {
		w.t.Error("the old hosts have changed the backup")
	}
}

func (w *lossWorld) checkPlayers(result *restore.Result) {
	t := w.t
	if hasLate := w.balance(w.own, "local") > fundsMinor*3/2; hasLate != w.survives {
		t.Errorf("the deposit that only the disks had is restored: %t", hasLate)
	}
	w.must(w.own.checkExcluded("visitor", w.wallets["visitor"]))
	w.must(w.home.checkExcluded("traveller", w.wallets["traveller"]))
	blocked := func(l lobby, player string) bool {
		res, err := l.GetWallet(w.ctx, w.wallets[player], false)
		w.must(err)
		return res.GetBlock().GetPlay()
	}
	w.await("the blocks are in force", func() error {
		got := []bool{blocked(w.own, "visitor"), blocked(w.home, "traveller"), blocked(w.own, "orphan"), blocked(w.own, "local"), blocked(w.home, "anna")}
		if want := []bool{true, true, false, false, false}; !slices.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
	again, err := w.own.OpenWallet(w.ctx, &edgereelv1.OpenWalletRequest{Player: "orphan", Currency: currency, HomeRegion: "eu-west"})
	if w.must(err); again.GetWallet().GetWallet() != w.wallets["orphan"] || result.UnclaimedWallets != 0 {
		t.Errorf("the repeated registration returns %v, and %d wallets are listed as unclaimed", again.GetWallet(), result.UnclaimedWallets)
	}
	if err := nextStep(w.ctx, w.sessions["local"]); client.CodeOf(err) != "token_revoked" {
		t.Errorf("a step with a token from before the restore: %v", err)
	}
	w.must(w.own.visit("newcomer"))
	w.seat(w.home, "second-winner", w.far)
	w.play("second-winner", 80)
}

// checkSeamless expects only the restored shards to hold the outbox, until it is resumed.
func (w *lossWorld) checkSeamless() {
	w.must(w.playSeamless(0))
	if err := w.playSeamless(1); !strings.Contains(fmt.Sprint(err), "resume") {
		w.t.Errorf("a seamless bet in the restored area: %v", err)
	}
	_, err := w.home.SetBrand(w.ctx, &edgereelv1.SetBrandRequest{Operator: seamlessOperator, ResumeOutbox: true, Reason: "restored"})
	w.must(err)
	w.must(w.playSeamless(1))
}

// checkLedger stops the first area's player, and verifies every journal and pot.
func (w *lossWorld) checkLedger(done chan struct{}, steps chan int) {
	if close(done); <-steps < 20 {
		w.t.Error("the first area hardly played")
	}
	var names []string
	for _, m := range w.members {
		names = append(names, m.Name)
	}
	reach := w.connect("eu-west")
	prizes.AwaitIdle(w.ctx, reach, names, w.operatorToken)
	played, err := modules()
	w.must(err)
	report, err := verify.Ledger(w.ctx, verify.Config{Client: reach, Nodes: names, Token: w.operatorToken, Modules: played})
	w.must(err)
	if !report.OK || len(report.Problems) > 0 || report.Jackpots == nil || report.Jackpots.Wins == 0 {
		w.t.Fatalf("the verdict has the problems %v, and the jackpots %+v", report.Problems, report.Jackpots)
	}
	if lost := strings.Contains(fmt.Sprint(report.Jackpots.Notes), "undid prizes"); !lost && !w.survives {
		w.t.Errorf("the notes on the jackpots are %q", report.Jackpots.Notes)
	}
}
