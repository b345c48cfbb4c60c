//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// What cannot be done is refused with its effect first, and costs nothing. The
// command line's own errors, which need no cluster, are in the scripts of the
// program's package.
func TestBadInput(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	c := startCluster(t, t.TempDir())
	before := c.wallets()
	broken := filepath.Join(c.home, "forged.json")
	content, err := os.ReadFile(filepath.Join(c.dir, "cluster.json"))
	if err != nil {
		t.Fatal(err)
	}
	token := c.file.Players[0].Token
	forged := token[:len(token)-8] + strings.Repeat("A", 8)
	if err := os.WriteFile(broken, []byte(strings.Replace(string(content), token, forged, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	own := []string{"--cluster", filepath.Join(c.dir, "cluster.json")}
	for _, test := range []struct {
		name   string
		args   []string
		code   int
		stderr string // begins with, after "edgereel: "
	}{
		{"unknown game", append([]string{"play", "--game", "no-such"}, own...), 1, "not_applied: player demo-eu: unknown_game: "},
		{"unknown mode", append([]string{"play", "--game", "comet-spins", "--mode", "no-such"}, own...), 1, "not_applied: player demo-eu: unknown_mode: "},
		{"stake 0", append([]string{"play", "--game", "comet-spins", "--stake", "0"}, own...), 1, "not_applied: player demo-eu: bad_stake: "},
		{"stake negative", append([]string{"play", "--game", "comet-spins", "--stake=-5"}, own...), 1, "not_applied: player demo-eu: bad_stake: "},
		{"stake above the limit", append([]string{"play", "--game", "comet-spins", "--stake", "9000000000000000000"}, own...), 1, "not_applied: player demo-eu: stake_limit: "},
		{"stake that overflows", append([]string{"play", "--game", "comet-spins", "--stake", "9223372036854775808"}, own...), 2, "not_applied: usage: --stake"},
		{"unknown wallet", append([]string{"wallet", "show", strings.Repeat("0", 32)}, own...), 1, "not_applied: unknown_wallet: "},
		{"no wallet id", append([]string{"wallet", "show", "mine"}, own...), 1, "not_applied: unknown_player: "},
		{"no round to resolve", append([]string{"round", "resolve", strings.Repeat("0", 32) + "-1", "--as", "refund", "--person", "ann", "--reason", "x"}, own...), 1, "not_applied: unknown_wallet: "},
		{"round that is well", append([]string{"round", "resolve", c.file.Players[0].Wallet + "-1", "--as", "refund", "--person", "ann", "--reason", "x"}, own...), 1, "not_applied: unknown_round: "},
		{"a third way to resolve", append([]string{"round", "resolve", c.file.Players[0].Wallet + "-1", "--as", "forget", "--person", "ann", "--reason", "x"}, own...), 2, "not_applied: usage: --as must be one of"},
		{"forged token", []string{"play", "--game", "comet-spins", "--cluster", broken}, 1, "not_applied: player demo-eu: token_forged: "},
		{"no cluster file", []string{"cluster", "status", "--cluster", "none.json"}, 1, "not_applied: read cluster file: "},
		{"unknown flag", append([]string{"ledger", "verify", "--fast"}, own...), 2, "not_applied: usage: unknown flag --fast"},
		{"unknown verb", []string{"spin"}, 2, "not_applied: usage: "},
	} {
		r := c.runAny(test.args...)
		// A busy machine shows how far it is before.
		_, refusal, _ := strings.Cut("\n"+r.stderr, "\nedgereel: ")
		if r.code != test.code || !strings.HasPrefix(refusal, test.stderr) {
			t.Errorf("%s: exit code %d, want %d, and %q in %s", test.name, r.code, test.code, test.stderr, r.stderr)
		}
	}
	for i, v := range c.wallets() {
		if v.BalanceMinor != before[i].BalanceMinor || v.HeldMinor != 0 {
			t.Errorf("a refusal moved money: %+v, before %+v", v, before[i])
		}
	}
	// A cluster that nobody named is named where it does not know something.
	named := "the default cluster, " + filepath.Join(c.dir, "cluster.json")
	if r := c.runAny("wallet", "show", strings.Repeat("0", 32)); r.code != 1 || !strings.Contains(r.stderr, named) {
		t.Errorf("without --cluster an unknown wallet is told %d %s", r.code, r.stderr)
	}
	if r := c.runAny(append([]string{"wallet", "show", strings.Repeat("0", 32)}, own...)...); strings.Contains(r.stderr, named) {
		t.Errorf("with --cluster an unknown wallet is told %s", r.stderr)
	}
	c.failAfterChange()
	c.showWithoutLeader()
	c.stop()
}

// failAfterChange runs verbs that cannot print their result. Only one that has changed
// nothing may say so.
func (c *cluster) failAfterChange() {
	c.t.Helper()
	readOnly, err := os.Open(os.DevNull)
	if err != nil {
		c.t.Fatal(err)
	}
	defer readOnly.Close()
	player := c.file.Players[0].Player
	for _, test := range []struct{ effect, line string }{
		{"not_applied", "wallet show " + player},
		{"unknown", "wallet deposit " + player + " --amount 7 --transaction unprinted --reason test"},
		{"unknown", "play --game comet-spins --rounds 1"},
		{"unknown", "studio " + strings.Join(c.pushExample(), " ")},
	} {
		var stderr strings.Builder
		cmd := c.command(append(strings.Fields(test.line), "--json")...)
		cmd.Stdout, cmd.Stderr = readOnly, &stderr
		p := launch(c.t, cmd, syscall.SIGKILL)
		if !p.await(commandLimit) {
			c.t.Fatalf("edgereel %s does not end", test.line)
		}
		if want := "edgereel: " + test.effect + ": print the result"; p.code() != 1 || !strings.Contains(stderr.String(), want) {
			c.t.Errorf("edgereel %s: exit code %d, want 1 and %q in %s", test.line, p.code(), want, &stderr)
		}
	}
	// A refusal behind the deposits for more players.
	if r := c.run("play", "--game", "no-such", "--players", "4"); r.code != 1 || !strings.Contains(r.stderr, "edgereel: unknown: ") || !strings.Contains(r.stderr, "unknown_game") {
		c.t.Errorf("play of no game with a new player: exit code %d\n%s", r.code, r.stderr)
	}
	var booked struct{ State string }
	if c.ask(&booked, "wallet", "transaction", player, "unprinted"); booked.State != "applied" {
		c.t.Errorf("the deposit is %s", booked.State)
	}
}

// showWithoutLeader kills two of three nodes: the last one still shows its copy of a
// wallet, and says that it is one.
func (c *cluster) showWithoutLeader() {
	c.t.Helper()
	for _, n := range c.file.Nodes[1:] {
		kill(c.t, n.PID)
	}
	var shown struct {
		Node         string
		Stale        bool
		BalanceMinor int64 `json:"balance_minor"`
	}
	c.ask(&shown, "wallet", "show", c.file.Players[0].Player, "--stale")
	if !shown.Stale || shown.Node != c.file.Nodes[0].Node || shown.BalanceMinor == 0 {
		c.t.Errorf("without a leader a wallet is shown as %+v", shown)
	}
}
