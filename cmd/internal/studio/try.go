package studio

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// Try holds the flags of `edgereel studio try`.
type Try struct {
	Module string   `arg:"" help:"The module, or a project that is built first." placeholder:"M.wasm" type:"path"`
	Mode   string   `help:"The bet mode; default is the module's first." placeholder:"M"`
	Stake  int64    `help:"Stake in minor units; default is the smallest with whole wins." placeholder:"MINOR"`
	Seed   uint64   `help:"The same module, seed and round number give the same round." default:"1"`
	Round  uint64   `help:"Number of the first round to play (default ${default})." default:"1" placeholder:"N"`
	Rounds Count    `help:"Number of rounds to play, or with --until the most to search (default 1, with --until 1e6)." placeholder:"N"`
	Until  string   `help:"Play silently until a round matches, and show it: win, x=N (pays N stakes), step=K (has K steps), or the name of a feature." placeholder:"WHAT"`
	Repeat string   `help:"Play the round that try, simulate or check printed; @FILE reads it from a file." placeholder:"ROUND"`
	Choice []string `help:"Action to take whenever it is offered: ACTION, or ACTION=N for one of its choices." placeholder:"ACTION=N"`
	Watch  string   `help:"Rebuild and replay the same draws whenever DIR or a file in it changes." placeholder:"DIR" type:"path"`
	Build  string   `help:"Shell command that builds the module; default is studio build, if DIR is a project." placeholder:"CMD"`
	JSON   bool     `help:"Print JSON, one line for a step, see docs/cli-json.md."`
}

// TryReport is what --json prints for each step.
type TryReport struct {
	Schema       int            `json:"schema"`
	ModuleDigest string         `json:"module_digest"`
	Mode         string         `json:"mode"`
	StakeMinor   int64          `json:"stake_minor"`
	Seed         uint64         `json:"seed"`
	Round        uint64         `json:"round"` // round number for this seed, from 1
	Step         int            `json:"step"`  // step number in the round, from 1
	Action       string         `json:"action"`
	Choice       uint32         `json:"choice"`
	Draws        []TryDraw      `json:"draws"`
	WinMinor     int64          `json:"win_minor"`
	WonMinor     int64          `json:"won_minor"` // total win of the round so far
	Closed       bool           `json:"closed"`
	Next         []TryAction    `json:"next"`         // actions offered next
	State        string         `json:"state"`        // state passed to the next step, hexadecimal
	Presentation tryPresentable `json:"presentation"` // verbatim if it is JSON, otherwise hexadecimal; null if empty
	Fuel         int64          `json:"fuel"`         // fuel used by the step
	Incident     string         `json:"incident"`     // why the step failed; empty when it did not

	UnitStake   int64 `json:"unit_stake,omitempty"`   // the stake that amounts in the presentation are for
	WinFraction int64 `json:"win_fraction,omitempty"` // win beyond win_minor, over 8799558768000000
	WonFraction int64 `json:"won_fraction,omitempty"` // likewise for won_minor

	// Repeat is the command that plays the round. It is on the last line of a round that fails or that --until found.
	Repeat string `json:"repeat,omitempty"`
}

// TryDraw is one draw of a step.
type TryDraw struct {
	Index uint32 `json:"index"`
	Bound uint32 `json:"bound"`
	Value uint32 `json:"value"`
}

// TryAction is something the player may do next.
type TryAction struct {
	Action  string `json:"action"`
	Choices uint32 `json:"choices"` // how many there are to pick from; 0 for none
}

func (*Try) Help() string {
	return `Plays rounds locally, with the same code as real play, and prints each step's
draws, grid, wins, next actions, state and fuel. Use --choice to make the
player's decisions. Without it, you are prompted on a terminal, and otherwise
the module's declared strategy decides.

These fields of a JSON presentation are formatted: "grid" (reels of symbols,
from the top), "wins" or "lines" (a list), "falls" (a list of objects with a
grid) and "feature" (a name). Anything else is printed unchanged.

--until NAME finds a round whose "feature" is NAME, or that has a field starting
with NAME whose value is not 0, false or empty. It treats - and _ as equal.
"--until feature" finds a round with more than one step, apart from a table's collect.

A round that fails, or that --until finds, comes with a --repeat command. That
plays the same moves and draws, also after a rebuild. Replace try with preview in
the command to see the round in the browser.

With --watch, the module is rebuilt whenever a file changes, and the displayed
round is replayed with the same draws. If the directory is not a project and
--build is not set, the command waits for another tool to rebuild the module.

Exit codes: 0 played, 10 no matching round found, 1 any other error.

Examples:
  edgereel studio try game.wasm
  edgereel studio try game.wasm --mode base --until free-spins --seed 7
  edgereel studio try game.wasm --until x=50 --json | jq .presentation
  edgereel studio try game.wasm --repeat base,100,spin:5.5.5
  edgereel studio try owl-run --watch owl-run
  edgereel studio try build/game.wasm --watch src --build "make"`
}

