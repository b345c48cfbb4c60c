//go:build unix

package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// reportedPlay is the part of `play --json` that the reports must reproduce.
type reportedPlay struct {
	Rounds     int64  `json:"rounds"`
	StakeMinor int64  `json:"stake_total_minor"`
	WinMinor   int64  `json:"win_total_minor"`
	LastRound  string `json:"last_round"`
}

func (c *cluster) awaitRevenue(want reportedPlay) {
	c.t.Helper()
	var last result
	poll.UntilOrReport(c.t, func() string { return fmt.Sprintf("the revenue is %+v, want %+v", last, want) }, time.Minute, func() bool {
		var res edgereelv1.GetRevenueResponse
		last = c.run("report", "revenue", "--json")
		return json.Unmarshal([]byte(last.stdout), &res) == nil && slices.ContainsFunc(res.GetTotals(), func(r *edgereelv1.RevenueRow) bool {
			return r.GetRounds() == want.Rounds && r.GetTurnoverMinor() == want.StakeMinor && r.GetGgrMinor() == want.StakeMinor-want.WinMinor
		})
	})
}

// reportsAs issues a token and returns a function that runs `edgereel report` with it.
func (c *cluster) reportsAs(tokenArgs string) func(args string) result {
	c.t.Helper()
	var issued struct{ Token string }
	c.ask(&issued, strings.Fields("cluster issue-token "+tokenArgs)...)
	file, path := c.readFile(), filepath.Join(c.dir, rand.Text()+".json")
	file.OperatorToken = issued.Token
	if err := clusterfile.Write(path, file); err != nil {
		c.t.Fatal(err)
	}
	return func(args string) result {
		return c.runAny(append(strings.Fields("report "+args), "--cluster", path)...)
	}
}

func wantReport(t *testing.T, got result, code int, part string) {
	t.Helper()
	if got.code != code || !strings.Contains(got.stdout+got.stderr, part) {
		t.Errorf("want exit code %d and %q, got %+v", code, part, got)
	}
}

// checkRoundsOfPlayer names a player whom the cluster file does not list.
func (c *cluster) checkRoundsOfPlayer(brand func(args string) result) {
	c.t.Helper()
	wantReport(c.t, brand("rounds yuki"), 1, "unknown_player")
	open := &edgereelv1.OpenWalletRequest{Player: "yuki", Currency: "EUR", HomeRegion: "eu-west"}
	if _, err := c.client.Operator(c.file.OperatorToken).OpenWallet(c.t.Context(), open); err != nil {
		c.t.Fatal(err)
	}
	wantReport(c.t, brand("rounds yuki"), 0, "No activity")
	wantReport(c.t, brand("rounds "+strings.Repeat("0", 32)), 1, "unknown_wallet")
	other := c.reportsAs("zoe --operator zenith --role operator")
	wantReport(c.t, other("rounds "+c.file.Wallet("demo-eu")), 1, "wrong_operator")
}

