package e2e

import (
	"context"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/client"
)

// books is the brands' back office: their tokens and their own account of every wallet.
type books struct {
	brands [2]brand
	// signingKeys maps an operator to its ed25519.PrivateKey.
	signingKeys sync.Map
	// accounts lists the players' wallets first. Only accounts[:opened] exist so far.
	accounts []*account
	opened   int

	office       *client.Client
	recorder     *load.Recorder
	steps        atomic.Int64
	closeHistory func()
}

// brand is an operator-only token, as "cluster token --json" prints it.
type brand struct {
	Token  string
	Number uint64
	// clerk and approver are the personal tokens of its staff.
	clerk, approver string
}

// account is what a brand believes about one wallet.
type account struct {
	number, brand            int
	player, currency, region string
	wallet                   string
	shard                    uint32
	firstDepositID           string
	// netMinor is the balance, or the debt if it is negative. It is the sum of the amounts
	// sent and the wins shown, and is never copied from a balance that the cluster reports.
	netMinor atomic.Int64
	// carry is the fraction of a minor unit beyond netMinor, or nil.
	carry *big.Rat
}

// Amounts differ between wallets, so a payment applied to the wrong wallet is detected.
func (a *account) firstDepositMinor() int64 { return 10_000_000 + int64(a.number) }
func (a *account) bonusMinor() int64        { return 500 + int64(a.number) }

// openBooks plans the wallets. Both brands use the same player names, and each player
// has a wallet in every currency.
func (d *day) openBooks(wallets int) {
	d.t.Helper()
	d.books = &books{}
	for i, name := range []string{"acme", "rival"} {
		d.ask(&d.brands[i], "cluster", "token", name, "--role", "operator")
	}
	currencies := []string{"EUR", "USD", "JPY", "KWD"}
	for i := range wallets {
		d.accounts = append(d.accounts, &account{
			number: i, brand: i % 2, currency: currencies[i/2%4], player: fmt.Sprint("player-", i/8), region: regionOf(founders[i%3]),
		})
	}
	file, err := os.Create(filepath.Join(d.home, "history.jsonl"))
	d.must(err)
	writer := history.NewWriter(file)
	d.recorder = load.NewRecorder(func(r history.Record) {
		if r.Effect == history.Applied && r.Kind == history.KindPlay {
			d.steps.Add(1)
		}
		writer.Write(r)
	})
	d.closeHistory = sync.OnceFunc(func() {
		d.recorder.Flush()
		d.must(writer.Close())
		d.must(file.Close())
	})
	d.t.Cleanup(d.closeHistory)
	d.office = d.recordedClient(d.voters...)
}

// recordedClient returns a client of the given nodes whose calls go into the history.
func (d *day) recordedClient(nodes ...string) *client.Client {
	d.t.Helper()
	return d.signingClient(d.recorder.Observe, nodes...)
}

// signingClient returns a client of the given nodes that signs with the brands' keys.
func (d *day) signingClient(observe func(client.Call), nodes ...string) *client.Client {
	d.t.Helper()
	roots, err := d.file.Roots()
	d.must(err)
	cfg := client.Config{CA: roots, Budget: dayTimeout, Observe: observe, SigningKey: d.signingKey}
	for _, node := range nodes {
		cfg.Nodes = append(cfg.Nodes, client.Node{Name: node, Region: regionOf(node), Address: d.address(node)})
	}
	c, err := client.New(d.ctx, cfg)
	d.must(err)
	d.t.Cleanup(func() { c.Close() })
	return c
}

// forEach runs a back-office job concurrently over accounts, each with its brand's token.
func (d *day) forEach(accounts []*account, job func(*client.Operator, *account) error) {
	d.t.Helper()
	if len(accounts) == 0 {
		d.t.Fatalf("%s: the job has no accounts", d.act)
	}
	var next atomic.Int64
	var workers sync.WaitGroup
	for range 64 {
		workers.Go(func() {
			operators := []*client.Operator{d.office.Operator(d.brands[0].Token), d.office.Operator(d.brands[1].Token)}
			for i := next.Add(1); i <= int64(len(accounts)) && d.ctx.Err() == nil; i = next.Add(1) {
				a := accounts[i-1]
				if err := job(operators[a.brand], a); err != nil {
					d.abort(fmt.Errorf("account %d, wallet %s: %w", a.number, a.wallet, err))
				}
			}
		})
	}
	workers.Wait()
	if err := context.Cause(d.ctx); err != nil {
		d.t.Fatalf("%s: %v", d.act, err)
	}
}

// sample returns every nth open account. A prime n above 3 covers all brands, currencies
// and regions.
func (d *day) sample(n int) (accounts []*account) {
	for i := 0; i < d.opened; i += n {
		accounts = append(accounts, d.accounts[i])
	}
	return accounts
}

// openWallets opens and funds wallets until there are total of them.
func (d *day) openWallets(total int, depositID func(*account) string) {
	d.t.Helper()
	d.forEach(d.accounts[d.opened:total], func(op *client.Operator, a *account) error {
		res, err := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		if err != nil {
			return err
		}
		a.wallet, a.shard, a.firstDepositID = res.GetWallet().GetWallet(), res.GetPosition().GetShard(), depositID(a)
		return d.credit(op, a, a.firstDepositID, a.firstDepositMinor())
	})
	d.opened = total
}

func (d *day) credit(op *client.Operator, a *account, id string, amountMinor int64) error {
	a.netMinor.Add(amountMinor)
	_, err := op.Deposit(d.ctx, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: id, AmountMinor: amountMinor, Currency: a.currency})
	return err
}
