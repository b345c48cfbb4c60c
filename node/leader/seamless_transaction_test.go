package leader_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/storage/journal"
)

func (p *casinoPlayer) lookUp(t *testing.T, id, cursor, state, meaning string) *edgereelv1.LookUpTransactionResponse {
	t.Helper()
	res, err := serve[*edgereelv1.LookUpTransactionResponse](&p.bench, &edgereelv1.LookUpTransactionRequest{Wallet: p.wallet.String(), TransactionId: id, Cursor: cursor}, "")
	if err != nil || res.GetState().String() != "TRANSACTION_STATE_"+state || !strings.Contains(res.GetMeaning(), meaning) {
		t.Fatalf("%s gives {%v}, %v; want %s and %q", id, res, err, state, meaning)
	}
	return res
}

func TestLookUpTransaction_FindsWhatACasinoWasSent(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p, other := c.player(t, casinoFundsMinor), c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, transactionType string) bool {
			if transactionType == pam.TypeDeposit {
				w.WriteHeader(http.StatusBadGateway)
			}
			return transactionType == pam.TypeDeposit
		})
		played, err := p.play(p.session, 1, "")
		if err != nil {
			t.Fatal(err)
		}
		round := played.GetCasinoRound()
		p.lookUp(t, round+"-win", "", "APPLIED", "has not acknowledged")
		c.intercept.Store(nil)
		<-time.After(time.Minute)
		for id, meaning := range map[string]string{
			round + "-bet": "was played", round + "-win": "has acknowledged", strings.ToUpper(round): "has ended",
			round[:8] + "-" + round[8:12] + "-" + round[12:16] + "-" + round[16:20] + "-" + round[20:] + "-bet": "was played",
		} {
			if line := p.lookUp(t, id, "", "APPLIED", meaning).GetTransaction(); line.GetRound() != played.GetRound() || line.GetCostMinor() != 100 || line.GetPaidMinor() != played.GetWinMinor() {
				t.Errorf("%s has the line {%v}", id, line)
			}
		}
		p.lookUp(t, round+"-cancel", "", "NEVER_SEEN", "Do not refund")
		p.lookUp(t, strings.Repeat("0", 32)+"-bet", "", "NEVER_SEEN", "no round")
		other.lookUp(t, round+"-win", "", "NEVER_SEEN", "no round")
	})
}

func TestLookUpTransaction_FollowsABetThatIsCancelled(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(_ http.ResponseWriter, r *http.Request, _ string) bool { <-r.Context().Done(); return true })
		failed := make(chan struct{})
		go func() { _, _ = p.play(p.session, 1, ""); close(failed) }()
		round := p.outbox(t)[0].GetCasinoRound()
		p.lookUp(t, round+"-bet", "", "PENDING", "being sent")
		<-failed
		synctest.Wait()
		p.lookUp(t, round+"-bet", "", "CANCELLED", "has not acknowledged")
		p.lookUp(t, round+"-cancel", "", "APPLIED", "has not acknowledged")
		c.on(func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			return json.NewEncoder(w).Encode(pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: pam.AlreadyCancelled}}) == nil
		})
		<-time.After(time.Minute)
		if items := p.outbox(t); len(items) > 0 {
			t.Fatalf("the outbox still has %v", items)
		}
		p.lookUp(t, round+"-bet", "", "CANCELLED", "has acknowledged")
		p.lookUp(t, round, "", "CANCELLED", "has acknowledged")
		p.lookUp(t, round+"-cancel", "", "APPLIED", "has acknowledged")
		c.player(t, casinoFundsMinor).lookUp(t, round+"-bet", "", "NEVER_SEEN", "no round")
		p.lookUp(t, strings.Repeat("5f", 16)+"-cancel", "", "NEVER_SEEN", "no round")

		p.restart(func(cfg *leader.Config) { cfg.Journal = unscannable{cfg.Journal} })
		p.lookUp(t, round+"-bet", "", "UNKNOWN", "cancelled bet")
		p.lookUp(t, round+"-win", "", "NEVER_SEEN", "no round")
	})
}

// A bet's id alone leads to its wallet, however many records follow, but only for its own brand.
func TestLookUpTransaction_NeedsNoWallet(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		played, err := p.play(p.session, 1, "")
		if synctest.Wait(); err != nil {
			t.Fatal(err)
		}
		c.on(func(_ http.ResponseWriter, r *http.Request, _ string) bool { <-r.Context().Done(); return true })
		_, _ = p.play(p.session, 2, "")
		synctest.Wait()
		cancelled := p.outbox(t)[0].GetCasinoRound()
		c.intercept.Store(nil)
		<-time.After(time.Hour)
		for step := range uint64(20) {
			if _, err := p.play(p.session, step+2, ""); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		var reads touched
		p.restart(func(cfg *leader.Config) { reads.Journal, cfg.Journal = cfg.Journal, &reads })
		for id, want := range map[string]string{played.GetCasinoRound(): played.GetRound(), cancelled: ""} {
			reads.seqs = nil
			found := served[*edgereelv1.LookUpTransactionResponse](t, &p.bench, &edgereelv1.LookUpTransactionRequest{TransactionId: id + "-bet"})
			isCancelled := found.GetState() == edgereelv1.TransactionState_TRANSACTION_STATE_CANCELLED
			if found.GetWallet() != p.wallet.String() || found.GetBetMinor() != 100 || found.GetTransaction().GetRound() != want || isCancelled != (want == "") || len(reads.seqs) > 3 {
				t.Errorf("%s gives {%v} after %d reads", id, found, len(reads.seqs))
			}
			rival := p.bench
			rival.who = &edgereelv1.Principal{Operator: "acme"}
			foreign := served[*edgereelv1.LookUpTransactionResponse](t, &rival, &edgereelv1.LookUpTransactionRequest{TransactionId: id})
			madeUp := served[*edgereelv1.LookUpTransactionResponse](t, &p.bench, &edgereelv1.LookUpTransactionRequest{TransactionId: id[:24] + "00000000"})
			if !proto.Equal(foreign, madeUp) || madeUp.GetWallet() != "" {
				t.Errorf("another brand gets {%v}, and an id that was not sent {%v}", foreign, madeUp)
			}
		}
	})
}

