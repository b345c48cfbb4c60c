package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const dayCatalogue = `bets:
  - currency: GBP
    levels_minor: [20, 100, 200]
games:
  - game: comet-spins
  - game: harbor-lines
    paused: true
`

// addBrand creates a third brand, which no node.yaml names.
func (d *day) addBrand() {
	path := filepath.Join(d.home, "catalogue.yaml")
	d.must(os.WriteFile(path, []byte(dayCatalogue), 0o600))
	create := []string{"operator", "create", "nova", "--profile", "GB", "--reason", "new contract"}
	if d.hasAreas() {
		create = append(create, "--area", dayAddedBrandArea)
	}
	for range 2 { // the second time is a retry
		d.ok(d.run(create...))
		d.ok(d.run("operator", "catalogue", "set", "nova", path, "--if-revision", "1", "--reason", "first games"))
	}
	d.checkAddedBrand()
}

func (d *day) checkAddedBrand() {
	if shown := d.ok(d.run("operator", "catalogue", "show", "nova")) + "\n"; !strings.Contains(shown, "revision 2.") || !strings.HasSuffix(shown, dayCatalogue) {
		d.t.Errorf("%s: the catalogue is\n%s", d.act, shown)
	}
}

// checkAddedBrandIsEnforced opens a wallet that the day's history does not record, so it
// runs only on a restored cluster.
func (d *day) checkAddedBrandIsEnforced() {
	nodes := d.reach(d.voters...)
	nova := nodes.Operator(d.ok(d.run("cluster", "issue-token", "nova", "--role", "operator")))
	opened, err := nova.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: "first", Currency: "GBP", HomeRegion: d.accounts[0].region})
	d.must(err)
	id := opened.GetWallet().GetWallet()
	issued, err := nova.IssuePlayerToken(d.ctx, &edgereelv1.IssuePlayerTokenRequest{Player: "first", Wallet: id, TtlSeconds: 600})
	d.must(err)
	player := nodes.Player(issued.GetToken(), id)
	_, otherGame := player.Sit(d.ctx, "lantern-ways-92", "seed")
	if _, err := player.Sit(d.ctx, "harbor-lines", "seed"); client.CodeOf(err) != "not_offered" {
		d.t.Errorf("%s: the paused game returned %v", d.act, err)
	}
	session, err := player.Sit(d.ctx, "comet-spins", "seed")
	d.must(err)
	_, buy := session.Play(d.ctx, client.Bet{Mode: "buy", StakeMinor: 20})
	_, high := session.Play(d.ctx, client.Bet{Mode: "base", StakeMinor: 500})
	if got := []string{client.CodeOf(otherGame), client.CodeOf(buy), client.CodeOf(high)}; !slices.Equal(got, []string{"not_offered", "not_offered", "stake_limit"}) {
		d.t.Errorf("%s: another game, a feature buy and a high stake returned %q", d.act, got)
	}
	_, err = session.Close(d.ctx)
	d.must(err)
}
