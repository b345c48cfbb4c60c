package wallet_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// splitPlayer has one wallet in each of two shards, whose clocks step independently.
type splitPlayer struct {
	shards  [2]*steppedWorld
	wallets [2]wallet.ID
}

func newSplitPlayer(t *testing.T, version uint8) *splitPlayer {
	p := &splitPlayer{}
	for i := range p.shards {
		p.shards[i] = newSteppedWorld(t, version)
		p.wallets[i] = p.shards[i].open(byte(2+i), 1e9)
	}
	p.wait(1)
	p.exchange(0)
	return p
}

func (p *splitPlayer) wait(ms int64) {
	for _, w := range p.shards {
		w.wait(ms)
	}
}

// exchange does what the leader of a wallet's shard does after SetLimits and before a new session.
func (p *splitPlayer) exchange(first int) {
	for _, from := range []int{first, 1 - first} {
		shared, _ := p.shards[from].s.SharedLimits(p.wallets[from])
		p.shards[1-from].must(&wallet.SyncLimits{Wallet: p.wallets[1-from], Siblings: []wallet.SharedLimits{shared}})
	}
}

// requestAlone is a call that does not reach the other shard.
func (p *splitPlayer) requestAlone(i int, valueMS int64) {
	p.shards[i].must(p.shards[i].limitOp(p.wallets[i], wallet.SessionTime, valueMS))
}

func (p *splitPlayer) request(i int, valueMS int64) {
	p.requestAlone(i, valueMS)
	p.exchange(i)
}

func (p *splitPlayer) inForce() (valuesMS [2]int64) {
	for i, w := range p.shards {
		valuesMS[i] = w.view(p.wallets[i]).Limits[0].Value
	}
	return valuesMS
}

func (p *splitPlayer) wantInForce(t *testing.T, valueMS int64) {
	t.Helper()
	if got := p.inForce(); got != [2]int64{valueMS, valueMS} {
		t.Fatalf("the limits in force are %d ms, want %d", got, valueMS)
	}
}

func (p *splitPlayer) plays(i int) bool {
	p.exchange(i)
	w, id := p.shards[i], p.wallets[i]
	session := w.session(id, fmt.Sprint(w.entries), "lines")
	defer w.must(closing(id, session))
	return w.apply(w.play(spin(id, session, 1, 10), outcome{}))[0].Effect == wallet.Applied
}

// makeAhead lets the first shard's time lead the second one's, as a fast clock does.
func (p *splitPlayer) makeAhead(ms int64) {
	p.shards[0].step(ms)
	p.wait(1)
}

func TestForeignTimes_AnIncreaseCoolsOff(t *testing.T) {
	for _, aheadMS := range []int64{200, 5000, 2 * hourMS} {
		for _, wasSetBack := range []bool{false, true} {
			t.Run(fmt.Sprint(aheadMS, wasSetBack), func(t *testing.T) {
				p := newSplitPlayer(t, wallet.Version)
				if wasSetBack {
					p.shards[1].step(3 * hourMS)
					p.shards[1].step(-3 * hourMS)
					p.wait(30 * dayMS)
				}
				p.request(0, hourMS)
				p.makeAhead(aheadMS)
				p.request(0, 8*hourMS)
				p.wantInForce(t, hourMS)
				p.request(1, 8*hourMS)
				p.wait(dayMS - aheadMS - 1)
				p.wantInForce(t, hourMS)
				p.wait(aheadMS + 1)
				p.wantInForce(t, 8*hourMS)
			})
		}
	}
}

// Replicas of v0.7.0 raise the limit at once, so this build must too until version 11 is active.
func TestForeignTimes_NeedVersion11(t *testing.T) {
	p := newSplitPlayer(t, 10)
	p.request(0, hourMS)
	p.makeAhead(200)
	p.request(0, 8*hourMS)
	p.request(1, 8*hourMS)
	p.wantInForce(t, 8*hourMS)
}

// The fast shard dates its change later, although the player asked for the stricter limit last.
func TestForeignTimes_ChangesInTheWrongOrder(t *testing.T) {
	for _, needsConfirmation := range []bool{false, true} {
		p := newSplitPlayer(t, wallet.Version)
		for _, w := range p.shards {
			w.setSettings(wallet.OperatorSettings{Rules: wallet.JurisdictionRules{ConfirmIncreases: needsConfirmation}})
		}
		p.makeAhead(5000)
		p.requestAlone(0, 8*hourMS)
		p.wait(1000)
		p.request(1, hourMS)
		p.exchange(1)
		p.wait(dayMS - 5001)
		p.wantInForce(t, hourMS)
		if p.wait(5001); needsConfirmation {
			p.wantInForce(t, hourMS)
		} else {
			p.wantInForce(t, 8*hourMS)
		}
	}
}

func TestForeignTimes_AConfirmationCountsInASlowerShard(t *testing.T) {
	p := newSplitPlayer(t, wallet.Version)
	for _, w := range p.shards {
		w.setSettings(wallet.OperatorSettings{Rules: wallet.JurisdictionRules{ConfirmIncreases: true}})
	}
	p.makeAhead(200)
	p.request(0, hourMS)
	p.request(0, 8*hourMS)
	p.wait(dayMS)
	confirm := p.shards[0].limitOp(p.wallets[0], wallet.SessionTime, 8*hourMS)
	confirm.Confirm = true
	p.shards[0].must(confirm)
	p.exchange(0)
	p.wait(200)
	p.wantInForce(t, 8*hourMS)
}

