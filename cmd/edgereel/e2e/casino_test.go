//go:build unix

package e2e

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const casinoExample = "../../../examples/casino"

var lobbyURL = regexp.MustCompile(`http://127\.0\.0\.1:\d+/`)

// TestLong_PagesCasino plays from the example lobby. As in production, the games come from
// the nodes themselves through a TCP load balancer, and not from the proxy of edgereel dev.
func TestLong_PagesCasino(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	balancer, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer balancer.Close()
	c := startClusterWith(t, t.TempDir(), []string{"EDGEREEL_BROWSER_GAMES_URL=https://" + balancer.Addr().String()})
	c.balanceBrowsers(balancer)
	c.awaitActivation()

	frontEnd := t.TempDir()
	if err := os.CopyFS(frontEnd, os.DirFS(casinoExample+"/front-end")); err != nil {
		t.Fatal(err)
	}
	runIn(t, typeScriptClient, nil, clientTool(t, "npm"), "run", "build", "--", "--outDir", filepath.Join(frontEnd, "client"))
	rules, saved := filepath.Join(t.TempDir(), "rules.json"), filepath.Join(t.TempDir(), "saved.json")
	write(t, rules, bytes.ReplaceAll(bytes.TrimSpace(readFile(t, "../../../games/comet-spins/rules.json")), []byte("The comet"), []byte("The new comet")))
	c.push("--front-end", frontEnd, "--rules", rules)
	c.studio("show", releasedGame+"@"+newVersion, "--save-rules", saved)
	if !bytes.Equal(readFile(t, saved), readFile(t, rules)) {
		t.Error("the approver does not get the rules that were pushed")
	}
	c.studio("approve", releasedGame+"@"+newVersion, "--person", "ben", "--reason", "a test")
	c.studio("promote", releasedGame+"@"+newVersion, "--wait", "--person", "ben", "--reason", "a test")

	binary := filepath.Join(t.TempDir(), "casino")
	inputs.Files(t, casinoExample)
	inputs.Packages(t, casinoExample)
	runIn(t, casinoExample, nil, "go", "build", "-o", binary, ".")
	lobby := launch(t, exec.CommandContext(context.WithoutCancel(t.Context()), binary, "-cluster", filepath.Join(c.dir, "operator.json")), syscall.SIGTERM)
	poll.UntilOrReport(t, lobby.stderr.String, time.Minute, func() bool { return lobbyURL.MatchString(lobby.stdout.String()) })

	run(c.dev, "casino.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"),
		"EDGEREEL_BINARY="+c.bin, "EDGEREEL_CLUSTER="+c.file.Path, "EDGEREEL_LOBBY="+lobbyURL.FindString(lobby.stdout.String()))
	for _, n := range c.file.Nodes {
		c.awaitCaughtUp(n.Node)
	}
	c.ask(new(any), "ledger", "verify")
}

// balanceBrowsers passes each connection to the first node that accepts it, until the
// listener is closed.
func (c *cluster) balanceBrowsers(listener net.Listener) {
	var addresses []string
	for _, n := range c.file.Nodes {
		cfg, err := config.Load(filepath.Join(c.dir, "nodes", n.Node, "node.yaml"))
		if err != nil {
			c.t.Fatal(err)
		}
		addresses = append(addresses, cfg.Browser.Address)
	}
	var work sync.WaitGroup
	c.t.Cleanup(work.Wait)
	pipe := func(to, from net.Conn) {
		defer to.Close()
		_, _ = io.Copy(to, from) // fails when a node is killed
	}
	serve := func(browser net.Conn) {
		defer browser.Close()
		for _, address := range addresses {
			if node, err := new(net.Dialer).DialContext(c.t.Context(), "tcp", address); err == nil {
				work.Go(func() { pipe(node, browser) })
				pipe(browser, node)
				return
			}
		}
	}
	work.Go(func() {
		for {
			browser, err := listener.Accept()
			if err != nil {
				return
			}
			work.Go(func() { serve(browser) })
		}
	})
}