// Console holds the input and output of an interactive command.
type Console struct {
	In       io.Reader
	Out      io.Writer
	Terminal bool // whether In and Out are a terminal
}

// tryRun is the state of one run of `studio try`. It is not safe for concurrent use.
type tryRun struct {
	*Try
	c       Console
	lines   *bufio.Scanner
	until   condition
	choices map[string]uint32
	p       *Progress
	project string             // project directory to build, or ""
	script  *roundscript.Round // of --repeat, or nil
}

// Do plays rounds and prints them. With --watch, it runs until ctx is done.
func (t *Try) Do(ctx context.Context, c Console, p *Progress) error {
	x := &tryRun{Try: t, c: c, lines: bufio.NewScanner(c.In), choices: map[string]uint32{}, p: p}
	var err error
	if x.until, err = parseUntil(t.Until); err != nil {
		return err
	}
	for _, choice := range t.Choice {
		name, number, some := strings.Cut(choice, "=")
		n, err := strconv.ParseUint(number, 10, 32)
		if name == "" || some && err != nil {
			return fmt.Errorf("%w: --choice %q must be ACTION or ACTION=N", ErrFlag, choice)
		}
		x.choices[name] = uint32(n)
	}
	if t.Round == 0 {
		return fmt.Errorf("%w: --round must be at least 1", ErrFlag)
	}
	if t.Repeat != "" {
		if t.Mode != "" || t.Until != "" || t.Rounds != 0 || t.Round != 1 || len(t.Choice) > 0 {
			return fmt.Errorf("%w: --repeat names a round and its moves, so omit --mode, --until, --round, --rounds and --choice", ErrFlag)
		}
		if x.script, err = readScript(t.Repeat); err != nil {
			return err
		}
		t.Mode, t.Stake = x.script.Mode, cmp.Or(t.Stake, x.script.StakeMinor)
	}
	x.findProject()
	if t.Watch != "" {
		return x.watch(ctx)
	}
	if err := x.build(ctx); err != nil {
		return err
	}
	return x.once(ctx, nil)
}

// once loads the module, plays the requested rounds and unloads the module. If a draw
// log is given, its random draws are replayed and new draws are added to it.
func (x *tryRun) once(ctx context.Context, log *drawLog) error {
	m, host, err := loadForDiagnosis(ctx, x.Module)
	if err != nil {
		return err
	}
	err = x.rounds(ctx, m, log)
	return errors.Join(err, host.Close())
}

func (x *tryRun) rounds(ctx context.Context, m gamelogic.Game, log *drawLog) error {
	mode := cmp.Or(x.Mode, m.Manifest().Modes[0].Name)
	stakeMinor, err := stake(m, mode, x.Stake)
	if err != nil {
		return err
	}
	if x.script != nil {
		if err := checkMoves(m.Manifest(), x.script); err != nil {
			return err
		}
	}
	for name, choice := range x.choices {
		a, ok := m.Manifest().Action(name)
		if !ok {
			return fmt.Errorf("%w: --choice: %w: %q", ErrFlag, gamelogic.ErrUnknownAction, name)
		}
		if err := a.CheckChoice(choice); err != nil {
			return fmt.Errorf("%w: --choice: %w", ErrFlag, err)
		}
		if choice != 0 && name == m.Manifest().Actions[0].Name {
			x.p.say("a round always opens with choice 0, so --choice %s=%d applies only to later steps; declare one mode for each choice that is made with the bet", name, choice)
		}
	}
	g := &tryGame{x: x, m: m, mode: mode, stakeMinor: stakeMinor, log: log}
	first, many := x.Round, max(uint64(x.Rounds), 1)
	if x.until.search() {
		if x.Rounds == 0 {
			many = 1_000_000
		}
		if log == nil || log.round == 0 {
			if first, err = g.find(ctx, first, many); err != nil {
				return err
			}
		} else {
			first = log.round
		}
		many = 1
	}
	for round := first; round < first+many; round++ {
		err := g.show(ctx, round)
		if log != nil && (log.round == 0 || log.round == round) {
			log.keep(round, g.latest.Steps, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
