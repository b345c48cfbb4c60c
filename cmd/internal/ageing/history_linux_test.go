package ageing_test

import (
	"errors"
	"fmt"
	"math/bits"
	"path/filepath"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	sessionSteps = 12
	// A search for a wallet's record walks up to 63 of its links one by one. The sampled sessions
	// span about as many, so that the sum of their costs does not depend on where they begin.
	sampledSessions, sampledWallets = 4, 4
	// recentRecords is the least number of operations after the absence.
	recentRecords = 128
	// absence is longer than the 124 days for which a payment's result is kept.
	absence = 125 * 24 * time.Hour
)

// size describes the young cluster. Each wallet has about 128 operations in its packs.
type size struct {
	segmentRecords uint32
	packs, wallets int
	// newPayments is the number of live ids.
	newPayments int
}

// sample is an old round, and the time at which its session ended.
type sample struct {
	wallet, round string
	endMS         int64
}

// aged is a cluster with a history.
type aged struct {
	*cluster

	wallets     []string
	newPayments int
	// samples are from about three quarters into the history.
	samples []sample
	// closedHeapBytes is the process's live heap just before the measured start.
	closedHeapBytes int64
	// turn numbers the repetitions of an action.
	turn int
}

// age plays until the journal has filled the given number of packs, and lets 125 days pass. It then
// adds the same recent operations to any history. The old payments fill one key file for each pack.
func age(c *cluster, s size) *aged {
	a, wallets, packs := &aged{cluster: c, newPayments: s.newPayments}, s.wallets, s.packs
	for i := range wallets {
		res, err := c.operator().OpenWallet(c.Context(), &edgereelv1.OpenWalletRequest{Player: fmt.Sprint("player-", i), Currency: "EUR", HomeRegion: "eu"})
		c.must(err)
		a.wallets = append(a.wallets, res.GetWallet().GetWallet())
	}
	a.payAll("old", packs*int(c.segmentRecords))
	endSeq := uint64(packs) * journal.PackSegments * uint64(c.segmentRecords)
	a.playUntil(endSeq*3/4 - uint64(wallets)*sampledSessions*sessionSteps/2)
	for range sampledSessions {
		played := make([]sample, wallets)
		a.eachWallet(func(i int) error {
			round, err := a.playSession(i)
			played[i] = sample{a.wallets[i], round, time.Now().UnixMilli()}
			return err
		})
		a.samples = append(a.samples, played[:sampledWallets]...)
	}
	a.playUntil(endSeq)
	a.awaitPacks(packs)
	for _, name := range founders {
		c.awaitCheckpoint(name)
	}
	c.backUp()

	c.close()
	<-time.After(absence)
	c.startAll(founders)
	a.payAll("new", a.newPayments)
	a.awaitKeyFiles(packs + (a.newPayments-int(c.segmentRecords)/2)/int(c.segmentRecords))
	a.playUntil(c.lastSeq() + recentRecords)
	a.awaitPacks(0) // they are archived
	c.backUp()
	return a
}

func (a *aged) pay(kind string, number int) (*edgereelv1.CashResponse, error) {
	return a.operator().Deposit(a.Context(), &edgereelv1.DepositRequest{
		Wallet: a.wallets[number%len(a.wallets)], TransactionId: fmt.Sprint(kind, number), AmountMinor: 10_000_000, Currency: "EUR",
	})
}

// eachWallet runs a task for all wallets at once.
func (a *aged) eachWallet(task func(i int) error) {
	errs := make(chan error)
	for i := range a.wallets {
		go func() { errs <- task(i) }()
	}
	var err error
	for range a.wallets {
		err = errors.Join(err, <-errs)
	}
	a.must(err)
}

func (a *aged) payAll(kind string, count int) {
	a.eachWallet(func(number int) (err error) {
		for ; number < count && err == nil; number += len(a.wallets) {
			_, err = a.pay(kind, number)
		}
		return err
	})
}

