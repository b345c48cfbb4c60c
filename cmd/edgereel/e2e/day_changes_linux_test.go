package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/released"
)

// revokeInitialToken revokes the all-powerful token that "cluster init" issued to the
// first brand. That brand's operator-only token stays valid.
func (d *day) revokeInitialToken() {
	for _, node := range d.members() {
		d.must(d.expectLogin(node, d.initialToken, ""))
	}
	d.ok(d.run("cluster", "revoke", "holder", "acme", "--before", fmt.Sprint(d.brands[0].Number)))
	for _, node := range d.members() {
		d.await("the revocation", func() error { return d.expectLogin(node, d.initialToken, "token_revoked") })
	}
	d.revokedTokens = append(d.revokedTokens, d.initialToken)
	d.expectAudit("sre: tokens revoked")
}

// checkRevocations does not retry: once a node has refused a token, it must always do so.
func (d *day) checkRevocations() {
	d.t.Helper()
	for _, token := range d.revokedTokens {
		for _, node := range d.members() {
			d.must(d.expectLogin(node, token, "token_revoked"))
		}
	}
	for _, token := range d.formerTokens {
		if err := d.tryLogin(d.voters[0], token); !strings.HasPrefix(client.CodeOf(err), "token_") {
			d.t.Errorf("%s: a token from before a restore returned %v", d.act, err)
		}
	}
}

func (d *day) tryLogin(node, token string) error {
	_, err := d.caller(node, token).Login(d.ctx, &edgereelv1.LoginRequest{})
	if client.CodeOf(err) == client.CodeNoAnswer { // a call to one node makes only one short attempt
		_, err = d.caller(node, token).Login(d.ctx, &edgereelv1.LoginRequest{})
	}
	return err
}

func (d *day) expectLogin(node, token, wantCode string) error {
	err := d.tryLogin(node, token)
	if code := client.CodeOf(err); code != wantCode {
		return errors.Join(fmt.Errorf("%s: login at %s returned code %q, want %q", d.act, node, code, wantCode), err)
	}
	return nil
}

func (d *day) rotateKeys() {
	activeKeys := func() map[string]string {
		ids := map[string]string{}
		for _, key := range d.trusted().Keys {
			if key.State == "active" {
				ids[key.Kind] = key.ID
			}
		}
		return ids
	}
	kinds, before := []string{"authority", "seeds", "tokens", "directory"}, activeKeys()
	d.rotate(kinds...)
	d.expectAudit("sre: key active")
	d.login()
	after := activeKeys()
	for _, kind := range kinds {
		if after[kind] == "" || after[kind] == before[kind] {
			d.t.Fatalf("the %s key was not rotated: before %v, after %v", kind, before, after)
		}
	}
}

// upgradeNodes takes the cluster to this build, and activates it.
func (d *day) upgradeNodes() {
	d.expectVersion(d.script.from.Version)
	d.bin = os.Getenv(dayNewBinaryEnv)
	if d.script.from == released.Latest() {
		d.rollingUpgrade()
	} else {
		d.stopUpgradeStart()
	}
	if d.foundedOnV020() { // the staff get their tokens later
		d.ok(d.run("cluster", "activate", "--approvals", "by-name"))
	} else {
		d.ok(d.run("cluster", "activate"))
	}
	d.expectVersion(programRelease)
}

// stopUpgradeStart is the upgrade of a cluster that is too old to roll. Its players must wait.
func (d *day) stopUpgradeStart() {
	d.stopPlayers()
	d.refused(d.run("cluster", "upgrade", "--to", programRelease, "--restart", "false"), "older-clusters.md")
	for _, node := range d.members() {
		d.stopNode(node, syscall.SIGTERM)
	}
	for _, node := range d.members() {
		d.startNode(node)
	}
	d.awaitHealthy()
	d.startPlayers()
}

