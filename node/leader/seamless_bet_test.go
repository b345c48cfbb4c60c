package leader_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/seamless"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

const (
	casinoFundsMinor = 100_000
	casinoMaxPending = 6
	notApplied       = edgereelv1.Effect_EFFECT_NOT_APPLIED
)

// casinoBench is a leader whose operator "nova" is seamless.
type casinoBench struct {
	*bench
	books *sandbox.Wallet
	// intercept, if set, gets each transaction first, and reports whether it has responded.
	intercept atomic.Pointer[interceptor]
	players   byte
	walletLog bytes.Buffer
	group     faultyGroup
	link      *seamless.Link
	spans     tracetest.SpanRecorder
	// setPromoTypes reloads the wallet's settings.
	setPromoTypes func(bool)
}

// faultyGroup is a shard whose replica can lag, and whose proposer can stall.
type faultyGroup struct {
	*oneshard.Shard
	// behind, if set, is the state that View reads until the next task is submitted.
	behind atomic.Pointer[wallet.Shard]
	// stalled, if not nil, receives the urgent tasks, which then time out.
	stalled chan consensus.Task
}

func (g *faultyGroup) View(fn func(*wallet.Shard)) {
	if behind := g.behind.Load(); behind != nil {
		fn(behind)
		return
	}
	g.Shard.View(fn)
}

func (g *faultyGroup) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	if g.behind.Store(nil); g.stalled != nil && task.Priority == consensus.PriorityHigh {
		g.stalled <- task
		return consensus.Answer{}, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeDeadline, Err: context.DeadlineExceeded}
	}
	return g.Shard.Submit(ctx, task)
}

type interceptor func(w http.ResponseWriter, r *http.Request, transactionType string) bool

func (c *casinoBench) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	var req pam.Request
	if f := c.intercept.Load(); f == nil || json.Unmarshal(body, &req) != nil || !(*f)(w, r, req.Type) {
		c.books.ServeHTTP(w, r)
	}
}

func (c *casinoBench) on(f interceptor) { c.intercept.Store(&f) }

type noCasinoMetrics struct{}

func (noCasinoMetrics) WalletCalled(_, _, _ string, _ time.Duration)        {}
func (noCasinoMetrics) SeamlessWallet(string, bool, bool)                   {}
func (noCasinoMetrics) Outbox(uint32, []*edgereelv1.OutboxTotal, time.Time) {}

func withCasino(t *testing.T, test func(*testing.T, *casinoBench)) {
	c := &casinoBench{bench: newBench(t, oneshard.Operator, nil), books: sandbox.New("key"), players: 10}
	keyFile := filepath.Join(t.TempDir(), "key")
	_, err := c.Apply(&wallet.Operator{Operator: "nova", Settings: &wallet.OperatorSettings{Revision: 1, SeamlessCluster: "test"}})
	if err != nil || os.WriteFile(keyFile, []byte("key\r\n"), 0o600) != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		set := &seamless.Set{Transport: sandbox.InProcess{Handler: c}, Metrics: noCasinoMetrics{}, Now: time.Now, Log: slog.New(slog.NewTextHandler(&c.walletLog, nil))}
		set.Tracer = sdktrace.NewTracerProvider(sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.NeverSample())), sdktrace.WithSpanProcessor(&c.spans)).Tracer("test")
		c.setPromoTypes = func(on bool) {
			set.Configure([]config.SeamlessWallet{{Operator: "nova", URL: "https://casino.invalid", KeyFile: keyFile, MaxPending: casinoMaxPending, PromoTypes: on}})
		}
		c.setPromoTypes(false)
		c.group.Shard, c.link = c.Shard, set.Get("nova")
		c.restart(func(cfg *leader.Config) {
			cfg.Group, cfg.Now, cfg.OpenIdentity = &c.group, time.Now, c.Directory.OpenIdentity
			cfg.CasinoWallet = func(operator string) leader.CasinoWallet {
				if link := set.Get(operator); link != nil {
					return link
				}
				return nil
			}
		})
		ctx, stop := context.WithCancel(t.Context())
		var delivering sync.WaitGroup
		delivering.Go(func() { c.service.Deliver(ctx, func() bool { return true }, noCasinoMetrics{}) })
		defer delivering.Wait()
		defer stop()
		synctest.Wait()
		test(t, c)
	})
}