func TestReports(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c := startCluster(t, t.TempDir())
	var played reportedPlay
	c.ask(new(any), "operator", "create", "zenith", "--jurisdiction", "demo", "--time-zone", "Pacific/Kiritimati", "--reason", "test")
	c.ask(new(any), "operator", "set", "zenith", "--currency", "BTC", "--decimals", "8", "--max-stake-minor", "100000", "--reason", "test")
	c.ask(new(any), "wallet", "deposit", "demo-eu", "--transaction", "=1+1", "--amount", "150", "--reason", "test")
	c.ask(&played, "play", "--game", "comet-spins", "--rounds", "60")
	c.awaitRevenue(played)

	var round edgereelv1.GetRoundResponse
	c.ask(&round, "report", "round", played.LastRound)
	if len(round.GetSteps()) == 0 || len(round.GetSteps()[0].GetOutput()) == 0 || round.GetRound().GetMode() != "base" {
		t.Errorf("the round lacks its mode or its screens: %v", &round)
	}
	var returns edgereelv1.GetReturnsResponse
	c.ask(&returns, "report", "rtp")
	if rows := returns.GetRows(); len(rows) != 1 || rows[0].GetBandLow() >= rows[0].GetDeclaredRtp() || rows[0].GetBandHigh() <= rows[0].GetDeclaredRtp() {
		t.Errorf("the band does not contain the declared return: %v", rows)
	}

	c.checkDocumentedResponses(round.GetRound())

	brand := c.reportsAs("carla --operator demo --role operator")
	wantReport(t, brand("transactions --id =1+1 --csv"), 0, "\n'=1+1,,deposit,demo,")
	wantReport(t, brand("rounds "+round.GetRound().GetWallet()), 0, played.LastRound)
	c.checkRoundsOfPlayer(brand)
	wantReport(t, brand("large-wins"), 0, "comet-spins")
	wantReport(t, brand("large-wins --currency EUR --min-win 1 --limit 1"), 0, "Raise --limit")
	wantReport(t, brand("free-rounds --by hour,brand"), 0, "FREE WINS")
	wantReport(t, brand("liability"), 0, "No activity")
	wantReport(t, brand("reconciliation --day today"), 0, "CLOSING")
	wantReport(t, brand("reconciliation --day today --final"), 11, "Provisional")
	wantReport(t, brand("reconciliation --by month"), 0, "CLOSING ESCROW")
	wantReport(t, brand("reconciliation --month 2024-02 --by month --final --csv"), 0, "Final for 2024-02-01 to 2024-02-29")
	wantReport(t, brand("revenue --by month,game --no-players --game comet-spins"), 0, "MONTH")
	wantReport(t, brand("revenue --month 2024-13"), 2, "is not a month")
	wantReport(t, brand("liability --day today --final"), 11, "Provisional")
	wantReport(t, brand("revenue --game harbor-lines"), 0, "No activity")
	wantReport(t, brand("revenue --game comet-spin"), 1, "unknown_game")
	wantReport(t, brand("revenue --currency jpy"), 0, "No activity")
	wantReport(t, brand("revenue --day 2024-02-01 --final --currency EURO"), 1, "unknown_currency")
	wantReport(t, brand("reconciliation --currency BTC"), 1, "unknown_currency")
	wantReport(t, brand("liability --undelivered --currency EURO"), 1, "unknown_currency")

	c.checkCorrections(brand)
	c.checkJackpotReports(brand)

	other := c.reportsAs("omar --operator zenith --role auditor")
	wantReport(t, other("revenue"), 0, "No activity")
	wantReport(t, other("jackpots"), 0, "No activity")
	wantReport(t, other("jackpots --operator demo"), 1, "wrong_operator")
	wantReport(t, other("reconciliation --currency BTC"), 0, "No activity")
	wantReport(t, other("liability --undelivered --currency btc"), 0, "Nothing is undelivered")
	wantReport(t, c.run("report", "revenue", "--currency", "BTC"), 0, "No activity")
	wantReport(t, other("round "+played.LastRound), 1, "unknown_round")

	studio := c.reportsAs("paul --studio edgereel --role studio")
	wantReport(t, studio("revenue --by game"), 0, "comet-spins")
	wantReport(t, studio("large-wins"), 1, "wrong_role")
	wantReport(t, studio("rtp --game comet-spin"), 1, "unknown_game")
	wantReport(t, c.reportsAs("ci --role studio --all-studios")("revenue --by game"), 0, "No activity")

	_, err := openDatabase(t, "sqlite", filepath.Join(c.dir, "dev-analytics", "analytics.db")).ExecContext(t.Context(), "DELETE FROM transactions WHERE transaction_id = '=1+1'")
	if err != nil {
		t.Fatal(err)
	}
	wantReport(t, brand("transactions --csv"), 11, "were deleted")
}

