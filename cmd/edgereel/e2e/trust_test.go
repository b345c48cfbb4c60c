//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestJoinTokens(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	h := startHosts(t)
	join := func(word, folder string, flags ...string) result {
		return h.runAny(append([]string{"node", "join", word, "--out", h.path(folder)}, flags...)...)
	}
	h.refused(h.runAny("cluster", "init", "--plan", "plan.yaml", "--out", "again"), "of cluster prod is already running at")
	short := h.invite("eu-e9", "edge", "--for", "1s")
	h.rotate("seeds")
	h.refused(join(short, "eu-e9"), "the join token expired")
	h.refused(h.run("cluster", "invite", "us-1", "--role", "voter", "--region", "us", "--address", h.address("us-1"), "--timeout", "2s"), "us-1 is running")
	h.refused(h.run("cluster", "invite", "us-2", "--role", "voter", "--region", "us", "--address", h.address("us-1")), "is the address of us-1")

	replaced, word := h.invite("eu-e1", "edge"), h.invite("eu-e1", "edge")
	h.refused(join(replaced, "eu-e1"), "invitation_ended")
	h.refused(join(word[:len(word)/2], "eu-e1"), "is truncated")
	h.refused(join(word, "eu-1"), "choose another directory")
	// A join that fails after the cluster has answered is repeated, but only by the same host.
	h.refused(join(word, "eu-e1", "--admin", "nowhere"), "repeat the command")
	h.refused(join(word, "other"), "invitation_ended")
	h.ok(join(word, "eu-e1"))
	h.refused(join(word, "eu-e1"), "invitation_ended")
	h.admit("eu-e1")

	for _, pattern := range []string{"seeds.json", "ca-key.pem", "data/trust/*.key"} {
		if found, _ := filepath.Glob(h.path("eu-e1", pattern)); len(found) > 0 {
			t.Errorf("an edge has %q", found)
		}
	}
	h.refused(h.runAny("cluster", "issue-token", "eve", "--role", "admin", "--config", h.path("eu-e1", "node.yaml")), "no token signing key")

	began := time.Now()
	h.ok(h.run("cluster", "revoke", "node", "eu-e1"))
	h.awaitEverywhere("node revoked")
	h.awaitLog("eu-e1", "the certificate is revoked")
	t.Logf("the revoked edge is out after %s", time.Since(began))
	h.refused(h.run("cluster", "revoke", "node", "eu-e7"), "never had")
}

// A rotation names the voter that it waits for, and goes on when that is back. A host that
// returns after its name was given to another is refused, and disturbs nobody.
func TestAbsentVoter(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h := startHosts(t)
	h.rotate("authority")
	h.end("ap-1")
	h.refused(h.run("cluster", "rotate", "seeds", "--timeout", "5s"), "ap-1 does not answer")
	h.start("ap-1") // with a certificate in its files whose authority has ended
	h.rotate("seeds")
	if keys := h.trusted().Keys; len(keys) != 3 {
		t.Errorf("two rotations left %+v", keys)
	}

	h.end("ap-1")
	h.join("ap-1", "voter") // as after the end of its certificate: the data stays
	h.hand["ap-1"].end(t, syscall.SIGKILL)
	h.must(os.Rename(h.path("ap-1"), h.path("old")))
	h.addresses["old"], h.addresses["ap-1"] = h.addresses["ap-1"], h.address("elsewhere")
	h.join("ap-1", "voter")
	h.start("old")
	h.awaitLog("old", "the node must stop: the certificate is revoked")
	h.awaitVoters(founders...)
	p := h.play(60, 3)
	h.verify(p, p.finish(0))
}