// casinoPlayer is a player of "nova" with an open session.
type casinoPlayer struct {
	bench
	token, session string
}

func (c *casinoBench) player(t *testing.T, fundsMinor int64) *casinoPlayer {
	t.Helper()
	c.players++
	p := &casinoPlayer{bench: *c.bench}
	p.wallet = wallet.ID{c.players}
	p.token = c.books.Deposit(p.wallet.String(), wallet.Currency{Code: "EUR", Exponent: 2}, fundsMinor)
	p.who = &edgereelv1.Principal{Operator: "nova", Wallet: p.wallet.String(), Roles: []string{"player"}}
	if _, err := c.Apply(&wallet.OpenWallet{Operator: "nova", Currency: "EUR", Wallet: p.wallet}); err != nil {
		t.Fatal(err)
	}
	login := &edgereelv1.SetCasinoTokenRequest{Wallet: p.wallet.String(), Player: p.wallet.String(), CasinoToken: p.token}
	if _, err := serve[*edgereelv1.SetCasinoTokenResponse](&p.bench, login, ""); err != nil {
		t.Fatal(err)
	}
	p.session = p.open(t)
	return p
}

func (p *casinoPlayer) outbox(t *testing.T) []*edgereelv1.OutboxItem {
	t.Helper()
	synctest.Wait()
	res, err := serve[*edgereelv1.ListOutboxResponse](&p.bench, &edgereelv1.ListOutboxRequest{}, "")
	if err != nil {
		t.Fatal(err)
	}
	return res.GetItems()
}

func TestBet_RetryJoinsTheBet(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(http.ResponseWriter, *http.Request, string) bool { <-time.After(time.Second); return false })
		var first *edgereelv1.PlayResponse
		var playing sync.WaitGroup
		playing.Go(func() { first, _ = p.play(p.session, 1, "") })
		synctest.Wait()
		if c.metrics.evaluated.Load() != 0 {
			t.Error("the step was evaluated before its debit")
		}
		retry, err := p.play(p.session, 1, "")
		playing.Wait()
		read, readErr := serve[*edgereelv1.GetWalletResponse](&p.bench, &edgereelv1.GetWalletRequest{Wallet: p.wallet.String()}, "")
		want := casinoFundsMinor - 100 + retry.GetWinMinor()
		if err != nil || readErr != nil || !proto.Equal(first, retry) || retry.GetBalanceMinor() != want || read.GetWallet().GetBalanceMinor() != want {
			t.Errorf("got %v, then %v (%v), then %v (%v)", first, retry, err, read, readErr)
		}
		<-time.After(2 * time.Second)
		rounds := map[string]sandbox.Round{retry.GetCasinoRound(): {CostMinor: 100, PaidMinor: retry.GetWinMinor()}}
		if found := sandbox.Differences(c.books.Entries(), rounds); len(found) != 0 || len(c.books.Entries()) != 2 || len(p.outbox(t)) != 0 {
			t.Errorf("the casino has %v: %q", c.books.Entries(), found)
		}
	})
}

func TestBet_Refusals(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		poor, expired, allIn := c.player(t, 99), c.player(t, casinoFundsMinor), c.player(t, 100)
		_, err := poor.play(poor.session, 1, "")
		refused(t, err, notApplied, "insufficient_funds")
		c.books.SetExpired(expired.token, true)
		_, err = expired.play(expired.session, 1, "")
		refused(t, err, notApplied, "casino_session_expired")

		// A proxy repeats a bet of the whole balance, and passes on the second response.
		c.on(func(_ http.ResponseWriter, r *http.Request, _ string) bool {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			c.books.ServeHTTP(httptest.NewRecorder(), r)
			r.Body = io.NopCloser(bytes.NewReader(body))
			return false
		})
		_, err = allIn.play(allIn.session, 1, "")
		refused(t, err, notApplied, "insufficient_funds")
		if left := allIn.outbox(t); len(left) != 0 || c.books.BalanceMinor(allIn.token) != 100 || c.metrics.evaluated.Load() != 0 {
			t.Errorf("the outbox has %v, the casino %v", left, c.books.Entries())
		}
	})
}