// checkJackpotReports plays two rounds that are certain to win, and then funds the pot.
func (c *cluster) checkJackpotReports(report func(args string) result) {
	path := filepath.Join(c.home, "jackpots.yaml")
	write(c.t, path, []byte("jackpots: [{id: sure, currency: EUR, games: [harbor-lines], tiers: [{name: mini, rate_ppm: 15000, seed_minor: 1, odds_minor: 100}]}]"))
	c.ask(new(any), "operator", "catalogue", "set", "demo", path, "--reason", "test")
	var played reportedPlay
	c.ask(&played, "play", "--game", "harbor-lines", "--stake", "100", "--rounds", "2")
	for _, person := range []string{"ann", "ben"} {
		_, err := c.client.Operator(c.file.OperatorToken).AdjustJackpot(c.t.Context(), &edgereelv1.AdjustJackpotRequest{Person: person, Reason: "test", Adjustment: &edgereelv1.JackpotAdjustment{
			Id: "launch", AmountMinor: 5000, To: &edgereelv1.JackpotPotId{Operator: "demo", Pool: "sure", Currency: "EUR", Tier: "mini"},
		}})
		if err != nil {
			c.t.Fatal(err)
		}
	}
	var last result
	poll.UntilOrReport(c.t, func() string { return fmt.Sprintf("the jackpots are %+v", last) }, time.Minute, func() bool {
		var res edgereelv1.GetJackpotReportResponse
		var sum [4]int64
		last = report("jackpots --json")
		err := json.Unmarshal([]byte(last.stdout), &res)
		for _, r := range res.GetRows() { // midnight may pass
			sum = [4]int64{sum[0] + r.GetContributionsMinor(), sum[1] + r.GetSeedsMinor(), sum[2] + r.GetPrizesMinor(), r.GetClosingMinor()}
		}
		return err == nil && sum == [4]int64{3, 2, -5, 5000}
	})
	wantReport(c.t, report("jackpots --by month --csv"), 0, ",50.00,0.00,50.00,")
	wantReport(c.t, report("jackpots --day 2024-02-01 --final"), 0, "No activity")
	wantReport(c.t, report("liability"), 0, "50.00")
	wantReport(c.t, report("revenue"), 0, "JACKPOT WINS")
	wantReport(c.t, report("round "+played.LastRound), 0, "jackpot prize of 0.03")
	wantReport(c.t, report("round --csv "+played.LastRound), 0, ",pay_jackpot,")
}

// checkCorrections books each kind of correction. The won dispute exceeds the balance, so it leaves a debt at first.
func (c *cluster) checkCorrections(report func(args string) result) {
	for _, payment := range []string{
		"deposit demo-eu --transaction in --amount 7777",
		"withdraw demo-eu --transaction out --amount 4444",
		"chargeback demo-eu --transaction won --amount 90000000 --approver ben",
		"chargeback demo-eu --transaction lost --amount 300 --approver ben",
		"reverse demo-eu --transaction in-back --original in --approver ben",
		"reverse demo-eu --transaction out-back --original out --approver ben",
		"reverse demo-eu --transaction won-back --original won --approver ben",
		"correct demo-eu --transaction fee --amount=-900 --approver ben",
	} {
		c.ask(new(any), strings.Fields("wallet "+payment+" --reason test")...)
	}
	var last result
	poll.UntilOrReport(c.t, func() string { return fmt.Sprintf("the corrections are %+v", last) }, time.Minute, func() bool {
		var res edgereelv1.GetReconciliationResponse
		last = report("reconciliation --currency EUR --json")
		return json.Unmarshal([]byte(last.stdout), &res) == nil && correctionsOf(&res) == corrections{-4533, -300, -900, -7777, 4444}
	})
	wantReport(c.t, report("reconciliation"), 0, "CHARGEBACKS")
	wantReport(c.t, report("transactions --id won-back --csv"), 0, ",chargeback,false\n")
}

type corrections struct{ all, chargebacks, manual, reversedDeposits, reversedWithdrawals int64 }

// correctionsOf adds up all rows, because a test can run past midnight.
func correctionsOf(res *edgereelv1.GetReconciliationResponse) (sum corrections) {
	for _, row := range res.GetRows() {
		sum.all += row.GetCorrectionsMinor()
		sum.chargebacks += row.GetChargebacksMinor()
		sum.manual += row.GetManualCorrectionsMinor()
		sum.reversedDeposits += row.GetReversedDepositsMinor()
		sum.reversedWithdrawals += row.GetReversedWithdrawalsMinor()
	}
	return sum
}

