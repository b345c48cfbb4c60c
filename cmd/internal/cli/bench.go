package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/node/releases/push"
)

// benchGroup is `edgereel bench`.
type benchGroup struct {
	Suite     benchSuite     `cmd:"" default:"withargs" help:"Run the main benchmarks and compare them with a saved run (the default)."`
	Wasm      benchWasm      `cmd:"" rare:"" help:"Measure the overhead of the game sandbox."`
	Consensus benchConsensus `cmd:"" rare:"" help:"Measure durable wallet operations on three in-process nodes."`
	Spins     benchSpins     `cmd:"" help:"Measure complete rounds against three node processes."`
	Seamless  benchSeamless  `cmd:"" rare:"" help:"Compare a seamless brand with a transfer brand."`
	Capacity  benchCapacity  `cmd:"" rare:"" help:"Measure what a round costs three voters and six."`
	Overload  benchOverload  `cmd:"" rare:"" help:"Measure goodput and fairness under a flood."`
	Failover  benchFailover  `cmd:"" help:"Measure how long players wait when a leader fails."`
	Idle      benchIdle      `cmd:"" help:"Measure what a node uses without requests."`
	Wallets   benchWallets   `cmd:"" help:"Measure a shard with millions of wallets."`
	Backup    benchBackup    `cmd:"" rare:"" help:"Measure the cost of the backup, and a restore."`
	Analytics benchAnalytics `cmd:"" rare:"" help:"Measure the analytics service with PostgreSQL."`
}

type benchWasm struct {
	Seconds uint   `help:"How long to measure." default:"20"`
	Go      string `help:"Compiled example of the Go SDK. If the file is missing, the Go measurements are skipped." placeholder:"M.wasm" default:"sdk/go/example/example.wasm" type:"path"`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

func (*benchWasm) Help() string {
	return `Runs the same game as native Go and as a module from each SDK, alternating every few
milliseconds. It also measures the sandbox's other costs: fuel metering, a
real-money step, instantiation, compilation, simulation, and stopping an infinite
loop. Times are CPU time; compare the medians. Keep the machine otherwise idle.

Examples:
  edgereel bench wasm
  edgereel bench wasm --seconds 60 --json`
}

// Run runs the benchmark and prints the results. A slow result is not an error,
// because the machine may be busy.
func (b *benchWasm) Run(ctx context.Context, std *streams) error {
	if b.Seconds > 3600 {
		return usage("--seconds must be at most 3600 (one hour), not %d", b.Seconds)
	}
	cfg := bench.Config{Duration: time.Duration(b.Seconds) * time.Second}
	module, err := bounded.ReadFile(b.Go, push.MaxModuleBytes)
	switch {
	case err == nil:
		cfg.GoModule = module
	case errors.Is(err, os.ErrNotExist):
		fmt.Fprintln(std.err, "Skipping the Go SDK: there is no "+b.Go+"; pass its compiled example with --go.")
	default:
		return fmt.Errorf("read the Go SDK's example: %w", err)
	}
	report, err := bench.Wasm(ctx, cfg)
	if err != nil {
		return stopped(err)
	}
	if b.JSON {
		return printJSON(std.out, report)
	}
	return report.Print(std.out)
}
