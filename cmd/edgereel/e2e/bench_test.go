//go:build unix

package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// bench runs a benchmark for a moment: what it judges, it judges itself, and
// its figures only have to be there.
func bench(t *testing.T, report any, args ...string) {
	t.Helper()
	bin, home, data := program(t), t.TempDir(), t.TempDir()
	cmd := exec.CommandContext(t.Context(), bin, append([]string{"bench", args[0], "--json", "--data", data}, args[1:]...)...)
	cmd.Env = environment(home)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := json.Unmarshal(out, report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if left, err := os.ReadDir(data); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if _, err := os.Stat(home + "/.cache/edgereel/last-dev"); err == nil {
		t.Error("the benchmark's cluster is what other verbs fall back to")
	}
}

func TestBench_Spins(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	var r struct {
		Schema     int     `json:"schema"`
		Rounds     int     `json:"rounds"`
		RoundsPerS float64 `json:"rounds_per_s"`
		P50MS      float64 `json:"p50_ms"`
		P99MS      float64 `json:"p99_ms"`
		Verified   int     `json:"verified"`
	}
	bench(t, &r, "spins", "--players", "3", "--seconds", "1", "--replay", "--jackpot")
	if r.Schema != 1 || r.Rounds < 1 || r.RoundsPerS <= 0 || r.P50MS <= 0 || r.P99MS < r.P50MS || r.Verified < r.Rounds {
		t.Errorf("%+v", r)
	}
}

func TestBench_Failover(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	var r struct {
		Schema   int       `json:"schema"`
		Kills    int       `json:"kills"`
		MedianMS float64   `json:"median_ms"`
		MaxMS    float64   `json:"max_ms"`
		Each     []float64 `json:"each_ms"`
		Verified int       `json:"verified"`
	}
	// Most shards have no player, and one region has none.
	bench(t, &r, "failover", "--kills", "3", "--how", "cut", "--rtt", "4", "--players", "2", "--shards", "12")
	if r.Schema != 1 || r.Kills != 3 || len(r.Each) != 3 || r.MedianMS <= 0 || r.MaxMS < r.MedianMS || r.Verified < 1 {
		t.Errorf("%+v", r)
	}
}

func TestBench_FailoverOwnClients(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	var r struct {
		Impact    struct{ Before, After struct{ Players int } }
		PerSecond []any `json:"per_second"`
		Verified  int
	}
	bench(t, &r, "failover", "--own-clients", "--players", "6", "--pause", "0.2", "--seconds", "5")
	if r.Impact.Before.Players != 6 || r.Impact.After.Players != 6 || len(r.PerSecond) != 5 || r.Verified < 12 {
		t.Errorf("%+v", r)
	}
}

func TestBench_Backup(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	var r struct{ Sizes []map[string]float64 }
	bench(t, &r, "backup", "--wallets", "3000", "--clients", "32", "--pairs", "2", "--seconds", "0.5")
	if len(r.Sizes) != 1 || r.Sizes[0]["wallets"] != 3000 || r.Sizes[0]["serving_ms"] <= r.Sizes[0]["restore_ms"] {
		t.Fatalf("%+v", r)
	}
	for name, value := range r.Sizes[0] {
		if value <= 0 && runtime.GOOS == "linux" {
			t.Errorf("%s was not measured", name)
		}
	}
}

func TestBench_Analytics(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	database := servers.Postgres(t).URL
	psql := func(query string) string {
		out, err := exec.CommandContext(t.Context(), "psql", "--no-psqlrc", "--csv", "--tuples-only", "-c", query, database).Output()
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return string(out)
	}
	psql("CREATE TABLE rounds AS SELECT 'existing' AS round")
	const content = "SELECT round, (SELECT count(*) FROM pg_class), (SELECT count(*) FROM pg_namespace) FROM rounds"
	before := psql(content)
	var r struct {
		CatchUps         []map[string]float64 `json:"catch_ups"`
		Cost, Visibility map[string]float64
		Months           []struct{ Reports []any }
	}
	bench(t, &r, "analytics", "--database", database+"&search_path=public&options=-c%20search_path%3Dpublic",
		"--players", "32", "--history-rounds", "1000", "--pairs", "1", "--run-rounds", "500", "--samples", "2", "--month-rounds", "5000")
	if len(r.CatchUps) != 1 || r.CatchUps[0]["events"] < 1000 || r.Visibility["median_ms"] <= 0 || len(r.Months) != 1 || len(r.Months[0].Reports) == 0 {
		t.Fatalf("%+v", r)
	}
	if runtime.GOOS == "linux" && (r.Cost["ratio"] <= 0 || r.CatchUps[0]["peak_bytes"] <= 0) {
		t.Errorf("CPU time or memory was not measured: %+v", r)
	}
	if after := psql(content); after != before {
		t.Errorf("the database had %q, and now has %q", before, after)
	}
}
