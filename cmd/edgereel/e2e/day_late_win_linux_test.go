package e2e

import (
	"crypto/rand"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// payLateWin ends a player's session while a win is undelivered, at a casino that checks the
// session of every call. The launch of another game must deliver the win, and no later launch
// may let the first page bet again.
func (d *day) payLateWin() {
	c, a := d.casino, d.casino.owed
	c.SetStrict(true)
	defer c.SetStrict(false)
	d.leaveWinPending()
	c.SetExpired(a.casinoToken, true)
	c.refusing.Store(false)
	issued, err := d.sit(a)
	d.must(err)
	launched, err := d.launchSeamless(a, releasedGame).Sit(d.ctx, releasedGame, "late win")
	d.must(err)
	expectLoggedOut := func() {
		for _, page := range []*client.Session{issued, launched} {
			if _, err := page.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: dayStakeMinor, Action: 1}); client.CodeOf(err) != client.CodeCasinoSessionExpired {
				d.t.Fatalf("%s: a bet after the end of its session returned %v", d.act, err)
			}
		}
	}
	expectLoggedOut()
	d.expectOwedWin("refused")

	a.casinoToken = c.Login(a.casinoToken, "later")
	d.launchSeamless(a, "harbor-lines")
	d.awaitCasinoBalances(a)
	d.launchSeamless(a, releasedGame)
	expectLoggedOut()
	_, err = issued.Close(d.ctx)
	d.must(err)
}

// launchSeamless returns a player whose token has been renewed once.
func (d *day) launchSeamless(a *account, game string) *client.Player {
	launch, err := d.clerk(a).Launch(d.ctx, &edgereelv1.LaunchRequest{Player: a.player, Currency: a.currency, Game: game, Mode: "real", CasinoToken: a.casinoToken})
	d.must(err)
	_, code, _ := strings.Cut(launch.GetUrl(), "#code=")
	access, err := d.office.Redeem(d.ctx, code, rand.Text())
	d.must(err)
	access, err = d.office.Renew(d.ctx, access.GetToken())
	d.must(err)
	return d.office.Player(access.GetToken(), a.wallet)
}