// rollingUpgrade runs "cluster upgrade" and acts as the hosts' service manager.
func (d *day) rollingUpgrade() {
	// The restart command creates a file and returns when the test has removed it.
	const restart = `touch "restart.$NODE"; while [ -e "restart.$NODE" ]; do sleep 0.1; done`
	upgrade := launch(d.t, d.command("cluster", "upgrade", "--to", programRelease, "--pause", "2s", "--restart", restart, "--cluster", d.file.Path), syscall.SIGKILL)
	for range d.members() {
		var requests []string
		d.await("the next restart", func() error {
			if upgrade.ended() {
				d.t.Fatalf("the upgrade exited early with code %d\n%s", upgrade.code(), upgrade.stderr.String())
			}
			if requests = d.glob(d.home, "restart.*"); len(requests) != 1 {
				return errors.New(upgrade.stderr.String())
			}
			return nil
		})
		d.awaitPlay() // with each mix of versions
		node := strings.TrimPrefix(filepath.Base(requests[0]), "restart.")
		d.stopNode(node, syscall.SIGTERM)
		d.startNode(node)
		d.must(os.Remove(requests[0]))
	}
	succeeds(d.t, upgrade)
	d.expectAudit("sre: Hold")
}

func (d *day) expectVersion(want string) {
	d.t.Helper()
	for _, node := range d.members() {
		if got := d.awaitStatus(node).GetVersion(); got != want {
			d.t.Fatalf("%s runs version %q, want %q", node, got, want)
		}
	}
}

// releaseGame takes a new version of the game from its studio to every player.
func (d *day) releaseGame() {
	d.ok(d.runAny("studio", "keys", "new", "--out", "studio.key"))
	d.studio("keys", "add", "--studio", "edgereel", "--public", "studio.key.pub", "--person", "admin", "--reason", "new signing key")
	d.ok(d.runAny("studio", "push", releaseFile(d.t, newVersion, ".wasm"), "--par", releaseFile(d.t, newVersion, ".json"),
		"--cluster", d.loginStudio(), "--studio", "edgereel", "--key", "studio.key", "--rounds", checkRounds, "--front-end", d.frontEnd()))
	d.must(d.expectPlayersOn(d.show(newVersion).Module, 0))
	for _, step := range [][]string{{"approve"}, {"canary", "--share", "50%", "--wait"}, {"promote", "--wait"}} {
		d.studio(append(step, releasedGame+"@"+newVersion, "--person", "approver", "--reason", "scheduled release")...)
		d.awaitPlay()
	}
	d.checkReleasedVersion()
	d.expectAudit("edgereel/developer: release draft", "sre: release approved", "sre: release live")
}

// loginStudio gives the studio a current token, and returns the value for its --cluster flag.
func (d *day) loginStudio() string {
	name := fmt.Sprint("studio-", len(d.done))
	d.ok(d.runAny("cluster", "login", d.ok(d.run("cluster", "issue-token", "developer", "--studio", "edgereel", "--role", "studio", "--login")), "--name", name))
	return name
}

func (d *day) checkReleasedVersion() {
	release := d.show(newVersion)
	if release.State != "live" {
		d.t.Fatalf("%s: the release is %s", d.act, release.State)
	}
	d.await("the new version", func() error { return d.expectPlayersOn(release.Module, len(d.players)) })
}

func (d *day) expectPlayersOn(module string, want int) error {
	got := 0
	for _, p := range d.players {
		if p.lastModule.Load() == module {
			got++
		}
	}
	if got != want {
		return fmt.Errorf("%d players use module %s, want %d", got, module, want)
	}
	return nil
}

// replaceVoter replaces a dead voter with a new host at another IP address.
func (d *day) replaceVoter() {
	const old, replacement = "eu-1", "eu-2"
	d.stopNode(old, syscall.SIGKILL)
	d.forwarders[old].Close()
	d.addresses[replacement] = strings.Replace(d.address(replacement), "127.0.0.1:", "127.0.0.12:", 1)
	d.addNode(replacement, "voter", "--replace", old)
	d.voters[slices.Index(d.voters, old)] = replacement
	d.awaitHealthy()
	if d.done.has("archive") {
		d.awaitArchive()
	}
}
