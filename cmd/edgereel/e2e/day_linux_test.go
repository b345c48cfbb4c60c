package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// These variables change the working day; see CONTRIBUTING.md.
const (
	dayActsEnv    = "EDGEREEL_DAY_ACTS"
	dayNetworkEnv = "EDGEREEL_DAY_NETWORK"
	daySeedEnv    = "EDGEREEL_DAY_SEED"
	dayWalletsEnv = "EDGEREEL_DAY_WALLETS"
)

// dayMinWallets includes the accounts that acts reserve by number.
const dayMinWallets = 500

// dayScript describes one working day.
type dayScript struct {
	acts    actList
	wallets int
	// from is the release that founds the cluster if the acts include "upgrade".
	from released.Release
	// seed is 0 unless the day is shuffled.
	seed uint64
	// s3 sends the backup to an S3 server instead of a directory.
	s3 bool
	// continents puts distant, lossy links between the regions.
	continents bool
}

// TestDay is a short day on a default cluster. With EDGEREEL_DAY_SEED it is the whole
// day in that seed's order, and with EDGEREEL_DAY_ACTS it runs only the named acts.
func TestDay(t *testing.T) {
	if os.Getenv(dayActsEnv)+os.Getenv(daySeedEnv)+os.Getenv(dayNetworkEnv) == "" {
		tier.CI(t)
	}
	t.Setenv("EDGEREEL_CI", "1") // the day's servers belong to that tier
	runDay(t, chosenScript(t))
}

// TestLong_ShuffledDay draws a seed, unless EDGEREEL_DAY_SEED lists some.
func TestLong_ShuffledDay(t *testing.T) {
	tier.Long(t)
	for seed := range strings.SplitSeq(cmp.Or(os.Getenv(daySeedEnv), strconv.Itoa(1+rand.IntN(1_000_000))), ",") {
		t.Run(seed, func(t *testing.T) {
			t.Setenv(daySeedEnv, seed)
			runDay(t, chosenScript(t))
		})
	}
}

// TestLongDay runs the acts in order on a large cluster that v0.2.0 founded. Such a
// cluster has three shards and cannot add any.
func TestLongDay(t *testing.T) {
	tier.Long(t)
	acts := dayActs.where(func(a dayAct) bool { return a.phase != interlude && a.phase != onAreas })
	runDay(t, dayScript{acts: acts, from: released.V020, s3: true, wallets: dayNumber(t, dayWalletsEnv, tier.Soak(5000, 50_000), dayMinWallets)})
}

// TestLong_PackingDay packs on the voters' disks. In TestLongDay, the archive takes the segments first.
func TestLong_PackingDay(t *testing.T) {
	tier.Long(t)
	t.Setenv(dayActsEnv, "erasure,pack")
	runDay(t, chosenScript(t))
}

// TestLong_ContinentsDay is the short day on distant, lossy links.
func TestLong_ContinentsDay(t *testing.T) {
	tier.Long(t)
	t.Setenv(dayNetworkEnv, continents.Name)
	runDay(t, chosenScript(t))
}

// TestLong_AreasDay upgrades three continents from v0.6.0, and turns each into an area. The rest of
// the day runs on those nine voters.
func TestLong_AreasDay(t *testing.T) {
	tier.Long(t)
	t.Setenv(dayActsEnv, cmp.Or(os.Getenv(dayActsEnv), `import revoke upgrade wallets areas backup analytics signatures staff isolation
		brand language seamless area-brands jackpots currency bulk-credit release add-shard rotate replace-voter chargebacks
		promotion protection late-limits erasure forwarder-drops kill-region launch restart restore drill doctor`))
	script := chosenScript(t)
	script.from = released.V060
	runDay(t, script)
}

func chosenScript(t *testing.T) dayScript {
	t.Helper()
	script := dayScript{
		acts: dayActs.where(func(a dayAct) bool { return !a.slow }), from: released.Latest(),
		wallets: dayNumber(t, dayWalletsEnv, dayMinWallets, dayMinWallets), seed: uint64(dayNumber(t, daySeedEnv, 0, 1)),
	}
	network := os.Getenv(dayNetworkEnv)
	if script.continents = network == continents.Name; !script.continents && network != "" {
		t.Fatalf("%s must be %s or empty", dayNetworkEnv, continents.Name)
	}
	if names := os.Getenv(dayActsEnv); names != "" {
		var err error
		if script.acts, err = namedActs(names); err != nil {
			t.Fatalf("%s: %v", dayActsEnv, err)
		}
	} else if script.seed != 0 {
		script.acts = shuffledActs(script.seed)
	}
	return script
}

func dayNumber(t *testing.T, variable string, unset, least int) int {
	t.Helper()
	if os.Getenv(variable) == "" {
		return unset
	}
	n, err := strconv.Atoi(os.Getenv(variable))
	if err != nil || n < least {
		t.Fatalf("%s must be a number of at least %d", variable, least)
	}
	return n
}

