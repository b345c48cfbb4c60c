package drill_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestTypingMistakes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", ""), "--out", dir)
		c := startCluster(t, dir)
		wallet := c.open("anna", "eu")
		c.checkMistypedAmounts(wallet)
		c.checkWalletNames()
		c.checkMistypedPlayers(wallet)
		c.checkMistypedScopes(must(filepath.Glob(filepath.Join(dir, "nodes", "*", "node.yaml")))(t)[0])
	})
}

// expect runs a command whose arguments have no spaces.
func (c *cluster) expect(code int, text, command string) {
	c.t.Helper()
	c.wantFailure(code, text, strings.Fields(command)...)
}

func (c *cluster) checkMistypedAmounts(wallet string) {
	c.expect(0, "the amount is 2500.00 EUR, and the balance is 2500.00 EUR", "wallet deposit --amount 0000250000 --transaction in --reason r "+wallet)
	c.expect(cli.ExitUsage, "decimal", "wallet deposit --amount 0x10 --transaction hex --reason r "+wallet)
	c.expect(0, "100.00 EUR", "wallet limits --daily-loss 010000 "+wallet)
	c.expect(0, "the balance is 0.00 EUR", "wallet reverse --original in --transaction back --reason r "+wallet)
	expires := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	c.expect(0, "is 0.20 EUR, and a player can win at most 50.00 EUR",
		"wallet free-rounds grant --id g --rounds 3 --stake 020 --max-win 5000 --reason r --game "+game+" --expires "+expires+" "+wallet)

	c.expect(0, "to 0.01000000 BTC", "operator set acme --currency BTC --decimals 8 --max-stake-minor 1000000 --reason r")
	coins := must(c.OpenWallet(c.t.Context(), &edgereelv1.OpenWalletRequest{Player: "boris", Currency: "BTC", HomeRegion: "eu"}))(c.t).GetWallet().GetWallet()
	c.expect(0, "the amount is 0.00000050 BTC", "wallet deposit --amount 50 --currency BTC --transaction coins --reason r "+coins)
	c.expect(0, "up to 0.00050000 BTC", "operator access --unsigned-grants BTC=50000")

	file := filepath.Join(c.t.TempDir(), "carla")
	run(c.t, 0, "cluster", "login", c.issue("carla", "--operator", "acme", "--login"), "--out", file)
	approval, said := run(c.t, 0, "wallet", "approve", wallet, "--transaction", "out", "--amount", "50", "--cluster", filepath.Join(file, "cluster.json"))
	if !strings.Contains(said, "0.50 EUR") || len(strings.Fields(approval)) != 1 {
		c.t.Errorf("the approval is %q, with the message %q", approval, said)
	}
}

func (c *cluster) checkMistypedPlayers(wallet string) {
	const exclude = "player block --self-exclusion --until forever --person ben --reason r "
	c.expect(cli.ExitVerdict, `Did you mean "anna"`, exclude+"Anna")
	c.expect(cli.ExitVerdict, `Did you mean "anna"`, exclude+"anna.")
	c.expect(0, `Did you mean "anna"`, exclude+"anna, --allow-unknown-player")
	c.expect(cli.ExitFailed, `Did you mean "anna"`, "player block (anna) --person ben --reason r")
	c.expect(0, "self-exclusion", "player blocks Anna")
	c.expect(cli.ExitVerdict, c.file, exclude+"--json "+wallet)
	// The stored exclusion must not make the mistyped id pass for a known player's.
	c.expect(cli.ExitVerdict, "has stopped nobody", "player block Anna --person ben --reason r")
	c.expect(0, "self-exclusion", exclude+"newcomer --allow-unknown-player")
	c.expect(0, wallet, exclude+"anna")
	for player, want := range map[string][]string{"registered": {"registered"}, "boris": nil} {
		res := must(c.BlockPlayer(c.t.Context(), &edgereelv1.BlockPlayerRequest{Player: player, Key: "k", Person: "ben", Reason: "r", SelfExclusion: true}))(c.t)
		if !slices.Equal(res.GetPlayersWithoutWallet(), want) {
			c.t.Errorf("excluding %s returns %v", player, res)
		}
	}

	c.open("clara", "eu")
	c.expect(cli.ExitVerdict, `Did you mean "clara"`, "player erase Clara --approver ben")
	c.expect(0, "Erased clara", "player erase clara --approver ben")
	c.expect(0, "No wallet is linked", "player erase clara --approver ben --allow-unknown-player")
}

func (c *cluster) checkMistypedScopes(config string) {
	for _, signer := range []string{"", " --config " + config} {
		issue := "cluster issue-token" + signer
		c.expect(cli.ExitFailed, `no operator "acne"`, issue+" acne --role auditor")
		c.expect(cli.ExitFailed, `no operator "acne"`, issue+" acne --role auditor,studio")
		c.expect(cli.ExitFailed, `no studio "reeels"`, issue+" reeels --role studio")
		c.expect(cli.ExitFailed, "choose another name", issue+" acme --role auditor --all-brands")
		c.expect(cli.ExitUsage, "is empty", issue+" kim --role admin --operator=")
		c.expect(cli.ExitUsage, "is empty", issue+" kim --role admin --studio=")
		for args, auditsCluster := range map[string]bool{
			" acme --role auditor": false, " lab --role auditor --all-brands": true, " sre --role admin,auditor": true, " ci --role studio --all-studios": false,
		} {
			claims := must(token.Peek(strings.TrimSpace(c.run(strings.Fields(issue + args)...))))(c.t)
			if claims.AuditsCluster() != auditsCluster {
				c.t.Errorf("%s gives %+v", issue+args, claims)
			}
		}
	}
}