// unscannable is a journal whose archive is unavailable for a scan.
type unscannable struct{ leader.Journal }

func (unscannable) Scan(_, _ uint64, _ func(journal.Record) error) error { return journal.ErrArchived }

func TestLookUpTransaction_SaysNeverSeenOnlyAfterTheLastRecord(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		var rounds []string
		for step := range uint64(5) {
			played, err := p.play(p.session, step+1, "")
			if synctest.Wait(); err != nil {
				t.Fatal(err)
			}
			rounds = append(rounds, played.GetCasinoRound())
		}
		now := time.Now()
		p.restart(func(cfg *leader.Config) { // each record takes a second, as in a slow archive
			cfg.Now = func() time.Time { now = now.Add(time.Second); return now }
		})
		for id, state := range map[string]string{rounds[0] + "-win": "APPLIED", strings.Repeat("5f", 16) + "-bet": "NEVER_SEEN"} {
			cursor := p.lookUp(t, id, "", "UNKNOWN", "next_cursor").GetNextCursor()
			for {
				res, err := serve[*edgereelv1.LookUpTransactionResponse](&p.bench, &edgereelv1.LookUpTransactionRequest{Wallet: p.wallet.String(), TransactionId: id, Cursor: cursor}, "")
				if err != nil || res.GetNextCursor() == "" {
					break
				}
				cursor = res.GetNextCursor()
			}
			p.lookUp(t, id, cursor, state, "")
		}
	})
}

// prunedUpTo is a journal that has deleted its first records.
type prunedUpTo struct {
	leader.Journal

	seq uint64
}

func (j prunedUpTo) Get(seq uint64) (journal.Record, error) {
	if seq <= j.seq {
		return journal.Record{}, &journal.MissingError{Pruned: true}
	}
	return j.Journal.Get(seq)
}

func TestLookUpTransaction_FindsTheBetOfAnOpenRoundUntilItIsPruned(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		session := served[*edgereelv1.OpenSessionResponse](t, &p.bench, &edgereelv1.OpenSessionRequest{Wallet: p.wallet.String(), Game: "comet-spins", Key: "k", ClientSeed: "luck"}).GetSession().GetSession()
		round := served[*edgereelv1.PlayResponse](t, &p.bench, &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: session, Step: 1, Mode: "buy", StakeMinor: 10}).GetCasinoRound()
		served[*edgereelv1.PlayResponse](t, &p.bench, &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: session, Step: 2, Action: 1})
		p.lookUp(t, round+"-win", "", "PENDING", "still open")
		bet := p.lookUp(t, round+"-bet", "", "APPLIED", "was played").GetTransaction()
		if bet.GetStep() != 1 || bet.GetCostMinor() != 750 {
			t.Errorf("the bet has the line {%v}", bet)
		}
		p.restart(func(cfg *leader.Config) { cfg.Journal = prunedUpTo{cfg.Journal, bet.GetShardSeq()} })
		p.lookUp(t, round, "", "APPLIED", "still open")
		p.lookUp(t, round+"-bet", "", "UNKNOWN", "deleted")
	})
}

func TestLookUpTransaction_SeesTheWinOfARoundThatEndsMeanwhile(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		session := served[*edgereelv1.OpenSessionResponse](t, &p.bench, &edgereelv1.OpenSessionRequest{Wallet: p.wallet.String(), Game: "comet-spins", Key: "k", ClientSeed: "luck"}).GetSession().GetSession()
		played := served[*edgereelv1.PlayResponse](t, &p.bench, &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: session, Step: 1, Mode: "buy", StakeMinor: 10})
		round := played.GetCasinoRound()
		c.on(func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			w.WriteHeader(http.StatusBadGateway)
			return true
		})
		finish := func() error {
			for step := uint64(2); played.GetRoundOpen(); step++ {
				played = served[*edgereelv1.PlayResponse](t, &p.bench, &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: session, Step: step, Action: 1})
			}
			return nil
		}
		support := *p // the round ends between the lookup's reads of the outbox and of the wallet
		support.restart(func(cfg *leader.Config) { cfg.Group = &interrupted{Shard: p.Shard, by: finish} })
		support.lookUp(t, round+"-win", "", "APPLIED", "has not acknowledged")
	})
}
