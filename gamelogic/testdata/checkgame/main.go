// Command checkgame runs the release check without some of the workarounds for the engine's faults,
// and prints the report as JSON.
//
// Usage: checkgame [-ignore FAULTS] [-simulate] MODULE PAR
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"os"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
)

func main() {
	log.SetFlags(0)
	ctx := context.Background()
	ignore := flag.Uint("ignore", 0, "the dirty.Faults that the module does not avoid")
	simulate := flag.Bool("simulate", false, "treat the game as too large to enumerate")
	flag.Parse()
	// The self-test knows these faults, so it has to run while they are still avoided.
	host, err := gamelogic.NewHost(ctx, gamelogic.HostConfig{})
	if err != nil {
		log.Fatal(err)
	}
	wasm, wasmErr := os.ReadFile(flag.Arg(0))
	par, parErr := os.ReadFile(flag.Arg(1))
	if err := errors.Join(host.Close(), wasmErr, parErr); err != nil {
		log.Fatal(err)
	}
	dirty.Ignored = dirty.Faults(*ignore)
	cfg := gate.Config{Wasm: wasm, PAR: par, Rounds: 10_000}
	if *simulate {
		cfg.MaxLeaves, cfg.Rounds, cfg.MarginRTP = 1, 400_000, "0.02"
	}
	report, err := gate.Check(ctx, cfg)
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(report)
	}
	if err != nil {
		log.Fatal(err)
	}
}
