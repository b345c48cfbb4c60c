package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

const (
	seamlessOperator = "casino"
	// hangs is the value of twoBrands.delay at which the wallet never responds.
	hangs = math.MaxInt64
)

// twoBrands is a dev cluster with a transfer brand, and a seamless brand whose wallet runs in
// this process.
type twoBrands struct {
	*processes
	keyDir string
	casino *testcasino.Server
	// delay is the time.Duration that the wallet waits before each call.
	delay atomic.Int64
	// token is the seamless operator's.
	token              string
	transfer, seamless []load.Seat
	// records has the operations of all runs.
	records []history.Record
}

func startTwoBrands(ctx context.Context, cfg ClusterConfig, transferPlayers, seamlessPlayers int) (_ *twoBrands, err error) {
	b := &twoBrands{}
	if b.keyDir, err = os.MkdirTemp(cfg.Parent, "edgereel-bench-*"); err != nil {
		return nil, fmt.Errorf("create a directory for the wallet's key: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, b.close())
		}
	}()
	if b.casino, err = testcasino.Start(b.keyDir, b.delayed); err != nil {
		return nil, err
	}
	options := dev.Options{Configure: func(node *config.Config) { node.SeamlessWallets = b.casino.Settings(seamlessOperator) }}
	if b.processes, err = startProcesses(ctx, cfg, options, false); err != nil {
		return nil, err
	}
	if b.transfer, err = b.seats(ctx, transferPlayers); err != nil {
		return nil, err
	}
	if err := b.createBrand(ctx); err != nil {
		return nil, fmt.Errorf("create the seamless brand: %w", err)
	}
	b.seamless, err = b.seatsOf(ctx, b.token, seamlessPlayers, func(player string) string {
		return b.casino.Deposit(player, sandbox.Euro(), benchFunds)
	})
	return b, err
}

func (b *twoBrands) delayed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch delay := time.Duration(b.delay.Load()); delay {
		case hangs:
			_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice that the caller has gone
			<-r.Context().Done()
			return
		case 0:
		default:
			wait.For(r.Context(), delay)
		}
		next.ServeHTTP(w, r)
	})
}

func (b *twoBrands) createBrand(ctx context.Context) error {
	_, err := b.client.Operator(b.file.OperatorToken).SetBrand(ctx, &edgereelv1.SetBrandRequest{
		Operator: seamlessOperator, Create: true, Seamless: true, Jurisdiction: new("demo"), Reason: "benchmark",
	})
	if err != nil {
		return err
	}
	node, err := b.client.Node(b.file.Nodes[0].Node, b.file.OperatorToken)
	if err != nil {
		return err
	}
	issued, err := node.IssueToken(ctx, &edgereelv1.IssueTokenRequest{
		Holder: seamlessOperator, Roles: []string{"operator"}, TtlSeconds: benchTokenTTL, Reason: "benchmark",
	})
	b.token = issued.GetToken()
	return err
}

func (b *twoBrands) largestMemoryMiB() (largest float64) {
	for _, n := range b.file.Nodes {
		largest = max(largest, residentMemoryMiB(n.PID))
	}
	return largest
}

// drain waits until the seamless brand's outboxes are empty.
func (b *twoBrands) drain(ctx context.Context) error {
	left, err := testcasino.Drain(ctx, b.client.Operator(b.token))
	if err == nil && left > 0 {
		return fmt.Errorf("%w: %d items never left the outbox", ErrLedger, left)
	}
	return err
}

// verifyBoth compares the ledger with the players' responses and with the wallet's books, and
// returns the number of seamless rounds.
func (b *twoBrands) verifyBoth(ctx context.Context) (rounds int, err error) {
	if err := b.verify(ctx, b.records, false); err != nil {
		return 0, err
	}
	var nodes []*client.NodeCaller
	for _, name := range b.file.NodeNames() {
		node, err := b.client.Node(name, b.file.OperatorToken)
		if err != nil {
			return 0, err
		}
		nodes = append(nodes, node)
	}
	ledger, err := testcasino.ReadLedger(ctx, nodes)
	if err != nil {
		return 0, err
	}
	c := ledger.Compare(b.casino.Entries())
	if len(c.Differences) > 0 {
		return 0, fmt.Errorf("%w: the wallet's books differ in %d rounds: %s", ErrLedger, len(c.Differences), c.Differences[0])
	}
	return c.Rounds, nil
}

func (b *twoBrands) close() (err error) {
	if b.processes != nil {
		err = b.processes.close()
	}
	if b.casino != nil {
		err = errors.Join(err, b.casino.Close())
	}
	return errors.Join(err, os.RemoveAll(b.keyDir))
}
