package drill_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestPlayerExclude_ListFromASpreadsheet(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", ""), "--out", dir)
		c, players := startCluster(t, dir), []string{"0077001", "1277003", "McKay", "José", "user", "07", "7"}
		for i, player := range players {
			c.open(player, regions[i%len(regions)])
		}
		command := func(lines string, flags ...string) []string {
			path := filepath.Join(dir, "list.txt")
			check(t, os.WriteFile(path, []byte(strings.ReplaceAll(lines, "|", "\r\n")), 0o600))
			return append([]string{"player", "import-exclusions", path, "--until", "forever", "--person", "ben", "--reason", "register", "--cluster", c.file}, flags...)
		}
		wantBlocked := func(want ...string) {
			t.Helper()
			for _, player := range append([]string{"newcomer"}, players...) {
				if blocks := must(c.ListBlocks(t.Context(), player))(t).GetBlocks(); (len(blocks) > 0) != slices.Contains(want, player) {
					t.Errorf("%s has the blocks %v", player, blocks)
				}
			}
		}
		wantOutput := func(code int, args []string, want string) {
			t.Helper()
			if out, _ := run(t, code, args...); !strings.Contains(out, want) {
				t.Errorf("want %q in:\n%s", want, out)
			}
		}
		type report struct {
			Players  int
			IDs      []string `json:"without_wallet_ids"`
			Doubtful []struct {
				ID      string
				Similar []string
			}
		}

		const spoiled = "Customer ID|77001|1277003|MCKAY|Jose\u0301|newcomer"
		const want = "{6 [Customer ID 77001 MCKAY Jose\u0301 newcomer] [{77001 [0077001]} {MCKAY [McKay]} {Jose\u0301 [José]}]}"
		for _, flags := range [][]string{{"--dry-run"}, nil} {
			wantBlocked()
			if got := fmt.Sprint(runJSON[report](t, cli.ExitVerdict, command(spoiled, flags...)...)); got != want {
				t.Errorf("with %q, got %s, want %s", flags, got, want)
			}
		}
		wantOutput(cli.ExitVerdict, command("newcomer|1277003"), "No wallet: newcomer\nThese ids could not be checked")
		wantBlocked("1277003", "newcomer")
		wantOutput(cli.ExitVerdict, command("77001", "--allow-unknown-player"), `NOT EXCLUDED: "0077001"`)
		wantOutput(0, command("newcomer|1277003", "--allow-unknown-player"), "Players excluded: 2 (1 without a wallet).\n")
		wantOutput(0, command("77001", "--allow-similar", "--allow-unknown-player"), `NOT EXCLUDED: "0077001"`)
		run(t, cli.ExitUsage, command("user|1.23457E+11", "--allow-similar")...)
		var long strings.Builder
		for i := range 1000 {
			fmt.Fprintf(&long, "x%0127d|", i)
		}
		wantOutput(cli.ExitVerdict, command(long.String()+"jose", "--dry-run"), `The list has "jose"`)
		wantBlocked("1277003", "newcomer")

		wantOutput(0, command("user|77001|0077001|McKay|José|7", "--allow-unknown-player"), `means "7" and not "07"`)
		wantBlocked("1277003", "newcomer", "user", "0077001", "McKay", "José", "7")

		// One player's refusal is named, and does not keep the others of its call from being excluded.
		c.run("player", "block", "taken", "--id", "exclusion-list", "--allow-unknown-player", "--person", "ben", "--reason", "other terms")
		if _, errs := run(t, cli.ExitFailed, command("taken|07")...); !strings.Contains(errs, "block_exists") || !strings.Contains(errs, `(player "taken"); at least 1 of 2 players were excluded, so load the list again with another --id`) {
			t.Errorf("got %s", errs)
		}
		c.wantExcluded("07", c.open("07", "eu"))
		wantOutput(0, command("taken|07", "--id", "second-list", "--allow-unknown-player"), "Players excluded: 2")
		for _, req := range []*edgereelv1.BlockPlayerRequest{{Player: "user", Players: players}, {Players: slices.Repeat(players, 15)}} {
			if _, err := c.BlockPlayer(t.Context(), req); client.CodeOf(err) != "invalid" {
				t.Errorf("%v: got %v", req, err)
			}
		}
	})
}
