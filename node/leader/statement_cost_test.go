package leader_test

import (
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// A player who spins every 4 seconds on a shard with 88 operations a second has every 352nd record.
// The journal of these tests has only the player's, so their positions are scaled.
const busyShard, quietShard, blockRecords = 352, 20, 256

// touched notes which records a call reads.
type touched struct {
	leader.Journal
	seqs []uint64
}

func (j *touched) Get(seq uint64) (journal.Record, error) {
	j.seqs = append(j.seqs, seq)
	return j.Journal.Get(seq)
}

// blocks counts the blocks that were read, if the wallet has one of every so many records.
func (j *touched) blocks(every uint64) int {
	seen := map[uint64]bool{}
	for _, seq := range j.seqs {
		seen[seq*every/blockRecords] = true
	}
	return len(seen)
}

// aged is a wallet with a year of deposits.
type aged struct {
	*bench
	journal touched
	// dayMS has the time of each day's deposits.
	dayMS []int64
}

func newAged(t *testing.T, perDay int) *aged {
	t.Helper()
	a := &aged{bench: newBench(t, oneshard.Operator, nil)}
	a.backOffice()
	for day := range 365 {
		a.Advance(t, 24*time.Hour)
		a.View(func(sh *wallet.Shard) { a.dayMS = append(a.dayMS, sh.Head().TimeMS) })
		for i := range perDay {
			a.deposit(t, fmt.Sprint(day, "-", i), 1)
		}
	}
	return a
}

// forget starts a leader that has read nothing.
func (a *aged) forget() {
	a.restart(func(cfg *leader.Config) { a.journal, cfg.Journal = touched{Journal: cfg.Journal}, &a.journal })
}

func (a *aged) page(t *testing.T, req *edgereelv1.GetStatementRequest) {
	t.Helper()
	req.Wallet, req.Limit = a.wallet.String(), 100
	if page, err := serve[*edgereelv1.GetStatementResponse](a.bench, req, ""); err != nil || len(page.GetLines()) != 100 {
		t.Fatalf("%v has %d lines: %v", req, len(page.GetLines()), err)
	}
}

// costs returns the reads, and the blocks on a busy and on a quiet shard, of each kind of call. They
// are means over days throughout the year.
func (a *aged) costs(t *testing.T) map[string][3]float64 {
	t.Helper()
	lookUp := func(day int) {
		res, err := serve[*edgereelv1.LookUpTransactionResponse](a.bench, &edgereelv1.LookUpTransactionRequest{Wallet: a.wallet.String(), TransactionId: fmt.Sprint(day, "-0")}, "")
		if err != nil || res.GetState() == edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN {
			t.Fatal(res, err)
		}
	}
	const samples = 20
	means := map[string][3]float64{}
	for name, call := range map[string]func(sample int){
		"page from a day":  func(i int) { a.page(t, &edgereelv1.GetStatementRequest{FromMs: a.dayMS[10+17*i]}) },
		"page up to a day": func(i int) { a.page(t, &edgereelv1.GetStatementRequest{ToMs: a.dayMS[10+17*i], NewestFirst: true}) },
		"newest page":      func(int) { a.page(t, &edgereelv1.GetStatementRequest{NewestFirst: true}) },
		"transaction":      func(i int) { lookUp(250 + 5*i) },
		"expired id":       func(i int) { lookUp(3 * i) },
	} {
		var mean [3]float64
		for i := range samples {
			a.forget()
			call(i)
			reads := len(a.journal.seqs)
			if distinct := a.journal.blocks(blockRecords); distinct != reads {
				t.Fatalf("%s: %d reads of %d records", name, reads, distinct)
			}
			for k, n := range []int{reads, a.journal.blocks(busyShard), a.journal.blocks(quietShard)} {
				mean[k] += float64(n) / samples
			}
		}
		means[name] = mean
	}
	return means
}

func TestStatement_CostOfTenTimesTheHistory(t *testing.T) {
	tier.CI(t)
	young, old := newAged(t, 14), newAged(t, 140)
	before, after := young.costs(t), old.costs(t)
	for name := range before {
		t.Logf("%s: reads and blocks %.0f, and with ten times the history %.0f", name, before[name], after[name])
		for i := range before[name] {
			if after[name][i] > 1.5*before[name][i] {
				t.Errorf("%s costs more than 1.5 times as much", name)
			}
		}
	}
	if reads := after["transaction"][0]; reads > 1.01 {
		t.Errorf("a transaction takes %.1f reads", reads)
	}
	for _, newestFirst := range []bool{false, true} {
		old.forget()
		lines, _ := old.statement(t, &edgereelv1.GetStatementRequest{FromMs: old.dayMS[20], ToMs: old.dayMS[60], Limit: 100, NewestFirst: newestFirst})
		t.Logf("%d lines on consecutive pages take %d reads", len(lines), len(old.journal.seqs))
		if len(lines) != 40*140 || len(old.journal.seqs) > len(lines)*3/2 {
			t.Error("that is more than 1.5 reads for a line, or lines are missing")
		}
	}
}

func TestStatement_SkipsTheRoundsOfOtherGames(t *testing.T) {
	a := &aged{bench: newBench(t, oneshard.Operator, nil)}
	b := a.bench
	comet := served[*edgereelv1.OpenSessionResponse](t, b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "comet-spins", Key: "c", ClientSeed: "luck"})
	wanted := served[*edgereelv1.PlayResponse](t, b, &edgereelv1.PlayRequest{Wallet: b.wallet.String(), Session: comet.GetSession().GetSession(), Step: 1, Mode: "base", StakeMinor: 10})
	session, player := b.open(t), b.who
	for step := range uint64(3000) {
		if step%1000 == 0 {
			b.backOffice()
			b.deposit(t, fmt.Sprint("top-up-", step), 100_000)
			b.who = player
		}
		if _, err := b.play(session, step+1, ""); err != nil {
			t.Fatal(err)
		}
	}
	for game, want := range map[string]string{"comet-spins": wanted.GetRound(), "never-played": ""} {
		a.forget()
		page := served[*edgereelv1.GetStatementResponse](t, b, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 10, NewestFirst: true, SkipToGame: game})
		if page.GetLines()[0].GetRound() != want || page.GetNextCursor() != "" || len(a.journal.seqs) > 500 {
			t.Errorf("%s has the page {%v} after %d reads", game, page, len(a.journal.seqs))
		}
	}
}