// runDay takes one realistic cluster through a script while players play, using only the
// CLI and the public client. No player may see an error, and at the end every wallet must
// match an account that the test keeps for itself.
func runDay(t *testing.T, script dayScript) {
	if os.Getenv(dayNewBinaryEnv) == "" {
		if script.acts.has("analytics") {
			servers.DuckDB(t) // skips the test now if it is missing
			t.Setenv(dayDatabaseEnv, servers.Postgres(t).URL)
		}
		founder := program(t)
		if script.acts.has("upgrade") {
			founder = script.from.Program(t)
		}
		rerunInMountNamespace(t, founder)
		return
	}
	variables := fmt.Sprintf("%s=%s", dayActsEnv, script.acts)
	if script.seed != 0 { // the seed also chooses the files to corrupt
		variables += fmt.Sprintf(" %s=%d", daySeedEnv, script.seed)
	}
	if script.continents {
		variables += fmt.Sprintf(" %s=%s", dayNetworkEnv, continents.Name)
	}
	t.Log(variables)
	d := foundDayCluster(t, script)
	d.openBooks()
	d.startPlayers()
	for _, act := range script.acts.where(func(a dayAct) bool { return a.phase != evening }) {
		d.perform(act)
	}
	d.perform(dayAct{name: "audit", phase: evening, run: (*day).finalAudit})
	for _, act := range script.acts.in(evening) {
		d.perform(act)
	}
}

func (d *day) perform(act dayAct) {
	began := time.Now()
	d.act = fmt.Sprint(len(d.done)+1, " ", act.name) // acts use it as a unique transaction id
	act.run(d)
	if act.phase != evening {
		d.awaitHealthy()
		d.awaitPlay()
		d.checkRevocations()
		d.fillDisks()
	}
	if act.phase == interlude {
		d.checkEarlierActs()
	}
	d.done = append(d.done, act)
	d.t.Logf("%2d/%d %-18s %5.1f s, slowest step %s", len(d.done), len(d.script.acts)+1, act.name, time.Since(began).Seconds(), d.takeSlowestStep())
}

// checkEarlierActs verifies that everything done so far is still in effect.
func (d *day) checkEarlierActs() {
	current := d.act
	for _, act := range d.done {
		if act.check != nil {
			d.act = current + ", checking " + act.name
			act.check(d)
		}
	}
	d.act = current
	d.checkAuditLog()
}

// day is the state of a working day. Its fields belong to the test's goroutine.
type day struct {
	*hosts
	*books
	script dayScript
	done   actList
	act    string
	// ctx is cancelled, with the cause, when a player gets an error.
	ctx   context.Context
	abort context.CancelCauseFunc

	restores   int
	voters     []string
	edges      []string
	network    dayNetwork
	forwarders map[string]*dayForwarder
	disks      map[string]*dayDisk
	// admin reaches the current members. The brands' clients know only the original ones.
	admin         *client.Client
	initialToken  string
	revokedTokens []string
	// formerTokens were issued before a restore.
	formerTokens []string
	// audited lists the events that the audit log must have.
	audited []string
	// backupFlags name the backup's target and key, and backupOf the cluster that last wrote to it.
	backupFlags []string
	backupOf    string
	// addedSettings are the node.yaml settings that acts have given the voters.
	addedSettings []string

	// erased holds the closed wallets of erased players.
	erased []*account
	// winners are reserved for the act "jackpots". Those of the transfer brand are not in accounts.
	winners []*account
	// areaAccounts belong to the added brand. They are not in accounts either.
	areaAccounts []*account

	// casino is nil until the act "seamless".
	casino *dayCasino

	sinks     *feedSinks
	analytics *process

	players []*dayPlayer
	// startPlayer starts a goroutine, and stopPlayers waits for all of them.
	startPlayer func(*account)
	stopPlayers func()
	// revisedFrontEnd is the directory of the live revision, if there is one.
	revisedFrontEnd string
}

// dayTimeout bounds every wait and every call. It detects hangs and is not a latency target.
const dayTimeout = 90 * time.Second

// await polls check until it returns nil. It fails early if a player gets an error or a
// node exits by itself.
func (d *day) await(what string, check func() error) {
	d.t.Helper()
	d.awaitWithin(dayTimeout, what, check)
}

func (d *day) awaitWithin(timeout time.Duration, what string, check func() error) {
	d.t.Helper()
	if d.script.continents {
		timeout *= 2 // admitting a voter takes many round trips for each shard
	}
	poll.Schedule{Limit: timeout, Interval: 100 * time.Millisecond}.NoError(d.t, d.act+": "+what, func() error {
		for node, p := range d.hand {
			if p.ended() {
				d.t.Fatalf("%s: node %s exited with code %d", d.act, node, p.code())
			}
		}
		err := check()
		if err != nil && d.ctx.Err() != nil {
			d.t.Fatalf("%s: waiting for %s: %v (%v)", d.act, what, err, context.Cause(d.ctx))
		}
		return err
	})
}
