package e2e

import (
	"cmp"
	"context"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/testkit/servers"
	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/internal/wait"
)

// dayActs are the events of the working day, in order. To cover a new feature, add an
// act that uses it and checks that it took effect. An act must leave every node running,
// and must record the money that it moves in account.netMinor.
var dayActs = []struct {
	name string
	run  func(*day)
}{
	// The day starts on v0.2.0, so later acts work on data that this release wrote. It
	// survives neither a dead forwarder nor many wallets that share a transaction id.
	{"open wallets on v0.2.0", (*day).openOldWallets},
	{"revoke a token", (*day).revokeInitialToken},
	{"rotate keys on v0.2.0", (*day).rotateKeys},
	{"archive old history", (*day).awaitArchive},
	{"rolling upgrade", (*day).rollingUpgrade},

	{"enable the backup", (*day).enableBackup},
	{"start the analytics service", (*day).startAnalytics},
	{"require signatures", (*day).requireSignatures},
	{"open the other wallets", (*day).openRemainingWallets},
	{"personal tokens", (*day).hireStaff},
	{"isolate the brands", (*day).checkBrandIsolation},
	{"add a brand", (*day).addBrand},
	{"bulk credit", (*day).bulkCredit},
	{"kill the analytics service", (*day).killAnalytics},
	{"release a game", (*day).releaseGame},
	{"play odd stakes", (*day).playOddStakes},
	{"abandon a bonus", (*day).abandonBonus},
	{"rotate keys again", (*day).rotateKeys},
	{"replace a voter", (*day).replaceVoter},
	{"chargebacks", (*day).chargebacks},
	{"free rounds and disputes", (*day).runPromotion},
	{"limits and exclusions", (*day).protectPlayers},
	{"move the shards", (*day).moveShards},
	{"forwarder refuses", (*day).closeForwarder},
	{"forwarder drops", (*day).muteForwarder},
	{"corrupt each kind of file", (*day).corruptFiles},
	{"review a release", (*day).reviewRelease},
	{"kill a region", (*day).killRegion},
	{"launch games", (*day).launchGames},
	{"replace signing keys", (*day).replaceSigningKeys},
	{"check the added brand", (*day).checkAddedBrand},
	{"retry old deposits", (*day).retryDeposits},
	{"retry the promotion", (*day).retryPromotion},
	{"check carried fractions", (*day).checkCarries},
	{"check limits and exclusions", (*day).checkProtection},
	{"drill the backup", (*day).drill},
	{"read the audit log", (*day).checkAuditLog},
}

// TestLongDay takes one realistic cluster through dayActs while players play, using only
// the CLI and the public client. No player may see an error, and at the end every wallet
// must match an account that the test keeps for itself. Then the cluster is destroyed and
// restored from its backup. The analytics sinks must match the ledger before and after that.
//
// Set EDGEREEL_DAY_WALLETS to use fewer than 50,000 wallets.
func TestLongDay(t *testing.T) {
	tier.Long(t)
	wallets, err := strconv.Atoi(cmp.Or(os.Getenv("EDGEREEL_DAY_WALLETS"), "50000"))
	if err != nil || wallets < 500 {
		t.Fatal("EDGEREEL_DAY_WALLETS must be a number of at least 500")
	}
	if os.Getenv(dayNewBinaryEnv) == "" {
		servers.DuckDB(t) // skips the test now if it is missing
		t.Setenv(dayDatabaseEnv, servers.Postgres(t).URL)
		rerunInMountNamespace(t)
		return
	}
	d := foundDayCluster(t)
	d.openBooks(wallets)
	d.startPlayers()
	for _, act := range dayActs {
		began := time.Now()
		d.act = act.name
		d.fillDisks()
		act.run(d)
		d.awaitHealthy()
		d.awaitPlay()
		d.checkRevocations()
		t.Logf("%-26s %5.1f s, slowest step %s", act.name, time.Since(began).Seconds(), d.takeSlowestStep())
	}
	began := time.Now()
	d.act = "final audit"
	d.fillDisks()
	d.stopPlayers()
	d.reconcile()
	d.verifyLedger()
	d.checkDoctor()
	t.Logf("%-26s %5.1f s", d.act, time.Since(began).Seconds())

	began, d.act = time.Now(), "lose every node"
	d.loseEverything()
	t.Logf("%-26s %5.1f s", "disaster and two restores", time.Since(began).Seconds())
}

// day is the state of TestLongDay. Its fields belong to the test's goroutine.
type day struct {
	*hosts
	*books
	act string
	// ctx is cancelled, with the cause, when a player gets an error.
	ctx   context.Context
	abort context.CancelCauseFunc

	voters     []string
	edges      []string
	forwarders map[string]*dayForwarder
	disks      map[string]*dayDisk
	// admin reaches the current members. The brands' clients know only the original ones.
	admin         *client.Client
	initialToken  string
	revokedTokens []string
	// backupFlags name the backup's target and key.
	backupFlags []string

	sinks     *feedSinks
	analytics *process

	players     []*dayPlayer
	stopPlayers func()
}

// dayTimeout bounds every wait and every call. It detects hangs and is not a latency target.
const dayTimeout = 90 * time.Second

// await polls check until it returns nil. It fails early if a player gets an error or a
// node exits by itself.
func (d *day) await(what string, check func() error) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.ctx, dayTimeout)
	defer cancel()
	for {
		for node, p := range d.hand {
			if p.ended() {
				d.t.Fatalf("%s: node %s exited with code %d", d.act, node, p.code())
			}
		}
		err := check()
		if err == nil {
			return
		}
		if !wait.For(ctx, 100*time.Millisecond) {
			d.t.Fatalf("%s: waiting for %s: %v (%v)", d.act, what, err, context.Cause(ctx))
		}
	}
}
