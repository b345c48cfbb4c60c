//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// revenueQuery matches a query of the manual whose last column is the revenue.
var revenueQuery = regexp.MustCompile("(?:-c \"|```sql\n)([^\"`]* AS (?:ggr|revenue)_minor[^\"`]*)")

func TestLong_ReportsAgreeWithTheManualsQueries(t *testing.T) {
	tier.Long(t)
	r := newReader(t, program(t))
	r.env = append(r.env, "DATABASE_URL="+servers.Postgres(t).URL, "DUCKDB="+servers.DuckDB(t))
	r.run(block{script: `mkdir lake; echo '{database: {env: DATABASE_URL}, parquet: {url: lake, flush_interval: 1s}}' > sinks.yaml`})
	r.startDev(block{kind: "dev", script: "edgereel dev --data demo --analytics sinks.yaml\n"})
	defer r.stopDev()
	r.winFreeRound()
	ggrMinor := r.revenueAfterJackpot()
	pages, err := filepath.Glob(filepath.Join(docsDir, "*", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	queries := 0
	for _, page := range pages {
		for _, query := range revenueQuery.FindAllStringSubmatch(string(readFile(t, page)), -1) {
			queries++
			tool := `psql "$DATABASE_URL" --csv -t`
			if strings.Contains(query[1], ".parquet") {
				tool = `"$DUCKDB" -csv -noheader`
			}
			var out []byte
			poll.UntilOrReport(t, func() string { return fmt.Sprintf("the report has %d, but %s returns\n%s", ggrMinor, page, out) }, time.Minute, func() bool {
				out, err = r.command(block{script: tool + ` -c "$QUERY"`}, "QUERY="+query[1]).CombinedOutput()
				return err == nil && sumLastColumn(string(out)) == ggrMinor
			})
		}
	}
	if queries < 4 {
		t.Errorf("only %d queries were found", queries)
	}
}

func sumLastColumn(csv string) (sum int64) {
	for row := range strings.FieldsSeq(csv) {
		n, _ := strconv.ParseInt(row[strings.LastIndex(row, ",")+1:], 10, 64) // NULL counts as 0
		sum += n
	}
	return sum
}

func (r *reader) winFreeRound() {
	r.t.Helper()
	r.run(block{script: `edgereel wallet free-rounds grant "$WALLET" --id spring --game harbor-lines --rounds 200 --stake 100 --reason offer --expires ` +
		time.Now().AddDate(0, 0, 7).Format(time.DateOnly)})
	cfg, err := r.file.ClientConfig()
	if err != nil {
		r.t.Fatal(err)
	}
	c, err := client.New(r.t.Context(), cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	defer c.Close()
	session, err := c.Player(r.file.Players[0].Token, r.file.Players[0].Wallet).Sit(r.t.Context(), "harbor-lines", "luck")
	for step := new(edgereelv1.PlayResponse); err == nil && step.GetWinMinor() == 0; {
		step, err = session.Play(r.t.Context(), client.Bet{Mode: "base", StakeMinor: 100, GrantID: "spring"})
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// revenueAfterJackpot plays until the report has a jackpot win, and returns its GGR.
func (r *reader) revenueAfterJackpot() (ggrMinor int64) {
	r.t.Helper()
	var turnoverMinor int64
	for range 40 {
		var played reportedPlay
		out, err := r.command(block{script: "edgereel play --game comet-spins --rounds 200 --json"}).Output()
		if err != nil || json.Unmarshal(out, &played) != nil {
			r.t.Fatalf("%v\n%s", err, out)
		}
		turnoverMinor += played.StakeMinor
		ggrMinor += played.StakeMinor - played.WinMinor
		var report edgereelv1.GetRevenueResponse
		poll.UntilOrReport(r.t, func() string { return fmt.Sprintf("the report lacks the GGR %d: %s", ggrMinor, out) }, time.Minute, func() bool {
			out, err = r.command(block{script: "edgereel report revenue --by brand --json"}).Output()
			return err == nil && json.Unmarshal(out, &report) == nil && len(report.GetRows()) == 1 &&
				report.GetRows()[0].GetTurnoverMinor() == turnoverMinor && report.GetRows()[0].GetGgrMinor() == ggrMinor
		})
		if report.GetRows()[0].GetJackpotWinsMinor() > 0 {
			return ggrMinor
		}
	}
	r.t.Fatal("nobody won a jackpot")
	return 0
}
