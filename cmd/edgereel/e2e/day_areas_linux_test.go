package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/trust/provision"
)

const (
	// dayAddedBrandArea and daySeamlessArea hold those brands' player directories in a day with areas.
	dayAddedBrandArea = "europe"
	daySeamlessArea   = "america"
	// dayAddedBrand is the added brand's index in books.brands.
	dayAddedBrand = 3
)

// dayAreas gives each founder's region two neighbours.
var dayAreas = []struct {
	name    string
	regions []string
}{
	{"europe", []string{"eu", "eun", "eus"}},
	{"america", []string{"us", "usn", "uss"}},
	{"asia", []string{"ap", "apn", "aps"}},
}

func dayAreaOf(region string) string {
	for _, area := range dayAreas {
		if slices.Contains(area.regions, region) {
			return area.name
		}
	}
	return ""
}

// hasAreas is false before the act "areas", and after the disaster, whose plan has only the founders.
func (d *day) hasAreas() bool { return len(d.voters) > len(founders) }

// ifAreas returns area if the cluster has areas, and otherwise "".
func (d *day) ifAreas(area string) string {
	if d.hasAreas() {
		return area
	}
	return ""
}

// adoptAreas turns each continent into an area, one at a time, as docs/operate/areas.md describes.
func (d *day) adoptAreas() {
	for _, area := range dayAreas {
		for _, region := range area.regions[1:] {
			d.addNode(region+"-1", "voter", "--empty")
			d.voters = append(d.voters, region+"-1")
		}
		d.ok(d.run("cluster", "rebalance", "--area", area.name+"="+strings.Join(area.regions, ","), "--yes", "--pause", "0s"))
		d.awaitHealthy()
		d.awaitPlay()
	}
	d.checkAreas()
}

// votersByGroup returns the nodes that must vote in each shard, and in the registry as shard 0.
func (d *day) votersByGroup() map[uint32][]string {
	d.t.Helper()
	voters := map[uint32][]string{}
	if !d.hasAreas() {
		for group := range d.shards + 1 {
			voters[uint32(group)] = d.voters
		}
		return voters
	}
	placement := d.awaitPlacement(d.voters[0])
	voters[0] = placement.GetRegistryVoters()
	for _, s := range placement.GetShards() {
		voters[s.GetShard()] = s.GetVoters()
	}
	return voters
}

// awaitPlacement waits until a node knows a placement of the day's shards on the day's voters.
func (d *day) awaitPlacement(node string) (placement *edgereelv1.Placement) {
	d.t.Helper()
	d.await("the placement at "+node, func() error {
		res, err := d.caller(node, d.file.OperatorToken).GetPlacement(d.ctx, &edgereelv1.GetPlacementRequest{})
		if err != nil {
			return err
		}
		placement = res.GetPlacement()
		placed := slices.Clone(placement.GetRegistryVoters())
		for _, s := range placement.GetShards() {
			placed = append(placed, s.GetVoters()...)
		}
		sameVoters := slices.Equal(slices.Compact(slices.Sorted(slices.Values(placed))), slices.Sorted(slices.Values(d.voters)))
		if !sameVoters || len(placement.GetShards()) != d.shards || int(res.GetMovesDone()) < len(res.GetMoves()) {
			return fmt.Errorf("got {%v}, want %d shards on %v", res, d.shards, d.voters)
		}
		return nil
	})
	return placement
}

// checkAreas expects each shard to have a voter in every region of its home's area, and the registry
// to have one in every area. checkHealth compares the Raft groups with the same placement.
func (d *day) checkAreas() {
	if !d.hasAreas() {
		return
	}
	for _, node := range d.voters {
		placement := d.awaitPlacement(node)
		for _, host := range placement.GetHosts() {
			if host.GetArea() != dayAreaOf(host.GetRegion()) {
				d.t.Errorf("%s: %s knows the host {%v}", d.act, node, host)
			}
		}
		for _, s := range placement.GetShards() {
			outside := func(voter string) bool { return dayAreaOf(regionOf(voter)) != dayAreaOf(s.GetHomeRegion()) }
			if len(s.GetVoters()) != 3 || slices.ContainsFunc(s.GetVoters(), outside) {
				d.t.Errorf("%s: %s knows the shard {%v}", d.act, node, s)
			}
		}
		areas := map[string]bool{}
		for _, voter := range placement.GetRegistryVoters() {
			areas[dayAreaOf(regionOf(voter))] = true
		}
		if len(areas) != len(dayAreas) || len(placement.GetRegistryVoters()) != len(dayAreas) {
			d.t.Errorf("%s: %s knows the registry's voters %v", d.act, node, placement.GetRegistryVoters())
		}
	}
}

