package studio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
)

// Check holds the flags of `edgereel studio check`.
type Check struct {
	Module     string        `arg:"" help:"The module, or a release as GAME@VERSION." placeholder:"M.wasm"`
	Par        string        `help:"The PAR sheet, as games/README.md describes it." placeholder:"par.json" type:"existingfile"`
	Rules      string        `help:"The rules that you will push, to compare their pay table with the game's wins." placeholder:"rules.json" type:"existingfile"`
	Rounds     Count         `help:"Rounds to simulate in each mode, such as 1e8; default is as many as are needed to prove the RTP." placeholder:"N"`
	Margin     string        `help:"Largest shortfall from the declared RTP that may go undetected." default:"0.005" placeholder:"RTP"`
	Seed       uint64        `help:"The same seed gives the same report on any machine." default:"1"`
	Floor      string        `help:"Minimum RTP that the jurisdiction allows, such as 0.85." placeholder:"RTP"`
	MaxLeaves  Count         `help:"Skip exact enumeration of modes with more draw sequences than this." default:"1e8"`
	Budget     time.Duration `help:"CPU time after which the check ends with what it has shown, such as 30m; default is no limit." placeholder:"TIME"`
	Checkpoint string        `help:"Save progress to this file, and resume from it if it exists." placeholder:"FILE" type:"path"`
	Report     string        `help:"Write the report as one HTML file too." placeholder:"FILE.html" type:"path"`
	JSON       bool          `help:"Print JSON, see docs/cli-json.md."`

	// Temporary is set if Module is deleted after the check, so that commands cannot name it.
	Temporary bool `kong:"-"`
}

func (*Check) Help() string {
	return `Runs the same checks locally that a cluster runs on a push. It validates the
binary, the manifest and the PAR sheet; tests determinism in fresh instances, in
the interpreter and in shuffled order; and fuzzes inputs and states. It then
compares the declared figures with exact and simulated ones, runs a chi-square
test on the prizes, and checks the use of fuel and draws. If a statistic is
flagged, the number of rounds is doubled and the combined result decides.

Pass the same --rules as to push. Their pay table is compared with the wins that
the game lists, and a prize that differs needs review.

A long check prints an estimate of its duration first. Unless the budget runs
out, the same flags give the same report. See docs/reference/game-checks.md.

With GAME@VERSION, it downloads a release that has been in play to TMPDIR and
checks it again, with the rules that its players get or else those of --rules.
That needs the token of an administrator or of the game's own studio, and
changes nothing in the cluster.

Exit codes: 0 passed, 10 failed, 11 needs review (too little evidence to pass,
or a wrong pay table), 2 invalid arguments, 1 any other error.

Examples:
  edgereel studio check game.wasm --par par.json --rules rules.json
  edgereel studio check game.wasm --par par.json --rounds 1e8 --floor 0.85 --report report.html
  edgereel studio check game.wasm --par par.json --budget 10m --checkpoint check.state
  edgereel studio check comet-spins@1.1.0 --cluster prod
  edgereel studio check game.wasm --par par.json --json | jq '.checks[] | select(.verdict == "fail")'`
}

// Do runs the release checks on the module and prints the report.
func (k *Check) Do(ctx context.Context, out io.Writer, p *Progress) error {
	file, err := openGameFile(ctx, k.Module)
	if err != nil {
		return err
	}
	defer file.close()
	cfg := gate.Config{Wasm: file.content, Table: file.table, Rounds: uint64(k.Rounds), Seed: k.Seed, FloorRTP: k.Floor, MarginRTP: k.Margin, MaxLeaves: uint64(k.MaxLeaves)}
	if k.Rounds == 0 {
		cfg.MaxRounds = gate.UnlimitedRounds
	}
	if cfg.PAR, err = k.sheet(ctx, file); err != nil {
		return err
	}
	// People compare saved reports, so those must not depend on local paths.
	repeat := repeater{k.Module, k.JSON || k.Report != ""}
	if k.Temporary || repeat.json {
		repeat.module = "game.wasm"
	}
	cfg.Budget, cfg.Repeat = k.Budget, repeat.command
	p.follow(&cfg)
	if err := k.useCheckpoint(&cfg, p); err != nil {
		return err
	}
	r, err := gate.Check(ctx, cfg)
	p.end()
	if err != nil {
		return err
	}
	if k.Report != "" {
		if err := writeReport(k.Report, r); err != nil {
			return err
		}
	}
	if k.JSON {
		err = printJSON(out, r)
	} else {
		err = r.WriteText(out)
	}
	switch {
	case err != nil || r.Passed():
	case r.Verdict == gate.Unproved && r.ContradictsRules():
		return ErrPayTable
	case r.Verdict == gate.Unproved:
		return ErrUnproved
	default:
		return ErrNo
	}
	return err
}

// checkpointHeader starts a checkpoint file, so that no other file is overwritten.
const checkpointHeader = "edgereel studio check checkpoint\n"

// useCheckpoint makes the check resume from the checkpoint file and update it.
func (k *Check) useCheckpoint(cfg *gate.Config, p *Progress) error {
	if k.Checkpoint == "" {
		return nil
	}
	const maxCheckpointBytes = 1 << 30
	saved, err := bounded.ReadFile(k.Checkpoint, maxCheckpointBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the checkpoint: %w", err)
	}
	var ours bool
	if cfg.Resume, ours = bytes.CutPrefix(saved, []byte(checkpointHeader)); !ours && len(saved) > 0 {
		return fmt.Errorf("%w: %s is not a checkpoint of studio check: choose another file", ErrFlag, k.Checkpoint)
	}
	cfg.Checkpoint = func(state []byte) {
		if err := durable.WriteFile(k.Checkpoint, append([]byte(checkpointHeader), state...), 0o600); err != nil {
			p.say("the checkpoint was not saved, but the check continues: %v", err)
		}
	}
	return nil
}

// writeReport writes the HTML report atomically, by renaming a temporary file.
func writeReport(path string, r *gate.Report) error {
	var page bytes.Buffer
	if err := r.WriteHTML(&page); err != nil {
		return err
	}
	if err := durable.WriteFileWithUmask(path, page.Bytes(), 0o644); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}
