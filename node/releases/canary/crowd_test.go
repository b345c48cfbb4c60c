package canary_test

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/simulated"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestWatch_Crowd: many players begin at once, on the real ledger. The rounds that win
// nothing end first, and the watch must not take the game for one that pays too little.
func TestWatch_Crowd(t *testing.T) {
	tier.CI(t)
	for players, rounds := range map[int]int{50: 30_000, 1000: 60_000} {
		t.Run(fmt.Sprint(players), func(t *testing.T) { watchCrowd(t, players, rounds) })
	}
}

func TestLong_WatchCrowd(t *testing.T) {
	tier.Long(t)
	watchCrowd(t, 20_000, 1_000_000)
}

func watchCrowd(t *testing.T, players, rounds int) {
	const (
		stakeMinor = 10
		mode       = "base"
		askEveryS  = 3.0
	)
	module, laws := referenceGame(t)
	pool := outcomes(t, module, mode, stakeMinor, 100_000)
	shard, random := oneshard.New(t), rand.New(rand.NewPCG(1, 9))
	watch, asked, ended, looks := canary.NewWatch(module.Digest(), laws, 0), 0.0, 0, 0
	line := make(queue, players)
	for i := range line {
		line[i] = seat(t, shard, i, module.Manifest().ID)
		line[i].at = 5 * random.Float64()
	}
	heap.Init(&line)
	for ended < rounds {
		p := line[0]
		for ; p.at > asked; asked += askEveryS {
			d := watch.Decide(&canary.Evidence{Tallies: tallied(shard, module.Digest())}, time.Time{})
			looks += len(d.Looks)
			if d.Rollback {
				t.Fatalf("a healthy game is taken back after %d rounds: %s", ended, d.Reason)
			}
		}
		if p.left == 0 {
			o := pool[random.IntN(len(pool))]
			p.left, p.win = o.steps, o.win
		}
		p.left--
		if p.left == 0 {
			ended++
		}
		p.play(t, shard, mode, stakeMinor)
		p.at += 1 + random.Float64() // a step, and a look at it
		heap.Fix(&line, 0)
	}
	if looks < 2 {
		t.Errorf("the watch looked %d times at %d rounds", looks, ended)
	}
}

// queue has the player first whose step is next. Nobody joins or leaves it.
type queue []*player

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].at < q[j].at }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (queue) Push(any)             { panic("unused") }
func (queue) Pop() any             { panic("unused") }

// player plays one round after the other.
type player struct {
	wallet wallet.ID
	step   uint64
	at     float64
	// left are the steps of the open round, win what its last one pays.
	left int
	win  int64
}

func seat(t *testing.T, shard *oneshard.Shard, number int, game string) *player {
	t.Helper()
	id := wallet.ID{0, byte(number >> 8), byte(number), 1}
	for _, op := range []wallet.Op{
		&wallet.OpenWallet{Operator: oneshard.Operator, Currency: "EUR", Wallet: id},
		&wallet.Deposit{Cash: wallet.Cash{Operator: oneshard.Operator, Wallet: id, TransactionID: id.String(), AmountMinor: 1_000_000, Currency: "EUR"}},
		&wallet.OpenSession{
			Wallet: id, Key: "k", Game: game, ClientSeed: "luck", Session: 1, Epoch: 1, Commitment: wallet.SeedCommitment([32]byte{7}),
			Sealed: []byte{1}, KeyID: "key", Algorithm: uint32(gamelogic.AlgorithmHMACChaCha20),
		},
	} {
		if _, err := shard.Apply(op); err != nil {
			t.Fatal(err)
		}
	}
	return &player{wallet: id}
}

func (p *player) play(t *testing.T, shard *oneshard.Shard, mode string, stakeMinor int64) {
	t.Helper()
	p.step++
	op := &wallet.Play{PlayRequest: wallet.PlayRequest{Wallet: p.wallet, Session: 1, Step: p.step}, Closed: p.left == 0}
	shard.View(func(s *wallet.Shard) {
		if v, _ := s.View(p.wallet); len(v.Sessions) == 1 && v.Sessions[0].Round == nil {
			op.Mode, op.StakeMinor = mode, stakeMinor
		}
		ev, _, err := s.PreparePlay(op.PlayRequest)
		if err != nil {
			t.Fatal(err)
		}
		op.Basis = ev.Basis
	})
	if op.Closed {
		op.WinMinor = p.win
	} else {
		op.NextActions, op.State = 1, []byte{1}
	}
	if _, err := shard.Apply(op); err != nil {
		t.Fatal(err)
	}
}

type whole struct {
	win   int64
	steps int
}

// outcomes plays rounds of the real game.
func outcomes(t *testing.T, module *gamelogic.Module, mode string, stakeMinor int64, rounds int) []whole {
	t.Helper()
	sim, err := module.NewSimulator(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer sim.Close()
	draws := gamelogic.NewStream([32]byte{5}, module.Digest(), 1)
	pool := make([]whole, rounds)
	for i := range pool {
		if pool[i].win, pool[i].steps, err = simulated.Round(module, sim, draws, mode, stakeMinor); err != nil {
			t.Fatal(err)
		}
	}
	return pool
}

func tallied(shard *oneshard.Shard, digest wallet.Hash) (list []wallet.Tally) {
	shard.View(func(s *wallet.Shard) {
		for _, tally := range s.Tallies() {
			if tally.Digest == digest {
				list = append(list, tally)
			}
		}
	})
	return list
}
