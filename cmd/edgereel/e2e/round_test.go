//go:build unix

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A bought feature is played at a cluster, its session closed, its round read
// out of the ledger and played again with nothing but the module.
func TestRoundReplaysOffline(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c := startCluster(t, t.TempDir())
	p := c.file.Players[0]
	player := c.client.Player(p.Token, p.Wallet)
	poll.Until(t, "no seed is committed ahead", time.Minute, func() bool {
		found, err := player.CommitNext(t.Context())
		return err == nil && found.GetWallet().GetNextCommitment() != ""
	})
	session, err := player.Sit(t.Context(), "comet-spins", "e2e")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := session.Play(t.Context(), client.Bet{Mode: "buy", StakeMinor: 10}); err != nil {
		t.Fatal(err)
	}
	round := session.OpenRound().GetRound()
	if round == "" {
		t.Fatal("a bought feature is over with its first step")
	}
	steps, won := 1, int64(0)
	for session.OpenRound() != nil {
		answer, err := session.Play(t.Context(), client.Bet{Action: 1})
		if err != nil {
			t.Fatal(err)
		}
		steps, won = steps+1, answer.GetRoundWinMinor()
	}
	sealed := &record.Round{}
	c.ask(sealed, "ledger", "export-round", round)
	if sealed.Seed != "" || len(sealed.Steps) != steps {
		t.Errorf("before the session is closed: seed %q, %d of %d steps", sealed.Seed, len(sealed.Steps), steps)
	}
	closed, err := session.Close(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	module, file := filepath.Join(t.TempDir(), "game.wasm"), filepath.Join(t.TempDir(), "round.json")
	for _, game := range games.All() {
		if game.ID == "comet-spins" {
			write(t, module, game.Wasm)
		}
	}
	exported := c.run("ledger", "export-round", round, "--json")
	write(t, file, []byte(exported.stdout))
	opened := &record.Round{}
	if err := json.Unmarshal([]byte(exported.stdout), opened); err != nil || opened.Seed == "" || opened.WinMinor != won {
		t.Fatalf("%v in %q, won %d", err, exported.stdout, won)
	}
	if seed := closed.GetSeed(); seed != opened.Seed {
		t.Errorf("the player was told the seed %s, the ledger has %s", seed, opened.Seed)
	}
	if r := c.run("studio", "replay", "--module", module, "--record", file); r.code != 0 || !strings.Contains(r.stdout, "the same, bit for bit") {
		t.Errorf("exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	if r := c.run("round", "verify", "--module", module, "--round", round, "--shown", opened.Commitment); r.code != 0 {
		t.Errorf("asked from the cluster: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	c.checkProof(round, module)
	write(t, file, []byte(strings.Replace(exported.stdout, `"client_seed":"e2e`, `"client_seed":"e2f`, 1)))
	if r := c.run("studio", "replay", "--module", module, "--record", file); r.code != 10 || !strings.Contains(r.stdout, "step 1: the digest of the draws") {
		t.Errorf("another client seed: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	// Whoever played by hand finds the round in what play and wallet show print.
	last := c.run("play", "--game", "harbor-lines", "--rounds", "1", "--players", "1")
	shown := c.run("wallet", "show", p.Player)
	id := regexp.MustCompile(p.Wallet + `-\d+`)
	if name := id.FindString(last.stdout); name == "" || id.FindString(shown.stdout) != name || name == round {
		t.Errorf("play ends with\n%s%s\nthe wallet shows\n%s%s", last.stdout, last.stderr, shown.stdout, shown.stderr)
	} else if r := c.run("ledger", "export-round", name); r.code != 0 {
		t.Errorf("round %s: exit code %d\n%s", name, r.code, r.stderr)
	}
	if r := c.run("ledger", "export-round", p.Wallet+"-999"); r.code != 10 {
		t.Errorf("a round that was never played: exit code %d\n%s", r.code, r.stderr)
	}
}

// checkProof checks the exit codes of round verify for a proof of a fair round.
func (c *cluster) checkProof(round, module string) {
	t, dir := c.t, c.t.TempDir()
	t.Helper()
	c.ask(new(any), "ledger", "watch", dir)
	proof, file := c.run("ledger", "export-round", round, "--proof"), filepath.Join(dir, "proof.json")
	t.Logf("the proof has %d records in %d bytes", strings.Count(proof.stdout, `"salt"`), len(proof.stdout))
	c.ask(new(any), "round", "verify", "--round", round, "--keys", filepath.Join(dir, "keys"))
	write(t, filepath.Join(dir, "none"), nil)
	for _, tc := range []struct {
		text, keys, says string
		code             int
	}{
		{proof.stdout, "keys", "as signed by", 0},
		{strings.ReplaceAll(proof.stdout, "—", "?"), "keys", "as signed by", 0}, // saved as ASCII
		{strings.Replace(proof.stdout, `"epoch":1`, `"epoch":2`, 1), "keys", "NOT valid", 10},
		{proof.stdout, "none", "none of the pinned keys", 11},
		{proof.stdout, "", "--keys", 2},
	} {
		write(t, file, []byte(tc.text))
		args := []string{"round", "verify", "--module", module, "--record", file}
		if tc.keys != "" {
			args = append(args, "--keys", filepath.Join(dir, tc.keys))
		}
		if r := c.run(args...); r.code != tc.code || !strings.Contains(r.stdout+r.stderr, tc.says) {
			t.Errorf("exit code %d, want %d and %q\n%s%s%s", r.code, tc.code, tc.says, r.stdout, r.stderr, proof.stderr)
		}
	}
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}
