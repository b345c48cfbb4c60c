package ageing_test

import (
	"os"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/doctor"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// action is something that a cluster does routinely.
type action struct {
	name string
	// prepare does what is not measured, and returns what is. Both fail the test if they have no effect.
	prepare func(*aged) func()
	// uses lists the counters that cannot be 0, besides the heap.
	uses []int
	// short actions are repeated, and their lowest counts are used, because background work can
	// coincide with them.
	short bool
	// perSegment and perKeyFile are what the action may cost for each old segment, and for each
	// file of expired ids, besides its limits.
	perSegment, perKeyFile cost
	// slack is what chance or a longer search may add.
	slack cost
}

// fullRead is the control, whose cost must grow.
const fullRead = "read all history"

// newVoter is the exception to the rule. A new voter copies each old segment's index item and Merkle
// root, which take 177 bytes, and both sides read them several times. A real segment has 3 MB.
var newVoter = cost{bytesRead: 1000, sentBytes: 200}

// handover is the cost of one more change of the voter that uploads the backup, which depends on
// the timing of elections.
var handover = cost{requests: 40}

// strayRead allows for background work during an action that reads nothing itself.
var strayRead = cost{bytesRead: 2048}

// copyKeyFile is the cost of downloading, storing and indexing a key file.
var copyKeyFile = cost{opens: 4, requests: 2}

// farLinks is the cost of the further links that lead back to the sampled rounds (see wallet.FindBack).
// Each request reads a segment, which is four times as large in the long tier.
func farLinks() cost {
	scale := tier.Size[int64](1, 4)
	return cost{bytesRead: scale * 600_000, opens: 500, requests: 250, heapBytes: scale * 16 << 20}
}

// findDay is the cost of the archived segments that the search for a day's first record happens to read.
func findDay() cost {
	scale := tier.Size[int64](1, 4)
	return cost{bytesRead: scale * 100_000, opens: 40, requests: 40, sentBytes: 8000, heapBytes: scale * 2 << 20}
}

var everything = []int{bytesRead, opens, requests, sentBytes}

// actions run in this order, so the look-ups begin with empty caches. The scrub of the disks ends
// during the first two.
func actions() []action {
	// anotherRun is the cost of the retries' look-ups in one more index file. The long tier has that.
	anotherRun := tier.Size(cost{}, cost{opens: retries, bytesRead: retries * 2 * 2 * 4096})
	return []action{
		{name: "start", prepare: (*aged).restart, uses: everything, slack: handover},
		{name: "doctor", prepare: (*aged).diagnose, uses: []int{bytesRead, requests, sentBytes}, short: true},
		{name: "round export", prepare: (*aged).exportRounds, uses: everything, slack: farLinks()},
		{name: "statement page", prepare: (*aged).readStatements, uses: everything},
		{name: "reconcile a day", prepare: (*aged).reconcileDay, uses: []int{bytesRead, opens, sentBytes}, slack: findDay()},
		{name: "spin", prepare: (*aged).spin, uses: []int{opens, sentBytes}, short: true, slack: strayRead},
		{name: "new retry", prepare: (*aged).retryNew, uses: []int{bytesRead, opens, sentBytes}, short: true, slack: anotherRun},
		{name: "old retry", prepare: (*aged).retryOld, uses: []int{bytesRead, opens, sentBytes}, short: true, slack: anotherRun},
		{name: "snapshot", prepare: (*aged).snapshot, uses: []int{bytesRead, opens}, short: true},
		{name: fullRead, prepare: (*aged).readAll, uses: everything},
		{name: "shard move", prepare: (*aged).moveShard, uses: everything, perSegment: newVoter, perKeyFile: copyKeyFile, slack: handover},
		{name: "node replacement", prepare: (*aged).replaceNode, uses: everything, perSegment: newVoter, perKeyFile: copyKeyFile, slack: handover},
		{name: "restore", prepare: (*aged).restore, uses: everything, perKeyFile: copyKeyFile},
	}
}

// window is the virtual time for which the slow actions are measured.
const window = 20 * time.Second

// lasting extends an action to the window. The measurement then includes the background work that
// the action causes, and the same amount of other background work however long its elections take.
func (a *aged) lasting(action func()) func() {
	return func() {
		end := time.Now().Add(window)
		if action(); time.Now().After(end) {
			a.Fatalf("the action took %s more than the %s that are measured", time.Since(end), window)
		}
		<-time.After(time.Until(end))
	}
}

// snapshotAll gives all voters a snapshot at the same place in a segment.
func (a *aged) snapshotAll() {
	a.fillSegment()
	for name, n := range a.nodes {
		if n.Group(shard) != nil {
			a.awaitVoter(name)
			_ = n.Group(shard).Snapshot() // fails if the newest snapshot is up to date
		}
	}
}

// restart starts all voters, and ends when each has signed a checkpoint.
func (a *aged) restart() func() {
	a.snapshotAll()
	a.close()
	a.closedHeapBytes = liveHeapBytes()
	return a.lasting(func() {
		a.startAll(founders)
		for _, name := range founders {
			a.awaitVoter(name)
			a.awaitCheckpoint(name)
		}
		_, err := a.playSession(1)
		a.must(err)
	})
}

func (a *aged) spin() func() {
	session, err := a.sit(a.turn % len(a.wallets))
	a.must(err)
	return func() {
		for range a.segmentRecords { // exactly one of them seals a segment
			_, err := a.step(session)
			a.must(err)
		}
	}
}

// retries is the number of retries in one measurement.
const retries = 8

func (a *aged) retryNew() func() {
	return func() {
		for i := range retries {
			if res, err := a.pay("new", (a.turn*retries+i)%a.newPayments); !res.GetRepeat() {
				a.Fatalf("the retry returned %v, %v", res, err)
			}
		}
	}
}

func (a *aged) retryOld() func() {
	return func() {
		for i := range retries {
			if res, err := a.pay("old", (a.turn*retries+i)%int(a.segmentRecords)); client.CodeOf(err) != "key_expired" {
				a.Fatalf("the retry returned %v, %v", res, err)
			}
		}
	}
}

func (a *aged) exportRounds() func() {
	return func() {
		for _, s := range a.samples {
			proof, err := verify.Proof(a.Context(), verify.Config{Client: a.client, Nodes: founders[:1], Token: a.token}, s.round)
			if err != nil || !strings.Contains(string(proof), s.round) {
				a.Fatalf("the proof is %s: %v", proof, err)
			}
		}
	}
}

// readStatements reads the page that ends with each sampled session.
func (a *aged) readStatements() func() {
	const limit = 60
	return func() {
		for _, s := range a.samples {
			page, err := a.operator().GetStatement(a.Context(), &edgereelv1.GetStatementRequest{Wallet: s.wallet, ToMs: s.endMS, NewestFirst: true, Limit: limit})
			if lines := page.GetLines(); len(lines) != limit || lines[0].GetTimeMs() > s.endMS {
				a.Fatalf("the page is %v: %v", page, err)
			}
		}
	}
}

// reconcileDay compares the day since the absence. The cost is that of the shard's records, whichever
// brand they belong to. The file has a bet that the ledger lacks, which widens the search.
func (a *aged) reconcileDay() func() {
	now := time.Now()
	text := "id,amount,currency,time\n5f0c2b8a8b7d663d33639ba1b41011ae-bet,1,EUR," + now.Format(time.RFC3339)
	file, err := reconcile.ReadFile(strings.NewReader(text), reconcile.Format{})
	a.must(err)
	return func() {
		c := reconcile.NewComparison(file, &edgereelv1.Brand{Operator: "acme"}, reconcile.Period{FromMS: now.Add(-23 * time.Hour).UnixMilli(), ToMS: now.UnixMilli()})
		a.must(c.AddLedger(a.Context(), a.client.Feed(func() (string, error) { return a.token, nil }), a.operator()))
		if report, err := c.Report(); err != nil || len(report.Differences) != 1 || len(report.Incomplete) != 0 {
			a.Fatalf("the report is %+v: %v", report, err)
		}
	}
}

func (a *aged) snapshot() func() {
	a.fillSegment()
	g := a.nodes[founders[0]].Group(shard)
	return func() { a.must(g.Snapshot()) }
}

func (a *aged) diagnose() func() {
	file := &clusterfile.File{OperatorToken: a.token}
	for _, name := range founders {
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: name, Region: name[:2], API: a.address(name)})
	}
	return func() {
		c, err := admin.Connect(a.Context(), file, a.clientConfig(), admin.Options{Scope: admin.AllNodes})
		a.must(err)
		defer c.Close()
		withoutTCP := loopback.WithFirewall(a.Context(), func(string, string) bool { return true }) // as the simulated network is
		seen := doctor.Look(withoutTCP, c)
		for _, n := range seen {
			if n.Metrics == nil || n.Backup == nil {
				a.Fatalf("doctor saw %+v", n)
			}
		}
		doctor.Diagnose(seen, nil)
	}
}

