package sim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// The brand's directory is on all shards, and one of the area's voters also votes in those outside it.
func TestLong_AreaOfAPartlyAdoptedClusterIsRestored(t *testing.T) {
	tier.Long(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{backedUp: true}, func(w *areaWorld) {
			const us = 1
			admin, brand, inArea := w.admin(), w.lobby(operatorName, w.connect("eu-west")), []int{1, 3, 4}
			for _, region := range continents.AreaRegions[us][1:] {
				w.must(w.addVoter(w.ctx, admin, region))
			}
			w.rebalance(admin, &edgereelv1.RebalanceGoal{Areas: []*edgereelv1.Area{{Name: "us", Regions: continents.AreaRegions[us]}}})
			wallets := map[string]string{}
			for i := range 8 {
				player := fmt.Sprint("player-", i)
				opened, err := brand.open(player, []string{"eu-west", "us-east"}[i%2])
				w.must(err)
				wallets[player] = opened.GetWallet().GetWallet()
			}
			_, anna, err := brand.seat("anna", "eu-west")
			w.must(err)
			done, steps := make(chan struct{}), make(chan int, 1)
			w.running.Go(func() { steps <- w.playUntil(done, anna) })
			w.must(w.backUpNow(w.ctx, admin.Client))
			w.Kill(0, inArea...)
			result, dir := w.restoreArea(us)
			if result.UnclaimedWallets != 0 {
				t.Errorf("%d wallets are listed as unclaimed", result.UnclaimedWallets)
			}
			for _, i := range inArea {
				m := w.members[i]
				m.config, err = restore.NodeConfig(dir, m.Name)
				w.must(err)
				m.restored = true
				w.must(w.Start(w.ctx, i))
			}
			node, err := admin.Client.Node(w.members[0].Name, w.operatorToken)
			w.must(err)
			w.eventually("the voter is back in the other shards", func() error {
				res, err := node.GetPlacement(w.ctx, &edgereelv1.GetPlacementRequest{})
				for _, s := range res.GetPlacement().GetShards() {
					if len(s.GetVoters()) != 3 {
						return fmt.Errorf("the placement is %v", res)
					}
				}
				return err
			})
			w.must(w.Recovered(w.ctx, time.Minute))
			w.checkAreas(3, 2)
			for player, wallet := range wallets {
				w.must(load.Deposit(w.ctx, brand.Operator, wallet, player, currency, 1))
				w.must(brand.exclude(player))
				w.must(brand.checkExcluded(player, wallet))
				if load.Deposit(w.ctx, brand.Operator, wallet, player+"-late", currency, 1) == nil {
					t.Errorf("the excluded %s deposits", player)
				}
			}
			close(done)
			<-steps
			w.must(w.backUpNow(w.ctx, admin.Client))
		})
	})
}

// The restored voters have recorded the gap in the backup, and are lost before their first snapshot is in it.
func TestLong_AreaIsLostAgainWithinTheGap(t *testing.T) {
	tier.Long(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2, backedUp: true}, func(w *areaWorld) {
			const us = 1
			brand := w.lobby(brandIn("us"), w.connect("us-east"))
			w.must(brand.visit("early"))
			w.must(w.backUpNow(w.ctx, w.admin().Client))
			w.Kill(0, membersOf(us)...)
			_, dir := w.restoreArea(us)
			found, _ := filepath.Glob(filepath.Join(w.backup.path, clusterName, "*", "shard-*4", "snapshots"))
			if len(found) != 1 {
				t.Fatalf("the snapshots of shard 4 are in %q", found)
			}
			snapshots, aside := found[0], filepath.Join(t.TempDir(), "snapshots")
			w.must(errors.Join(os.Rename(snapshots, aside), os.WriteFile(snapshots, nil, 0o600)))
			w.startRestored(us, dir)
			w.must(brand.visit("late"))
			wait.For(w.ctx, 10*time.Second)
			w.Kill(0, membersOf(us)...)
			w.must(errors.Join(os.Remove(snapshots), os.Rename(aside, snapshots)))
			w.eventually("the restore is refused", func() error {
				job, done, err := w.openArea(us)
				defer done()
				if err == nil {
					if _, err = job.Run(w.ctx, filepath.Join(t.TempDir(), "again")); err == nil {
						t.Fatal("the restore has written voters that are behind their backup")
					}
				}
				if strings.Contains(err.Error(), "lacks the snapshot") && !errors.Is(err, restore.ErrRecorded) {
					return nil
				}
				return err
			})
			// The advice works.
			for _, i := range membersOf(us) {
				w.must(w.Start(w.ctx, i))
			}
			w.must(w.Recovered(w.ctx, time.Minute))
			w.must(w.backUpNow(w.ctx, w.admin().Client))
			w.Kill(0, membersOf(us)...)
			_, dir = w.restoreArea(us)
			w.startRestored(us, dir)
			w.must(brand.visit("last"))
		})
	})
}