// A new leader may not yet have applied the step that a player retries.
func TestBet_KeyIsLookedUpBeforeARefusal(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		var snapshot []byte
		c.View(func(sh *wallet.Shard) { snapshot = sh.Snapshot() })
		behind, restoreErr := wallet.Restore(snapshot)
		first, err := p.play(p.session, 1, "")
		if err != nil || restoreErr != nil {
			t.Fatal(err, restoreErr)
		}
		synctest.Wait()
		for range casinoMaxPending {
			if _, err := c.link.Admit(false); err != nil {
				t.Fatal(err)
			}
		}
		c.group.behind.Store(behind)
		if retry, err := p.play(p.session, 1, ""); err != nil || !proto.Equal(first, retry) {
			t.Errorf("the retry gives %v, %v", retry, err)
		}
		_, err = p.play(p.session, 2, "")
		refused(t, err, notApplied, "casino_unavailable")
	})
}

// The proposer may still be reading a task after Submit has timed out.
func TestBet_TimeoutLeavesTheTaskUnchanged(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.group.stalled = make(chan consensus.Task, 2) // the step and its cancellation
		_, err := p.play(p.session, 1, "")
		refused(t, err, unknown, "deadline")
		if res, err := c.Submit(t.Context(), <-c.group.stalled); err != nil || res.Kind != wallet.KindPlay {
			t.Errorf("the stalled step gives %s, %v", res.Kind, err)
		}
	})
}

func TestBet_ReceiptWithoutABalance(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, r *http.Request, _ string) bool {
			c.books.ServeHTTP(httptest.NewRecorder(), r)
			return json.NewEncoder(w).Encode(pam.Response{Status: pam.StatusOK}) == nil
		})
		res, err := p.play(p.session, 1, "")
		if want := casinoFundsMinor - 100 + res.GetWinMinor(); err != nil || res.GetBalanceMinor() != want {
			t.Errorf("the player sees the balance %d (%v), want %d", res.GetBalanceMinor(), err, want)
		}
	})
}

func TestBet_HungWalletIsBounded(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		var bets atomic.Int32
		c.on(func(_ http.ResponseWriter, r *http.Request, transactionType string) bool {
			if transactionType == pam.TypeWithdraw {
				bets.Add(1)
			}
			<-r.Context().Done()
			return true
		})
		var playing sync.WaitGroup
		for range 3 * casinoMaxPending {
			p := c.player(t, casinoFundsMinor)
			playing.Go(func() {
				if _, err := p.play(p.session, 1, ""); api.DetailOf(err).GetCode() != "casino_unavailable" {
					t.Errorf("a bet gives %v", err)
				}
			})
		}
		synctest.Wait()
		if _, err := c.play(c.open(t), 1, ""); err != nil || bets.Load() != casinoMaxPending {
			t.Errorf("%d bets are waiting, and another operator's player gets %v", bets.Load(), err)
		}
		playing.Wait()

		// The wallet has failed too often, so only one bet a second tries it.
		for range 3 {
			p := c.player(t, casinoFundsMinor)
			playing.Go(func() { _, _ = p.play(p.session, 1, "") })
		}
		if playing.Wait(); bets.Load() != casinoMaxPending+1 {
			t.Errorf("%d bets were sent", bets.Load())
		}
		c.intercept.Store(nil)
		p := c.player(t, casinoFundsMinor)
		if _, err := p.play(p.session, 1, ""); err != nil {
			t.Errorf("after the outage, a bet gives %v", err)
		}
	})
}

func TestSender_RefundsALateBet(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		late, lost := c.player(t, casinoFundsMinor), c.player(t, casinoFundsMinor)
		c.on(func(_ http.ResponseWriter, r *http.Request, transactionType string) bool {
			if transactionType != pam.TypeWithdraw {
				return false
			}
			<-time.After(time.Minute)
			return r.Header.Get(pam.TokenHeader) == lost.token
		})
		for _, p := range []*casinoPlayer{late, lost} {
			_, err := p.play(p.session, 1, "")
			refused(t, err, notApplied, "casino_unavailable")
		}
		<-time.After(2 * time.Minute)
		left := lost.outbox(t)
		if len(c.books.Entries()) != 2 || c.books.BalanceMinor(late.token) != casinoFundsMinor || len(left) != 1 || left[0].GetStatus() != "unmatched" {
			t.Fatalf("the outbox has %v, the casino %v", left, c.books.Entries())
		}
		for range 25 {
			c.Advance(t, time.Hour)
		}
		if <-time.After(time.Hour + 2*time.Second); len(lost.outbox(t)) != 0 { // so old an item is sent hourly
			t.Error("the cancellation is still repeated after a day")
		}
	})
}