func (a *aged) readAll() func() {
	return func() {
		a.must(a.as(a.token).ReadJournal(a.Context(), shard, 1, a.lastSeq(), func(*edgereelv1.JournalEntry) error { return nil }))
	}
}

// moveShard ends when the new voter can read the whole history and has signed a checkpoint. Like
// replaceNode, it spares the voter that uploads the backup, whose handover has a varying cost.
func (a *aged) moveShard() func() {
	a.join("us2", "")
	// A restart postpones the scrub of the archive by a minute.
	a.snapshotAll()
	a.startAll(a.close())
	a.backUp()
	goal := &edgereelv1.RebalanceGoal{Drain: []string{"us1"}}
	return a.lasting(func() {
		plan := call(a.cluster, (*client.NodeCaller).PlanRebalance, &edgereelv1.PlanRebalanceRequest{Goal: goal})
		call(a.cluster, (*client.NodeCaller).Rebalance, &edgereelv1.RebalanceRequest{Goal: goal, PlanId: plan.GetPlanId(), Person: "sre"})
		a.awaitVoter("us2")
		a.awaitCheckpoint("us2")
	})
}

func (a *aged) replaceNode() func() {
	a.stop("us2")
	return a.lasting(func() {
		a.join("us3", "us2")
		a.awaitVoter("us3")
		a.awaitCheckpoint("us3")
	})
}