// Two instances copy the same cluster into one database during play, and are killed in turn.
func TestLong_ReportsSurviveKills(t *testing.T) {
	tier.Long(t)
	c, postgres := startCluster(t, t.TempDir()), servers.Postgres(t)
	config := filepath.Join(c.dir, "second.yaml")
	if err := os.WriteFile(config, fmt.Appendf(nil, "cluster: cluster.json\nadmin: 127.0.0.1:0\ndatabase: %q\n", postgres.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	start := func() *process { return launch(t, c.command("analytics", "run", "--config", config), syscall.SIGKILL) }
	shell := newReader(t, c.bin)
	stored := func() string {
		out, _ := shell.command(block{script: `psql "$URL" -Atc "SELECT count(*), sum(cost_minor), sum(win_minor) FROM rounds
			UNION SELECT sum(rounds), sum(turnover_minor), sum(wins_minor) FROM daily_totals"`}, "URL="+postgres.URL).Output() // it fails until the tables exist
		return string(out)
	}
	instances := [2]*process{start(), start()}
	var total reportedPlay
	for i := range 6 {
		before := stored()
		play := launch(t, c.command("play", "--game", "comet-spins", "--rounds", "400", "--json"), syscall.SIGKILL)
		poll.Until(t, "nothing is stored", time.Minute, func() bool { return stored() != before })
		instances[i%2].end(t, syscall.SIGKILL)
		instances[i%2] = start()
		var played reportedPlay
		if !play.await(commandLimit) || json.Unmarshal([]byte(play.stdout.String()), &played) != nil {
			t.Fatalf("play failed: %s", play.stderr.String())
		}
		total = reportedPlay{Rounds: total.Rounds + played.Rounds, StakeMinor: total.StakeMinor + played.StakeMinor, WinMinor: total.WinMinor + played.WinMinor}
	}
	want := fmt.Sprintf("%d|%d|%d\n", total.Rounds, total.StakeMinor, total.WinMinor)
	poll.UntilOrReport(t, func() string { return "the database has " + stored() + "want " + want }, time.Minute, func() bool { return stored() == want })
	c.awaitRevenue(total)
}

// runReportGuide runs docs/data/reports.md, and checks that every tool shows the revenue of the
// rounds that were played.
func (r *reader) runReportGuide(blocks []block) {
	tier.Long(r.t)
	r.env = append(r.env, "DATABASE_URL="+servers.Postgres(r.t).URL, "DUCKDB="+servers.DuckDB(r.t))
	await := func(b block, figure string) {
		var out []byte
		b.script = strings.Replace(b.script, "duckdb ", `"$DUCKDB" `, 1)
		poll.UntilOrReport(r.t, func() string { return fmt.Sprintf("line %d does not show %q:\n%s", b.line, figure, out) }, time.Minute, func() bool {
			var err error
			out, err = r.command(b).CombinedOutput()
			return err == nil && (figure == "" || slices.Contains(strings.Fields(string(out)), figure))
		})
	}
	var played reportedPlay
	for _, b := range blocks {
		switch ggrMinor := played.StakeMinor - played.WinMinor; {
		case b.kind == "dev":
			r.startDev(b)
		case strings.HasPrefix(b.script, "edgereel play"):
			out, err := r.command(block{script: strings.TrimSpace(b.script) + " --json"}).Output()
			if err != nil || json.Unmarshal(out, &played) != nil {
				r.t.Fatalf("line %d: %v\n%s", b.line, err, out)
			}
		case strings.Contains(b.script, "report revenue"):
			await(b, fmt.Sprintf("%.2f", float64(ggrMinor)/100))
		case strings.Contains(b.script, "ggr_minor"):
			await(b, fmt.Sprint(ggrMinor))
		default:
			await(b, "")
		}
	}
	r.stopDev()
}
