package experiment

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/wallet"
)

const (
	faultWallet      = "unreliable_wallet"
	seamlessOperator = "casino"
	// casinoFundsMinor lasts for any run, because nobody tops up a seamless player.
	casinoFundsMinor = 1000 * fundsMinor
)

// casino keeps the balances of the scenario's players if load.seamless is set.
type casino struct {
	server  *testcasino.Server
	network *sandbox.Unreliable
	// token is the seamless operator's.
	token string
	// faults counts the active unreliable_wallet faults.
	faults atomic.Int32
}

func openCasino(dir string, seed uint64) (c *casino, err error) {
	c = &casino{}
	c.server, err = testcasino.Start(dir, func(w http.Handler) http.Handler {
		c.network = sandbox.NewUnreliable(w, seed)
		return c.network
	})
	if err != nil {
		return nil, err
	}
	return c, nil
}

// register creates the seamless operator.
func (c *casino) register(ctx context.Context, cluster *processes.Cluster, access client.Config, adminToken, area string) error {
	admin, err := client.New(ctx, access)
	if err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	defer func() { _ = admin.Close() }()
	_, err = admin.Operator(adminToken).SetBrand(ctx, &edgereelv1.SetBrandRequest{
		Operator: seamlessOperator, Create: true, Seamless: true, Area: area, Jurisdiction: new("test"), Reason: "chaos run",
	})
	if err != nil {
		return fmt.Errorf("create the seamless operator: %w", err)
	}
	c.token, err = cluster.TokenOf(seamlessOperator, []string{"operator"}, tokenSeconds*time.Second)
	return err
}

// openAccount funds a player at the casino, and returns their token.
func (c *casino) openAccount(player string) string {
	return c.server.Deposit(player, wallet.Currency{Code: currency, Exponent: 2}, casinoFundsMinor)
}

// injectUnreliableWallet makes a share of the calls to the casino's wallet meet a fault.
func injectUnreliableWallet(in *spawned, _ context.Context, i scenario.Injection, _ []string) (effect, error) {
	percent, err := strconv.ParseFloat(i.With["percent"], 64)
	if err != nil {
		return effect{}, err
	}
	c := in.run.casino
	c.faults.Add(1)
	c.network.SetShare(percent / 100)
	return effect{heal: func(context.Context) error {
		if c.faults.Add(-1) == 0 {
			c.network.SetShare(0)
		}
		return nil
	}}, nil
}

// casinoBooks is the content of casino.json.
type casinoBooks struct {
	Schema int `json:"schema"`
	// OutboxItems is the number of items that were never delivered.
	OutboxItems int64 `json:"outbox_items"`
	// Faults counts the requests that met each kind of fault.
	Faults  map[string]int  `json:"faults"`
	Entries []sandbox.Entry `json:"entries"`
}

// saveCasinoBooks waits for the outboxes to empty, and saves what the casino has booked.
func (r *run) saveCasinoBooks(ctx context.Context, f runDir) error {
	r.cfg.Progress("waiting for the outboxes to empty")
	var unsettled error
	if in, own := r.stage.(*spawned); own && len(r.timeline.Losses) > 0 {
		unsettled = undone.SettleBets(ctx, r.client, in.cluster.Issuer(), seamlessOperator, r.casino.server.Entries())
	}
	left, err := testcasino.Drain(ctx, r.client.Operator(r.casino.token))
	if err = errors.Join(unsettled, err); err != nil {
		r.event(Event{Kind: EventTrouble, Text: err.Error()})
		return nil //nolint:nilerr // the ledger can still be verified
	}
	books := casinoBooks{Schema: Schema, OutboxItems: left, Faults: map[string]int{}, Entries: r.casino.server.Entries()}
	for _, fault := range sandbox.AllFaults() {
		books.Faults[string(fault)] = r.casino.network.Injected(fault)
	}
	return f.writeJSON(casinoFile, books)
}
