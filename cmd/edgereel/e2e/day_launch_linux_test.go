package e2e

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/web/frontend"
)

const dayGamesSetting = "browser: {games_url: 'https://*.games.example'}\n"

// frontEnd returns the directory of the released game's front end.
func (d *day) frontEnd() string {
	if d.revisedFrontEnd != "" {
		return d.revisedFrontEnd
	}
	dir, err := filepath.Abs(filepath.Join("testdata", "release", "front-end"))
	d.must(err)
	return dir
}

// reviseFrontEnd replaces the live game's front end, rolls that back, and replaces it again.
func (d *day) reviseFrontEnd() {
	dir := d.t.TempDir()
	d.must(os.WriteFile(filepath.Join(dir, "index.html"), []byte("<h1>New artwork</h1>"), 0o600))
	d.ok(d.runAny("studio", "push", releaseFile(d.t, newVersion, ".wasm"), "--par", releaseFile(d.t, newVersion, ".json"),
		"--cluster", d.loginStudio(), "--studio", "edgereel", "--key", "studio.key", "--front-end", dir))
	for _, step := range [][]string{{"approve"}, {"promote", "--wait"}, {"rollback", "--wait"}, {"approve"}, {"promote"}} {
		d.studio(append(step, releasedGame+"@"+newVersion+"+r1", "--person", "approver", "--reason", "new artwork")...)
	}
	d.revisedFrontEnd = dir
	d.awaitPlay()
	d.checkReleasedVersion()
	d.expectAudit("edgereel/developer: revision draft", "sre: revision approved", "sre: revision live", "sre: revision rolled_back")
}

// launchGames launches the released game through every node, and retries each redemption
// at another one. It moves no money.
func (d *day) launchGames() {
	want, err := frontend.Load(d.frontEnd())
	d.must(err)
	for i, node := range d.members() {
		here, elsewhere, a := d.signingClient(nil, node), d.signingClient(nil, d.voters[(i+1)%len(d.voters)]), d.accounts[i]
		for _, mode := range []string{"real", "demo"} {
			launched, err := here.Operator(d.brands[a.brand].Token).Launch(d.ctx,
				&edgereelv1.LaunchRequest{Player: a.player, Currency: a.currency, Game: releasedGame, Mode: mode})
			d.must(err)
			page, code, _ := strings.Cut(launched.GetUrl(), "#code=")
			stored, err := here.Studio(d.file.OperatorToken).Blob(d.ctx, filepath.Base(page))
			if err != nil || !bytes.Equal(stored, want) {
				d.t.Fatalf("%s: %s lacks the front end of %s: %v", d.act, node, page, err)
			}
			key := rand.Text()
			_, first := here.Redeem(d.ctx, code, key)
			access, retry := elsewhere.Redeem(d.ctx, code, key)
			d.must(errors.Join(first, retry))
			if _, err := elsewhere.Redeem(d.ctx, code, rand.Text()); mode == "real" && client.CodeOf(err) != "code_used" {
				d.t.Fatalf("%s: a second use of a launch code returned %v", d.act, err)
			}
			access, err = here.Renew(d.ctx, access.GetToken())
			d.must(err)
			if _, err = here.Player(access.GetToken(), access.GetWallet()).GetWallet(d.ctx, false); (access.GetWallet() == a.wallet) != (mode == "real") {
				err = fmt.Errorf("a %s launch has the wallet %s", mode, access.GetWallet())
			}
			d.must(err)
		}
		here.Close()
		elsewhere.Close()
	}
}