func TestStaffTokens(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	h := startHosts(t)
	h.ok(h.runAny("cluster", "login", h.ok(h.run("cluster", "issue-token", "ann", "--role", "auditor", "--all-brands", "--login", "--person", "Bob")), "--name", "audit"))
	h.ok(h.runAny("cluster", "status"))
	h.refused(h.runAny("cluster", "rotate", "seeds"), "wrong_role")
	h.expectLoginsKept()
	h.ok(h.runAny("cluster", "login", h.ok(h.run("cluster", "issue-token", "bob", "--role", "admin,auditor", "--login"))))
	h.refused(h.runAny("cluster", "use", "staging"), "is not one of your clusters")
	h.refused(h.runAny("cluster", "use", h.path(founders[0])), "give the path of its cluster.json")
	h.refused(h.runAny("cluster", "use", h.path(founders[0], "node.yaml")), "read cluster file")
	h.ok(h.runAny("cluster", "use", "audit"))
	if got := h.ok(h.runAny("cluster", "use", h.readFile().Path)); got != "* "+h.readFile().Path+"\n  audit\n  prod" {
		t.Errorf("with a file as the default, the clusters are %q", got)
	}
	if got := h.ok(h.runAny("cluster", "use", "audit")); got != "* audit\n  prod" {
		t.Errorf("the clusters are %q", got)
	}
	h.ok(h.runAny("cluster", "revoke", "holder", "ann", "--cluster", "prod"))
	h.awaitEverywhere("tokens revoked")
	h.refused(h.runAny("cluster", "trust"), "token_revoked")
	if e := h.trusted().Events[0]; e.By != "admin:acme" || e.Person != "Bob" || !strings.HasPrefix(e.About, "ann as auditor") {
		t.Errorf("the log begins with %+v", e)
	}

	// An operator changes its token without a pause. The old one ends on its open stream.
	h.file = h.readFile()
	old := h.reach("eu-1").Operator(h.file.OperatorToken)
	nobody := strings.Repeat("a", 32)
	if _, err := old.GetWallet(t.Context(), nobody, false); client.CodeOf(err) != "unknown_wallet" {
		t.Fatal(err)
	}
	h.refused(h.run("cluster", "revoke", "holder", "acme"), "the token of this call")
	renew := []string{"cluster", "issue-token", "acme", "--role", "operator,auditor,admin", "--into", h.file.Path}
	var next struct{ Number uint64 }
	h.ask(&next, renew...)
	h.ok(h.run("cluster", "revoke", "holder", "acme", "--before", fmt.Sprint(next.Number)))
	h.awaitEverywhere("acme before number")
	if _, err := old.GetWallet(t.Context(), nobody, false); client.CodeOf(err) != "token_revoked" {
		t.Errorf("the old token gets %v", err)
	}

	h.rotate("tokens")
	keys := h.trusted().Keys
	h.refused(h.run("cluster", "revoke", "token-key", keys[1].ID), "not a former token key")
	h.refused(h.run("cluster", "revoke", "token-key", keys[0].ID), "the token of this call")
	h.ok(h.runAny(append(renew, "--config", h.path("us-1", "node.yaml"))...))
	h.ok(h.run("cluster", "revoke", "token-key", keys[0].ID))
	h.awaitEverywhere("key ended")
	h.refused(h.runAny("cluster", "trust", "--cluster", "prod"), "token_revoked")
	h.ok(h.run("play", "--game", "comet-spins", "--rounds", "5"))
}

func (h *hosts) awaitEverywhere(words string) {
	h.t.Helper()
	for _, node := range founders {
		h.awaitLog(node, words)
	}
}

// expectLoginsKept logs in to a directory that already has a cluster file.
func (h *hosts) expectLoginsKept() {
	path := h.path("service", "cluster.json")
	logIn := func(holder string) result {
		return h.runAny("cluster", "login", h.ok(h.run("cluster", "issue-token", holder, "--role", "admin", "--login")), "--out", h.path("service"))
	}
	read := func() string {
		text, err := os.ReadFile(path)
		h.must(err)
		return string(text)
	}
	h.ok(logIn("eva"))
	edited := strings.Replace(read(), "{", `{"studio_key":"ours.pem",`, 1)
	write(h.t, path, []byte(edited+","))
	h.refused(logIn("eva"), "the login was not saved")
	write(h.t, path, []byte(edited))
	h.refused(logIn("max"), "has a token of eva")
	h.ok(logIn("eva"))
	if got := read(); got == edited || !strings.Contains(got, "ours.pem") {
		h.t.Error("a renewed login is not saved, or has lost the path of its key")
	}
}