func TestSender_RefusedWinStopsBetsUntilItIsSettled(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		step, err := uint64(0), error(nil)
		c.failWins(pam.AlreadySettled)
		for err == nil && step < 500 {
			step++
			_, err = p.play(p.session, step, "")
		}
		refused(t, err, notApplied, "casino_unavailable")
		<-time.After(2 * time.Second)
		left := p.outbox(t)
		if len(left) != 1 || left[0].GetStatus() != "refused" || left[0].GetRefusal() != string(pam.AlreadySettled) {
			t.Fatalf("the outbox has %v", left)
		}
		expectDelivery := func(status, meaning string) {
			t.Helper()
			found := p.lookUp(t, left[0].GetTransactionId(), "", "APPLIED", meaning)
			newest := served[*edgereelv1.GetStatementResponse](t, &p.bench, &edgereelv1.GetStatementRequest{Wallet: p.wallet.String(), Limit: 1, NewestFirst: true})
			if found.GetDelivery() != status || newest.GetLines()[0].GetDelivery() != status {
				t.Errorf("want %s, but the win is {%v} and the statement {%v}", status, found, newest)
			}
		}
		expectDelivery("refused", string(pam.AlreadySettled))
		settle := func(approver string) (*edgereelv1.SettleOutboxItemResponse, error) {
			return serve[*edgereelv1.SettleOutboxItemResponse](&p.bench, &edgereelv1.SettleOutboxItemRequest{
				Wallet: p.wallet.String(), TransactionId: left[0].GetTransactionId(), Settlement: "remove", Approver: approver, Reason: "paid by hand",
			}, "")
		}
		if res, err := settle("Ann"); err != nil || res.GetSettled() {
			t.Fatalf("the first approval gives %v, %v", res, err)
		}
		requests := c.books.Requests()
		c.intercept.Store(nil)
		if <-time.After(time.Minute); c.books.Requests() != requests {
			t.Error("the win was sent after the first approval")
		}
		_, err = settle("ann")
		refused(t, err, notApplied, "second_approver_required")
		if res, err := settle("Bob"); err != nil || !res.GetSettled() {
			t.Fatalf("the second approval gives %v, %v", res, err)
		}
		expectDelivery("settled", `"paid by hand". Bob approved that`)
		if _, err := p.play(p.session, step, ""); err != nil {
			t.Errorf("the next bet gives %v", err)
		}
	})
}

// After the first approval, the casino may have paid the win by hand.
func TestSender_VoidApprovalStillStopsAnItem(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		p := c.player(t, casinoFundsMinor)
		c.on(func(w http.ResponseWriter, _ *http.Request, transactionType string) bool {
			refusal := pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: pam.AccountNotFound}}
			return transactionType == pam.TypeDeposit && json.NewEncoder(w).Encode(refusal) == nil
		})
		if _, err := p.play(p.session, 1, ""); err != nil {
			t.Fatal(err)
		}
		settle := &edgereelv1.SettleOutboxItemRequest{
			Wallet: p.wallet.String(), TransactionId: p.outbox(t)[0].GetTransactionId(), Settlement: "remove", Approver: "Ann", Reason: "paid by hand",
		}
		if _, err := serve[proto.Message](&p.bench, settle, ""); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Apply(&wallet.RequireTokens{Meta: wallet.Meta{Actor: wallet.TokenActor("", "root"), Reason: "audit"}}); err != nil {
			t.Fatal(err)
		}
		c.intercept.Store(nil)
		if <-time.After(time.Minute); len(c.books.Entries()) != 1 {
			t.Fatalf("the win was sent after the first approval: the casino has %v", c.books.Entries())
		}
		for i, subject := range []string{"ann", "bob"} {
			p.who, settle.Approver = &edgereelv1.Principal{Operator: "nova", Subject: subject}, subject
			if res, err := serve[*edgereelv1.SettleOutboxItemResponse](&p.bench, settle, ""); err != nil || res.GetSettled() != (i == 1) {
				t.Errorf("the approval of %s gives %v, %v", subject, res, err)
			}
		}
	})
}