// checkStoredAreas expects the plan in the backup to have every voter's area. The day restores
// with a plan of its own, which has new addresses.
func (d *day) checkStoredAreas() {
	if !d.hasAreas() {
		return
	}
	var report struct{ Plan string }
	dryRun := []string{"backup", "restore", "--cluster-id", d.backupOf, "--as", "takeover", "--dry-run", "--json"}
	d.must(json.Unmarshal([]byte(d.ok(d.runAny(append(dryRun, d.backupFlags...)...))), &report))
	plan, _, err := provision.ParseStoredPlan([]byte(report.Plan), "stored")
	d.must(err)
	misplaced := func(node string) bool { return plan.Areas()[regionOf(node)] != dayAreaOf(regionOf(node)) }
	if !slices.Equal(slices.Sorted(slices.Values(plan.AllVoters())), slices.Sorted(slices.Values(d.voters))) || slices.ContainsFunc(d.voters, misplaced) {
		d.t.Errorf("%s: the plan in the backup is\n%s", d.act, report.Plan)
	}
}

// openAreaWallets takes the added brand live. One of its players has no home region, and the
// others have theirs in each area. One player from another area excludes themselves.
func (d *day) openAreaWallets() {
	d.issueAddedBrandToken()
	for _, region := range []string{"", "eu", "us", "ap", "us"} {
		n := len(d.areaAccounts)
		a := &account{number: n, brand: dayAddedBrand, player: fmt.Sprint("local-", n), currency: "GBP", region: region}
		res, err := d.clerk(a).OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: region})
		d.must(err)
		a.wallet, a.shard = res.GetWallet().GetWallet(), res.GetPosition().GetShard()
		d.must(d.credit(d.clerk(a), a, "first", a.firstDepositMinor()))
		d.areaAccounts = append(d.areaAccounts, a)
	}
	if voter := d.votersByGroup()[d.areaAccounts[0].shard][0]; dayAreaOf(regionOf(voter)) != dayAddedBrandArea {
		d.t.Errorf("%s: a wallet without a home region is stored on %s", d.act, voter)
	}
	a := d.areaAccounts[len(d.areaAccounts)-1]
	_, err := d.clerk(a).BlockPlayer(d.ctx, &edgereelv1.BlockPlayerRequest{Player: a.player, Key: "exclusion", Person: "ann", Reason: "self-exclusion", SelfExclusion: true})
	d.must(err)
	a.limited = true
	d.checkAreaBrands()
}

func (d *day) issueAddedBrandToken() {
	b := &d.brands[dayAddedBrand]
	d.ask(b, "cluster", "issue-token", "nova", "--role", "operator")
	b.clerk = b.Token
}

// checkAreaBrands expects the brands to keep their areas, and every node to find their players'
// wallets. The added brand's players then play a round, except for the excluded one.
func (d *day) checkAreaBrands() {
	for operator, want := range map[string]string{"acme": "", "nova": dayAddedBrandArea, daySeamlessOperator: daySeamlessArea} {
		var shown struct{ Operators []struct{ Area string } }
		if d.ask(&shown, "operator", "show", operator); shown.Operators[0].Area != want {
			d.t.Errorf("%s: %s has the area %q, want %q", d.act, operator, shown.Operators[0].Area, want)
		}
	}
	for _, node := range d.members() {
		here := d.signingClient(nil, node)
		d.forEach(slices.Concat(d.areaAccounts, d.casino.accounts[:len(founders)]), func(_ *client.Operator, a *account) error {
			if a.limited {
				return nil
			}
			res, err := here.Operator(d.brands[a.brand].Token).OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency})
			if err == nil && res.GetWallet().GetWallet() != a.wallet {
				return fmt.Errorf("at %s, the player's name leads to {%v}", node, res.GetWallet())
			}
			return err
		})
		here.Close()
	}
	d.forEach(d.areaAccounts, func(_ *client.Operator, a *account) error {
		session, err := d.sit(a)
		if a.limited {
			if code := client.CodeOf(err); code != "player_blocked" {
				return fmt.Errorf("a self-excluded player's session returned code %q", code)
			}
			return nil
		}
		if err == nil {
			err = (&dayPlayer{account: a}).playRound(d.ctx, session.Play)
		}
		if err == nil {
			_, err = session.Close(d.ctx)
		}
		return err
	})
}
