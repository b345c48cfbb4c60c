//go:build unix

package e2e

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPages_Releases takes a release live and back in the console.
func TestPages_Releases(t *testing.T) {
	tier.CI(t)
	releasePages(t)
}

// TestLong_PagesReleases adds the other decisions, roles and views.
func TestLong_PagesReleases(t *testing.T) {
	tier.Long(t)
	releasePages(t)
}

func releasePages(t *testing.T) {
	run := pageTests(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--no-reports")
	c.awaitActivation()
	c.checkAdaptedStakes()

	// A table is checked much sooner than a module. The second push is a revision.
	dir := stakePublication(t)
	base := filepath.Join(dir, "zinc-mine")
	runIn(t, dir, nil, c.bin, "studio", "import", "stake-engine", dir, "--id", "zinc-mine", "--version", "1.1.0", "--hold-wins", "--out", base+".table")
	for _, page := range []string{"stake-engine-sdk", "stake-engine"} {
		frontEnd, err := filepath.Abs(filepath.Join("testdata", page))
		if err != nil {
			t.Fatal(err)
		}
		c.studio("push", base+".table", "--par", base+".par.json", "--front-end", frontEnd, "--person", "ann")
	}
	wrong := filepath.Join(c.home, "wrong.json")
	write(t, wrong, bytes.ReplaceAll(readFile(t, c.backDoorFile(".json")), []byte("0.2400"), []byte("0.5000")))
	c.expectOutput(10, "rejected", "studio", "push", c.backDoorFile(".wasm"), "--par", wrong, "--person", "ann")
	c.ask(new(any), "cluster", "approvals", "by-token", "--reason", "test")
	run(c.dev, "releases.test.js", c.consoleTokens(t, map[string]string{
		"BEN":    "ben --role admin",
		"STUDIO": "sam --studio edgereel --role studio",
		"RIVAL":  "rival-ci --role studio --all-studios",
	})...)
}

// checkAdaptedStakes takes each way to a Stake Engine game with stakes that it would show as 0.00.
func (c *cluster) checkAdaptedStakes() {
	const advice = "give it bet levels of at least 1000000 minor units (0.01000000 BTC)"
	t, ctx, operator := c.t, c.t.Context(), c.client.Operator(c.file.OperatorToken)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	addCurrency := func(code string) {
		c.ask(new(any), "operator", "set", "demo", "--currency", code, "--decimals", "8", "--min-stake-minor", "100", "--max-stake-minor", "5000000", "--reason", "test")
	}
	launch := func(code int, want, game, currency string, flags ...string) {
		t.Helper()
		c.expectOutput(code, want, append([]string{"player", "launch", "--game", game, "--currency", currency}, flags...)...)
	}
	catalogue := func(code int, want, text string) {
		t.Helper()
		write(t, filepath.Join(c.home, "catalogue.yaml"), []byte(text))
		c.expectOutput(code, want, "operator", "catalogue", "set", "demo", "catalogue.yaml", "--reason", "test")
	}

	// The brand has no catalogue, and one currency comes before the release and one after it.
	addCurrency("BTC")
	c.releaseStakeGame(stakePublication(t), "zinc-mine", "stake-engine-sdk", "--hold-wins")
	addCurrency("ETH")
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "satoshi", Currency: "BTC", HomeRegion: c.file.Nodes[0].Region})
	must(err)
	id := opened.GetWallet().GetWallet()
	c.ask(new(any), "wallet", "deposit", id, "--currency", "BTC", "--amount", "100000", "--transaction", "1", "--reason", "test")
	launch(1, advice, "zinc-mine", "BTC", "satoshi")
	launch(1, "cannot show a stake of 0.00000100 ETH", "zinc-mine", "ETH", "--demo")
	launch(0, "#code=", "zinc-mine", "EUR", "--demo")
	launch(0, "#code=", "harbor-lines", "BTC", "satoshi")
	c.expectOutput(0, advice, "wallet", "show", id)

	// An earlier release of Edgereel could leave a round open at such a stake.
	issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Player: "satoshi", Wallet: id, TtlSeconds: 600})
	must(err)
	player := c.client.Player(issued.GetToken(), id)
	session, err := player.OpenSession(ctx, "zinc-mine", "key", "seed")
	must(err)
	played, err := player.Play(ctx, &edgereelv1.PlayRequest{Wallet: id, Session: session.GetSession().GetSession(), Step: 1, Mode: "mode-3-scatters", StakeMinor: 100, Action: 1})
	if must(err); !played.GetRoundOpen() {
		t.Fatal("the bonus is not open")
	}
	launch(0, "#code=", "zinc-mine", "BTC", "satoshi")

	const games = "games: [{game: zinc-mine}, {game: harbor-lines}]\n"
	catalogue(1, advice, games)
	catalogue(1, advice, games+"bets: [{currency: BTC, levels_minor: [999900, 2000000]}]")
	catalogue(0, "", "games: [{game: zinc-mine, bets: [{currency: BTC, levels_minor: [1000000]}]}, {game: harbor-lines}]\nbets: [{currency: BTC, levels_minor: [100]}]")
	poll.Until(t, "a demo at stakes that the game shows", time.Minute, func() bool {
		return strings.Contains(c.run("player", "launch", "--demo", "--game", "zinc-mine", "--currency", "BTC").stdout, "#code=")
	})
}
