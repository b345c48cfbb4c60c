// Command playsteps plays rounds of game modules with fixed draws, and prints a line with
// everything that each step returns. It imports little, so that it is quick to cross-compile.
//
// Usage: playsteps [-interpreter] [-rounds N] [-cache DIR] [-ignore FAULTS] [-ignore-at-start FAULTS] MODULE...
package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
)

func main() {
	log.SetFlags(0)
	ctx := context.Background()
	interpreter, rounds := flag.Bool("interpreter", false, "do not compile the modules"), flag.Int("rounds", 1, "rounds of each module")
	cache := flag.String("cache", "", "directory for compiled code")
	ignore := flag.Uint("ignore", 0, "the dirty.Faults that the modules do not avoid")
	flag.UintVar((*uint)(&dirty.Ignored), "ignore-at-start", 0, "the dirty.Faults that the self-test does not avoid")
	flag.Parse()
	host, err := gamelogic.NewHost(ctx, gamelogic.HostConfig{Interpreter: *interpreter, CompileCacheDir: *cache})
	if err != nil {
		log.Fatal(err)
	}
	dirty.Ignored = dirty.Faults(*ignore)
	if host.Interprets() && !*interpreter {
		log.Fatal("the host interprets the modules")
	}
	out := bufio.NewWriter(os.Stdout)
	for _, path := range flag.Args() {
		wasm, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		host.Allow(sha256.Sum256(wasm))
		m, err := host.Load(ctx, wasm)
		if err != nil {
			log.Fatalf("%s: %v", path, err)
		}
		name, stream := filepath.Join(filepath.Base(filepath.Dir(path)), filepath.Base(path)), gamelogic.NewStream([32]byte{1}, m.Digest(), 0)
		for round := range *rounds {
			if err := play(ctx, out, name, m, round, stream); err != nil {
				log.Fatalf("%s, round %d: %v", path, round, err)
			}
		}
	}
	if err := out.Flush(); err != nil {
		log.Fatal(err)
	}
}

// play plays one round by the game's own strategy, until it closes or the module fails.
func play(ctx context.Context, w io.Writer, name string, m *gamelogic.Module, round int, stream *gamelogic.Stream) error {
	manifest := m.Manifest()
	step := gamelogic.Step{Mode: manifest.Modes[round%len(manifest.Modes)].Name, Action: manifest.Actions[0].Name, StakeMinor: 100 * manifest.WholeStakeMinor()}
	for {
		step.Draws = stream.Step()
		out, err := m.Play(ctx, step)
		kind := gamelogic.IncidentKind(err)
		if err != nil && kind == "" {
			return err
		}
		fmt.Fprintf(w, "%s round=%d %s(%d) incident=%s win=%d+%d next=%v fuel=%d draws=%d,%x state=%x presentation=%q\n", name, round, step.Action, step.Choice,
			kind, out.WinMinor, out.WinFraction, out.NextActions, out.Fuel, out.DrawCount, out.DrawsDigest, out.State, out.Presentation)
		if err != nil || out.Closed {
			return nil
		}
		step.State = out.State
		step.AddWin(out.WinMinor, out.WinFraction)
		if step.Action, step.Choice, err = m.Advise(ctx, step, out.NextActions); err != nil {
			return err
		}
	}
}
