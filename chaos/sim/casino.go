package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
)

const (
	seamlessOperator = "nova"
	casinoKey        = "simulated"
	// casinoFaultShare is the share of the requests to the casino that meet a fault.
	casinoFaultShare = 0.12
	// repeatCancel is long enough for any delayed bet to arrive.
	repeatCancel = 2 * sandbox.MaxDelay
	// drainLimit is the time in which the outboxes must empty once the casino is healthy.
	drainLimit = 2 * time.Minute
	// stepLimit is how long a kill waits for its step.
	stepLimit = 30 * time.Second
)

// CasinoSteps is the number of moments in the exchange with a casino at which a [Kill] can
// strike: before and after the casino books a bet, a win or a cancellation. Fault.KeepUnsynced
// selects one.
const CasinoSteps = 6

// casino is the wallet server of the seamless operator, behind an unreliable network.
type casino struct {
	books    *sandbox.Wallet
	network  *sandbox.Unreliable
	settings []config.SeamlessWallet
	trap     atomic.Pointer[stepTrap]
}

// stepTrap reports the next request of one type, which then gets no response.
type stepTrap struct {
	transactionType string
	booked          bool
	sprung          chan struct{}
}

func newCasino(cfg *ClusterConfig) (*casino, error) {
	k := &casino{books: sandbox.New(casinoKey)}
	k.network = sandbox.NewUnreliable(k, cfg.Seed)
	keyFile := filepath.Join(cfg.Dir, "casino.key")
	k.settings = []config.SeamlessWallet{{
		Operator: seamlessOperator, URL: "https://casino.invalid", KeyFile: keyFile, RepeatCancelSeconds: int64(repeatCancel / time.Second),
	}}
	return k, os.WriteFile(keyFile, []byte(casinoKey), 0o600)
}

func (k *casino) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	var req pam.Request
	trap := k.trap.Load()
	if trap == nil || json.Unmarshal(body, &req) != nil || req.Type != trap.transactionType || !k.trap.CompareAndSwap(trap, nil) {
		k.books.ServeHTTP(out, r)
		return
	}
	if trap.booked {
		k.books.ServeHTTP(httptest.NewRecorder(), r)
	}
	close(trap.sprung)
	wait.For(r.Context(), config.DefaultWalletTimeout)
}

// whileAlive cuts a node off from the casino when it dies.
type whileAlive struct {
	next http.RoundTripper
	dead <-chan struct{}
}

func (t whileAlive) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-t.dead:
		return nil, net.ErrClosed
	default:
		return t.next.RoundTrip(r)
	}
}

// awaitStep waits until a node is at one of the CasinoSteps, and reports whether that happened.
func (k *casino) awaitStep(ctx context.Context, step int64) bool {
	trap := &stepTrap{[]string{pam.TypeWithdraw, pam.TypeDeposit, pam.TypeCancel}[step/2], step%2 == 1, make(chan struct{})}
	k.trap.Store(trap)
	defer k.trap.Store(nil)
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	select {
	case <-trap.sprung:
		return true
	case <-ctx.Done():
		return false
	}
}

// openSeats creates the seamless operator, funds its players at the casino, and makes the
// casino's network unreliable.
func (k *casino) openSeats(ctx context.Context, c *Cluster, reach *client.Client, count int, homes []string) (seats []load.Seat, err error) {
	create := &edgereelv1.SetBrandRequest{Operator: seamlessOperator, Create: true, Seamless: true, Area: c.lastArea(), Jurisdiction: new("test")}
	for began := time.Now(); ; wait.For(ctx, time.Second) { // the registry may not have a leader yet
		if _, err = reach.Operator(c.operatorToken).SetBrand(ctx, create); err == nil || time.Since(began) > c.limit() {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("create the seamless operator: %w", err)
	}
	operator, err := c.operator(reach, seamlessOperator)
	if err != nil {
		return nil, err
	}
	euro, _ := wallet.LookUpCurrency(currency)
	for i := range count {
		player := fmt.Sprintf("seamless-%d", i+1)
		opened, err := operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: currency, HomeRegion: homes[i%len(homes)]})
		if err != nil {
			return nil, err
		}
		issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{
			Player: player, Wallet: opened.GetWallet().GetWallet(), TtlSeconds: int64((24 * time.Hour).Seconds()),
			CasinoToken: k.books.Deposit(player, euro, fundsMinor),
		})
		if err != nil {
			return nil, err
		}
		seats = append(seats, load.Seat{Player: player, Wallet: opened.GetWallet().GetWallet(), Token: issued.GetToken()})
	}
	k.network.SetShare(casinoFaultShare)
	return seats, nil
}

// drainOutboxes heals the casino's network, and waits until no replica has an item left.
func (r *Result) drainOutboxes(ctx context.Context, c *Cluster, reach *client.Client) {
	c.casino.network.SetShare(0)
	wait.For(ctx, sandbox.MaxDelay) // for the requests that are on their way
	if len(r.losses) > 0 {
		issuer, err := c.made.Tokens()
		if err = errors.Join(err, undone.SettleBets(ctx, reach, issuer, seamlessOperator, c.casino.books.Entries())); err != nil {
			r.violation("%v", err)
		}
	}
	var left []wallet.Outbox
	for began := time.Now(); time.Since(began) < drainLimit; wait.For(ctx, time.Second) {
		left = nil
		for _, m := range c.members {
			for shard := range c.shards() {
				if m.Node != nil && m.Node.Group(shard) != nil && len(left) == 0 {
					m.Node.Group(shard).View(func(sh *wallet.Shard) { left, _ = sh.Outboxes(wallet.ID{}, 1) })
				}
			}
		}
		if len(left) == 0 {
			return
		}
	}
	item := &left[0].Items[0]
	r.violation("casino round %s: its %s is still %s in the outbox of wallet %s", item.Bet, item.Kind, left[0].Status(item), left[0].Wallet)
}

// compareCasino compares the casino's own books with the journals.
func (r *Result) compareCasino(ctx context.Context, c *Cluster, people *workload, nodes []verify.Node, records []history.Record) {
	ledger, err := testcasino.ReadLedger(ctx, nodes)
	if err != nil {
		r.violation("the seamless rounds cannot be read: %v", err)
		return
	}
	shards := undone.Shards(records)
	for _, seat := range people.seamless {
		shards[seat.Player] = shards[seat.Wallet]
	}
	books := ledger.Compare(undone.SetAside(r.losses, ledger, c.casino.books.Entries(), shards))
	if r.CasinoRounds, r.CasinoRefunds = books.Rounds, books.Refunds; r.CasinoRounds == 0 {
		r.violation("no seamless round was played")
	}
	r.Violations = append(r.Violations, books.Differences...)
}
