package e2e

import (
	"context"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
)

// books is the brands' back office: their tokens and their own account of every wallet.
type books struct {
	// brands has dayBrands, followed by the seamless brand, whose accounts are in dayCasino, and the added one.
	brands [4]brand
	// signingKeys maps an operator to its ed25519.PrivateKey.
	signingKeys sync.Map
	accounts    []*account
	// promoted, carrying and exploiters are reserved for the acts "promotion", "odd-stakes" and "overpay".
	promoted, carrying, exploiters []*account

	office          *client.Client
	recorder        *load.Recorder
	steps, deposits operationCounter
	closeHistory    func()
}

// operationCounter counts operations by their idempotency keys, so that the response to a
// retry is not taken for another operation.
type operationCounter struct {
	keys              sync.Map
	distinct, retries atomic.Int64
}

func (c *operationCounter) add(wallet, key string) {
	if _, retry := c.keys.LoadOrStore([2]string{wallet, key}, nil); retry {
		c.retries.Add(1)
	} else {
		c.distinct.Add(1)
	}
}

// brand is an operator-only token, as "cluster issue-token --json" prints it.
type brand struct {
	Token  string
	Number uint64
	// clerk, approver and agent are the personal tokens of its staff.
	clerk, approver, agent string
}

// account is what a brand believes about one wallet.
type account struct {
	number, brand            int
	player, currency, region string
	wallet                   string
	shard                    uint32
	firstDepositID           string
	// casinoToken is set if the casino keeps the balance.
	casinoToken string
	// playing is set if a dayPlayer uses the wallet.
	playing, gotBonus bool
	// limited is set if limitLate has stopped the player, so that no other act can play.
	limited bool
	// netMinor is the balance, or the debt if it is negative. It is the sum of the amounts
	// sent and the wins shown, and is never copied from a balance that the cluster reports.
	netMinor atomic.Int64
	// carry is the fraction of a minor unit beyond netMinor, or nil.
	carry *big.Rat
	// lastPayments is the outside account since the mistake that precedes the disaster.
	lastPayments []dayPayment
}

// Amounts differ between wallets, so a payment applied to the wrong wallet is detected.
func (a *account) firstDepositMinor() int64 { return 10_000_000 + int64(a.number) }
func (a *account) bonusMinor() int64        { return 500 + int64(a.number) }

// dayBrands are the operators that have the ledger keep their balances.
var dayBrands = []string{"acme", "rival"}

func (d *day) issueBrandTokens() {
	for i, operator := range dayBrands {
		d.ask(&d.brands[i], "cluster", d.issueToken(), operator, "--role", "operator")
	}
	if d.done.has("area-brands") {
		d.issueAddedBrandToken()
	}
}

// openBooks starts the history, and opens the first players' wallets.
func (d *day) openBooks() {
	d.t.Helper()
	d.books = &books{}
	d.issueBrandTokens()

	file, err := os.Create(filepath.Join(d.home, "history.jsonl"))
	d.must(err)
	writer := history.NewWriter(file)
	d.recorder = load.NewRecorder(func(r history.Record) {
		if r.Effect == history.Applied && r.Kind == history.KindPlay {
			d.steps.add(r.Wallet, r.Key)
		} else if r.Effect == history.Applied && r.Kind == history.KindDeposit {
			d.deposits.add(r.Wallet, r.Key)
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
	for _, a := range d.openWallets(dayPlayerCount, sharedDepositID) {
		a.playing = true
	}
	for shard := uint32(1); int(shard) <= d.shards; shard++ {
		d.accountsOn(shard, 1)[0].playing = true
	}
}

// recordedClient returns a client of the given nodes whose calls go into the history.
func (d *day) recordedClient(nodes ...string) *client.Client {
	d.t.Helper()
	return d.signingClient(d.recorder.Observe, nodes...)
}

// signingClient returns a client of the given nodes that signs with the brands' keys.
func (d *day) signingClient(observe func(client.Call), nodes ...string) *client.Client {
	d.t.Helper()
	return d.clientWith(client.Config{Observe: observe, SigningKey: d.signingKey}, nodes...)
}

func (d *day) clientWith(cfg client.Config, nodes ...string) *client.Client {
	d.t.Helper()
	roots, err := d.file.Roots()
	d.must(err)
	cfg.CA, cfg.Budget = roots, dayTimeout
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
			var operators []*client.Operator
			for _, b := range d.brands {
				operators = append(operators, d.office.Operator(b.Token))
			}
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
	for i := 0; i < len(d.accounts); i += n {
		accounts = append(accounts, d.accounts[i])
	}
	return accounts
}

// accountsOn returns the first n accounts on a shard. It opens wallets until there are that many.
func (d *day) accountsOn(shard uint32, n int) []*account {
	d.t.Helper()
	for range 200 {
		if found := d.accountsWhere(func(a *account) bool { return a.shard == shard && !a.limited }); len(found) >= n {
			return found[:n]
		}
		// These players have one wallet each, so that their limits stop nobody else.
		var opened []*account
		for i, node := range founders {
			number := len(d.accounts) + i
			opened = append(opened, &account{number: number, brand: number % 2, currency: "EUR", player: fmt.Sprint("single-", number), region: regionOf(node)})
		}
		d.openAccounts(opened, sharedDepositID)
	}
	d.t.Fatalf("%s: shard %d gets no new wallets", d.act, shard)
	return nil
}

func (d *day) accountsWhere(keep func(*account) bool) []*account {
	return slices.DeleteFunc(slices.Clone(d.accounts), func(a *account) bool { return !keep(a) })
}

// inPlay returns the players' accounts, which cover both brands and every shard.
func (d *day) inPlay() []*account { return d.accountsWhere(func(a *account) bool { return a.playing }) }

// openWallets opens and funds wallets until there are total of them, and returns the new
// accounts. Both brands use the same player names, and each player has a wallet in every currency.
func (d *day) openWallets(total int, depositID func(*account) string) (opened []*account) {
	d.t.Helper()
	currencies := []string{"EUR", "USD", "JPY", "KWD"}
	for i := len(d.accounts); i < total; i++ {
		opened = append(opened, &account{
			number: i, brand: i % 2, currency: currencies[i/2%4], player: fmt.Sprint("player-", i/8), region: regionOf(founders[i%3]),
		})
	}
	return d.openAccounts(opened, depositID)
}

// openAccounts opens and funds the wallets of new accounts, and adds them to the books.
func (d *day) openAccounts(opened []*account, depositID func(*account) string) []*account {
	d.t.Helper()
	d.forEach(opened, func(op *client.Operator, a *account) error {
		res, err := op.OpenWallet(d.ctx, &edgereelv1.OpenWalletRequest{Player: a.player, Currency: a.currency, HomeRegion: a.region})
		if err != nil {
			return err
		}
		a.wallet, a.shard, a.firstDepositID = res.GetWallet().GetWallet(), res.GetPosition().GetShard(), depositID(a)
		return d.credit(op, a, a.firstDepositID, a.firstDepositMinor())
	})
	d.accounts = append(d.accounts, opened...)
	return opened
}

func (d *day) credit(op *client.Operator, a *account, id string, amountMinor int64) error {
	a.netMinor.Add(amountMinor)
	_, err := op.Deposit(d.ctx, &edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: id, AmountMinor: amountMinor, Currency: a.currency})
	return err
}
