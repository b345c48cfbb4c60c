package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_ARM64Voter lets an emulated arm64 voter evaluate a game for two amd64 voters, and
// evaluates every step again on both architectures. Every feature buy of that game goes wrong
// if its remainders reach wazero's compiler for arm64.
//
// The first arm64 build takes many minutes. To work on the test without it, set
// EDGEREEL_REHEARSE=1, which uses the amd64 binary instead.
func TestLong_ARM64Voter(t *testing.T) {
	tier.Long(t)
	const voter, game, source = "eu-west-1", "lantern-pick", "../../../sdk/rust/example/example.wasm"
	goarch, foreign := "amd64", program(t)
	if os.Getenv("EDGEREEL_REHEARSE") == "" {
		goarch, foreign = "arm64", binaries.ARM64(t, "github.com/edgereel/edgereel/cmd/edgereel")
	}
	inputs.Files(t, source)
	c := startClusterWith(t, t.TempDir(), []string{"EDGEREEL_RAFT_HEARTBEAT_MS=1000"}) // an emulated leader is slow

	// An emulated node cannot start the child process of a check, so the release comes first.
	push := c.pushExample()
	module := filepath.Join(c.home, "example.wasm")
	write(t, module, readFile(t, source))
	c.studio(push...)
	c.studio("approve", game+"@1.0.0", "--person", "ben", "--reason", "a test")
	c.studio("promote", game+"@1.0.0", "--wait", "--person", "ben", "--reason", "a test")

	c.restart(voter, foreign)
	c.awaitCaughtUp(voter)
	// A drained voter evaluates nothing, even if it wins an election.
	for _, other := range c.others(voter) {
		poll.Until(t, other+" is drained", 3*time.Minute, func() bool {
			r := c.run("cluster", "drain", other)
			t.Logf("cluster drain %s: %+v", other, r)
			return r.code == 0
		})
	}
	poll.Until(t, voter+" leads every shard", time.Minute, func() bool {
		leads := c.leads()
		return !slices.ContainsFunc([]uint32{1, 2, 3}, func(shard uint32) bool { return leads[shard].node != voter })
	})
	p := c.play(300, 6, "--game", game, "--mode", "buy")
	report := p.finish(0)

	compiled, _ := filepath.Glob(filepath.Join(c.dir, "nodes", voter, "data", "compiled", "wazero-*-"+goarch+"-linux", "*"))
	if advice := c.run("doctor").stdout; len(compiled) == 0 || strings.Contains(advice, "games on "+voter) {
		t.Errorf("%s has %d modules compiled for %s, and doctor reports:\n%s", voter, len(compiled), goarch, advice)
	}
	for _, bin := range []string{c.bin, foreign} {
		auditor := *c
		auditor.bin = bin
		var v struct {
			OK                 bool
			Replayed, Revealed uint64
			Shards             []struct{ Replicas int }
		}
		auditor.ask(&v, "ledger", "verify", "--history", p.history, "--module", module)
		if !v.OK || report.Steps <= report.Rounds || v.Replayed != report.Steps || v.Revealed != report.Steps ||
			slices.ContainsFunc(v.Shards, func(s struct{ Replicas int }) bool { return s.Replicas != 3 }) {
			t.Errorf("%s verified %+v of %+v", bin, v, report)
		}
	}
}