// Key files and a loss limit are made after the area has stopped reaching the backup. The survivor
// has lost its key files: only a quorum must have stored one, so any single voter may lack it.
func TestLong_AreaKeepsKeysAndLimits(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		survivors  []int
		limitMinor int64
	}{"from the backup": {nil, 1}, "from a survivor": {[]int{4}, 500}} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				withWorld(t, ClusterConfig{Areas: 2, SegmentRecords: 32, backedUp: true}, func(w *areaWorld) {
					const us, payments = 1, 5 * tinyKeyFileKeys
					brand := w.lobby(operatorName, w.connect("eu-west"))
					opened, err := brand.open("anna", "us-east")
					w.must(err)
					_, err = brand.OpenWallet(w.ctx, &edgereelv1.OpenWalletRequest{Player: "anna", Currency: "USD", HomeRegion: "eu-west"})
					w.must(err)
					wallet := opened.GetWallet().GetWallet()
					pay := func(count int) {
						for i := range count {
							w.must(load.Deposit(w.ctx, brand.Operator, wallet, fmt.Sprint("payment-", i), currency, 1))
						}
						wait.For(w.ctx, 10*time.Second)
					}
					pay(payments)
					w.must(w.backUpNow(w.ctx, w.admin().Client))
					w.restartWithTarget(us, filepath.Join(os.DevNull, "unreachable"))
					w.must(w.Recovered(w.ctx, time.Minute))
					pay(2 * payments)
					_, err = brand.SetLimits(w.ctx, &edgereelv1.SetLimitsRequest{Wallet: wallet, Key: "limit", Currency: currency, DailyLossMinor: new(int64(500))})
					w.must(err)
					wait.For(w.ctx, time.Second)
					w.Kill(0, membersOf(us)...)
					for _, i := range c.survivors {
						files, _ := filepath.Glob(filepath.Join(w.members[i].config.Data, "expired", "*", "*.keys"))
						if len(files) == 0 {
							t.Error("the survivor has no key file to lose")
						}
						for _, file := range files {
							w.must(os.Remove(file))
						}
					}
					_, dir := w.restoreArea(us, c.survivors...)
					if files, _ := filepath.Glob(filepath.Join(dir.Node("us-east-1"), "data", "*", "*", "*.keys")); len(files) == 0 {
						t.Error("the restored voter has no key file")
					}
					w.startRestored(us, dir)
					pay(2 * payments)
					res, err := brand.GetWallet(w.ctx, wallet, false)
					w.must(err)
					if got := res.GetWallet(); got.GetBalanceMinor() != 2*payments || len(got.GetLimits()) != 1 || got.GetLimits()[0].GetValue() != c.limitMinor {
						t.Errorf("the wallet is {%v}, want %d and a limit of %d", got, 2*payments, c.limitMinor)
					}
					w.must(w.backUpNow(w.ctx, w.admin().Client))
					w.Kill(0, membersOf(us)...)
					_, dir = w.restoreArea(us)
					w.startRestored(us, dir)
					pay(2 * payments)
					if res, err = brand.GetWallet(w.ctx, wallet, false); res.GetWallet().GetBalanceMinor() != 2*payments {
						t.Errorf("after a second restore, the wallet is {%v}: %v", res, err)
					}
				})
			})
		})
	}
}