func (a *aged) sit(i int) (*client.Session, error) {
	issued, err := a.operator().IssuePlayerToken(a.Context(), &edgereelv1.IssuePlayerTokenRequest{Wallet: a.wallets[i], Player: fmt.Sprint("player-", i), TtlSeconds: 3600})
	if err != nil {
		return nil, err
	}
	return a.client.Player(issued.GetToken(), a.wallets[i]).Sit(a.Context(), game, fmt.Sprint(time.Now().UnixNano()))
}

func (a *aged) step(session *client.Session) (*edgereelv1.PlayResponse, error) {
	bet := client.Bet{Mode: "base", StakeMinor: 100}
	if open := session.OpenRound(); open != nil {
		bet = client.Bet{Action: uint32(bits.TrailingZeros32(open.GetNextActions()))}
	}
	return session.Play(a.Context(), bet)
}

// playSession returns a round of one step from the session.
func (a *aged) playSession(i int) (round string, err error) {
	session, err := a.sit(i)
	for steps := 0; err == nil && (steps < sessionSteps || round == "" || session.OpenRound() != nil); steps++ {
		var res *edgereelv1.PlayResponse
		if res, err = a.step(session); round == "" && res.GetCostMinor() > 0 && !res.GetRoundOpen() {
			round = res.GetRound()
		}
	}
	if err == nil {
		_, err = session.Close(a.Context())
	}
	return round, err
}

// playUntil plays whole sessions for as long as they are likely to fit, and fills the journal up to seq.
func (a *aged) playUntil(seq uint64) {
	a.eachWallet(func(i int) (err error) {
		for err == nil && a.lastSeq()+uint64(len(a.wallets))*sessionSteps < seq {
			_, err = a.playSession(i)
		}
		return err
	})
	a.fillUntil(seq)
}

func (a *aged) fillUntil(seq uint64) {
	for a.lastSeq() < seq {
		patience.NoError(a.T, "an operation", func() error {
			_, err := a.nodes[founders[0]].Group(shard).Submit(a.Context(), consensus.Propose(wallet.ID{}, &wallet.Operator{Operator: "filler"}))
			return err
		})
	}
}

// fillSegment makes the journal end just after a segment, because some costs depend on the
// length of the unsealed one.
func (a *aged) fillSegment() {
	records := uint64(a.segmentRecords)
	a.fillUntil((a.lastSeq()/records+1)*records + 4)
}

// awaitPacks waits until each founder has that many packs on its disk.
func (a *aged) awaitPacks(want int) {
	for _, name := range founders {
		patience.NoError(a.T, "the journal of "+name, func() error {
			packs, err := filepath.Glob(filepath.Join(a.configs[name].Data, "journal", "*", "*.pack"))
			if err == nil && len(packs) != want {
				err = fmt.Errorf("it has %d packs, want %d", len(packs), want)
			}
			return err
		})
	}
}

// awaitKeyFiles waits until only the newest ids are in memory, and all others are indexed.
func (a *aged) awaitKeyFiles(want int) {
	for _, name := range founders {
		for files := 1; files <= want; files++ {
			patience.NoError(a.T, "the key files of "+name, func() (err error) {
				a.nodes[name].Group(shard).View(func(sh *wallet.Shard) {
					if inMemory, _ := sh.CountKeys(); len(sh.KeyFiles()) < files {
						err = fmt.Errorf("it has %d key files, and %d ids in memory", len(sh.KeyFiles()), inMemory)
					}
				})
				return err
			})
		}
		patience.NoError(a.T, "the index of "+name, func() error {
			runs, err := filepath.Glob(filepath.Join(string(keyfiles.DirOf(a.configs[name].Data, shard)), fmt.Sprintf("*-%d-*.index", want)))
			if err == nil && len(runs) == 0 {
				err = errors.New("it lacks the newest key file")
			}
			return err
		})
	}
}