// restore ends when the new cluster has served a session. The voters then copy the old history in
// the background, which takes no virtual time. The backup is therefore hidden from them, which also
// shows that they serve without it.
func (a *aged) restore() func() {
	_, err := a.playSession(3) // finishes a round that the spins may have left open, which a restore would freeze
	a.must(err)
	a.fillSegment()
	a.backUp()
	a.close()
	out, target := provision.Folder(a.path("prod-2")), a.path(remoteDir, "backup")
	args := []string{"backup", "restore", "--target", target, "--identity", a.path("key.txt"), "--plan", a.writePlan("prod-2", ""), "--out", string(out), "--segments", "16", "--as", "takeover", "--wait=0s", "--yes"}
	return a.lasting(func() {
		var output strings.Builder
		if code := cli.Main(a.Context(), args, strings.NewReader(""), &output, &output); code != 0 {
			a.Fatalf("the restore exited with %d:\n%s", code, &output)
		}
		a.must(os.Rename(target, a.path("hidden")))
		file, err := clusterfile.Read(a.path("prod-2", "cluster.json"))
		a.must(err)
		a.roots, err = file.Roots()
		a.must(err)
		a.token = file.OperatorToken
		for _, name := range founders {
			a.load(out.Config(name))
		}
		a.startAll(founders)
		_, err = a.playSession(3)
		a.must(err)
	})
}
