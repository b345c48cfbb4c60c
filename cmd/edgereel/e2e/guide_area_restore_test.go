//go:build unix

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The section of operate/disasters.md that TestLong_AreaRestoreCommands runs.
const areaRunbook = "Restore one area"

// TestLong_AreaRestoreCommands loses two disks of one of three areas, and then all three. A player
// in another area keeps their own account meanwhile, and none of their calls may fail.
func TestLong_AreaRestoreCommands(t *testing.T) {
	tier.Long(t)
	r, blocks := newReader(t, program(t)), pageBlocks(t, "operate/disasters.md", areaRunbook)
	if len(blocks) != 4 {
		t.Fatalf("the runbook has %d blocks, want the recovery, the restore, the start and the check", len(blocks))
	}
	r.drawPorts()
	defer r.stopNodes()
	foundThreeAreas(r)
	stopPlaying := keepAccount(t, filepath.Join(r.home, "world", "cluster.json"))
	const deposit = `edgereel wallet deposit "$(cat wallet.txt)" --amount 700 --reason test --cluster us/cluster.json --transaction `
	const balance = `edgereel wallet show "$(cat wallet.txt)" --cluster us/cluster.json --json | grep -o '"balance_minor":"*[0-9]*'`
	for i, loss := range []struct{ lastCall, disks string }{
		{deposit + "last", "rm -r world/nodes/us-central-1 world/nodes/us-north-1"},
		{deposit + "backed-up && edgereel backup now", "rm -r world-us world/nodes/us-east-1"},
	} {
		r.run(block{script: loss.lastCall + "\n" + balance + " > balance.txt\n"})
		for _, n := range r.nodes[6:] {
			n.end(t, syscall.SIGKILL)
		}
		r.nodes = r.nodes[:6]
		r.run(block{script: loss.disks + "\nuntil [ $(edgereel cluster status | grep -c '^us-.* alive') = 0 ]; do sleep 1; done\n"})
		blocks[i].script = strings.Replace(blocks[i].script, "--yes", "--yes --wait 0s", 1) // every old host is down
		if r.run(blocks[i]); t.Failed() {
			break
		}
		r.startNodes(blocks[2])
		r.run(blocks[3])
		// The casino's token is still valid, and a repeated deposit is booked once.
		r.run(block{script: loss.lastCall + "\n" + balance + " | diff balance.txt -\nedgereel play --cluster us/cluster.json --game comet-spins --rounds 5\n"})
	}
	stopPlaying()
	r.run(block{script: `edgereel ledger verify
edgereel ledger watch checkpoints
test "$(edgereel ledger follow --until-head | grep -c '"kind": *"new_epoch"')" = 6
edgereel backup now
edgereel backup verify --target backups --identity backup-key.txt
`})
}

// foundThreeAreas starts nine voters, of which those of the area us come last. It opens a wallet there.
func foundThreeAreas(r *reader) {
	plan := "cluster: world\nshards: 9\noperators:\n  - {id: acme, jurisdiction: TEST, area: eu}\n  - {id: acme-us, jurisdiction: TEST, area: us}\nnodes:\n"
	var start string
	for i, region := range []string{"eu-west", "eu-central", "eu-north", "ap-south", "ap-central", "ap-east", "us-east", "us-central", "us-north"} {
		plan += fmt.Sprintf("  - {node: %s-1, region: %[1]s, area: %s, address: \"127.0.0.1:%d\"}\n", region, region[:2], 7443+2*i)
		start += "edgereel node --config world/nodes/" + region + "-1/node.yaml\n"
	}
	plan += "backup: {target: {url: $PWD/backups}, interval_seconds: 1, recipients: [$(edgereel backup keygen --out backup-key.txt)]}\n"
	r.run(block{script: "mkdir backups\ncat > plan.yaml <<END\n" + plan + "END\nedgereel cluster init --plan plan.yaml --out world\n"})
	r.startNodes(block{kind: "node", script: start})
	r.run(block{script: "export EDGEREEL_CLUSTER=world/cluster.json\n" + `until edgereel doctor; do sleep 1; done
edgereel cluster issue-token acme-us --role operator --login | edgereel cluster login - --out us
edgereel play --cluster us/cluster.json --game harbor-lines --rounds 3 --history played.jsonl
sed -n 's/.*"round":"\([^"-]\{1,\}\)-.*/\1/p' played.jsonl | tail -1 > wallet.txt
edgereel ledger watch checkpoints
edgereel backup now
`})
}

// keepAccount deposits and plays in one session until stop, which compares the wallet with its own sum.
func keepAccount(t *testing.T, clusterFile string) (stop func()) {
	t.Helper()
	ctx, must := t.Context(), func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := clusterfile.Read(clusterFile)
	must(err)
	cfg, err := file.ClientConfig()
	must(err)
	reach, err := client.New(ctx, cfg)
	must(err)
	t.Cleanup(func() { _ = reach.Close() })
	operator := reach.Operator(file.OperatorToken)
	opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: "anna", Currency: "EUR"})
	must(err)
	id := opened.GetWallet().GetWallet()
	issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Wallet: id, Player: "anna", TtlSeconds: 3600})
	must(err)
	session, err := reach.Player(issued.GetToken(), id).Sit(ctx, "harbor-lines", "luck")
	must(err)
	var sumMinor int64
	var rounds int
	var playing sync.WaitGroup
	running, end := context.WithCancel(ctx)
	t.Cleanup(playing.Wait)
	playing.Go(func() {
		for ; wait.For(running, 500*time.Millisecond); rounds++ {
			winMinor, err := depositAndPlay(ctx, operator, session, id, rounds)
			if err != nil && ctx.Err() == nil {
				t.Errorf("round %d of the healthy area: %v", rounds, err)
				return
			}
			sumMinor += winMinor
		}
	})
	return func() {
		end()
		playing.Wait()
		res, err := operator.GetWallet(ctx, id, false)
		if must(err); rounds < 20 || res.GetWallet().GetBalanceMinor() != sumMinor {
			t.Errorf("after %d rounds, the wallet is {%v}, want a balance of %d", rounds, res.GetWallet(), sumMinor)
		}
		t.Logf("the healthy area played %d rounds", rounds)
	}
}

// depositAndPlay deposits one stake, and returns what a round at that stake wins.
func depositAndPlay(ctx context.Context, operator *client.Operator, session *client.Session, wallet string, number int) (winMinor int64, _ error) {
	const stakeMinor = 100
	_, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: fmt.Sprint("stake-", number), AmountMinor: stakeMinor, Currency: "EUR"})
	for bet := (client.Bet{Mode: "base", StakeMinor: stakeMinor}); err == nil; bet = (client.Bet{}) {
		var res *edgereelv1.PlayResponse
		if res, err = session.Play(ctx, bet); err == nil && !res.GetRoundOpen() {
			return res.GetRoundWinMinor(), nil
		}
	}
	return 0, err
}