func TestForeignTimes_RepeatingARequestReplacesAFutureDate(t *testing.T) {
	w, id := newSteppedWorld(t, wallet.Version), walletID(1)
	w.wait(1)
	w.must(w.limitOp(id, wallet.DailyLoss, 10))
	w.step(yearMS)
	w.must(w.limitOp(id, wallet.DailyLoss, 100))
	w.step(-yearMS)
	w.must(w.limitOp(id, wallet.DailyLoss, 100))
	w.wait(dayMS - 1)
	w.loseStake(id, 20, wallet.CodeLossLimit)
	w.wait(1)
	w.loseStake(id, 20, "")
}

// A restore to an earlier time carries limits and losses from the end of the backup, whose time
// can be ahead of the new cluster's clocks.
func TestForeignTimes_RestoredFromAFasterCluster(t *testing.T) {
	for _, aheadMS := range []int64{200, 2 * hourMS, yearMS} {
		t.Run(fmt.Sprint(aheadMS), func(t *testing.T) {
			old, w, id := newSteppedWorld(t, wallet.Version), newSteppedWorld(t, wallet.Version), walletID(1)
			old.wait(oneMinuteMS)
			old.step(aheadMS)
			old.must(old.limitOp(id, wallet.DailyLoss, 100))
			old.loseStake(id, 90, "")
			old.must(old.limitOp(id, wallet.DailyLoss, 500))

			w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 2}, &wallet.SetLimits{Wallet: id, Key: "restore", Restored: new(old.s.WalletLimits(id))})
			w.pass(oneMinuteMS)
			w.loseStake(id, 20, wallet.CodeLossLimit)
			w.wait(12*hourMS - oneMinuteMS - 1)
			w.loseStake(id, 20, wallet.CodeLossLimit)
			w.wait(1) // midnight
			w.loseStake(id, 100, "")
			w.loseStake(id, 10, wallet.CodeLossLimit)
		})
	}
}

// The model knows only the real time and what the player has asked for. Its tolerance is the largest
// difference between two clocks, plus the steps forward that a new leader took for downtime.
func TestForeignTimes_Model(t *testing.T) {
	const breakMS = 30 * oneMinuteMS
	type wish struct{ valueMS, atMS int64 }
	var refused, raised int
	for seed := range uint64(tier.Size(24, 500)) {
		p, random := newSplitPlayer(t, wallet.Version), rand.New(rand.NewPCG(seed, 99))
		mostOffMS := []int64{200, 5000, 2 * oneMinuteMS, 2 * hourMS}[seed%4]
		toleranceMS, wishes := 2*mostOffMS, []wish{{hourMS, 0}}
		var offMS [2]int64
		var startedMS, playedMS int64
		p.request(0, hourMS)
		// allowedMS is the strictest value that the player has wanted during the cooling-off period.
		allowedMS := func(nowMS int64) int64 {
			valueMS := wishes[0].valueMS
			for _, w := range wishes {
				if hasCooledOff := nowMS-w.atMS >= dayMS-toleranceMS; hasCooledOff || w.valueMS < valueMS {
					valueMS = w.valueMS
				}
			}
			return valueMS
		}
		for turn := range 150 {
			p.wait(1 + random.Int64N([]int64{100, 20 * oneMinuteMS, 20 * oneMinuteMS, 20 * oneMinuteMS, 100, 12 * hourMS}[random.IntN(6)]))
			i, nowMS := random.IntN(2), p.shards[0].realMS
			switch kind := random.IntN(20); {
			case kind < 3:
				stepMS := random.Int64N(2*mostOffMS+1) - mostOffMS - offMS[i]
				if isFailover := random.IntN(8) == 0; isFailover {
					p.shards[i].sinceMS = 0
					toleranceMS += max(stepMS, 0)
				}
				p.shards[i].step(stepMS)
				offMS[i] += stepMS
			case kind < 5:
				valueMS := (1 + random.Int64N(4)) * 20 * oneMinuteMS
				wishes = append(wishes, wish{valueMS, nowMS})
				if p.request(i, valueMS); kind == 4 { // the casino sets it in each wallet
					p.request(1-i, valueMS)
				}
			case !p.plays(i):
				refused++
			default:
				if playedMS == 0 || nowMS-playedMS >= breakMS-toleranceMS {
					startedMS = nowMS
				}
				if playedMS = nowMS; nowMS-startedMS >= allowedMS(nowMS)+toleranceMS {
					t.Fatalf("seed %d, turn %d: a round after %d ms of play, with a limit of %d", seed, turn, nowMS-startedMS, allowedMS(nowMS))
				}
			}
			got := p.inForce()
			if max(got[0], got[1]) > allowedMS(nowMS) {
				t.Fatalf("seed %d, turn %d: the limits are %d ms, want at most %d", seed, turn, got, allowedMS(nowMS))
			}
			if got[0] > hourMS {
				raised++
			}
		}
		p.wait(2 * dayMS)
		p.exchange(0)
		p.wantInForce(t, wishes[len(wishes)-1].valueMS)
	}
	if refused == 0 || raised == 0 {
		t.Errorf("%d rounds were refused, and a raised limit was seen %d times", refused, raised)
	}
}
