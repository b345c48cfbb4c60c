package gate

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// These limits keep the report of a module that fails everywhere small and quick.
const (
	maxRepeatedFailures = 8
	maxScriptBytes      = 64 << 10
)

// checksWithoutTrap name rounds that can be played to their end.
var checksWithoutTrap = []string{checkLevels, checkInterpreter, checkTiming, checkMaxWin, CheckPayTable}

// repeatFailures gives each check that failed on a round the command that plays that round.
func (c *checker) repeatFailures(ctx context.Context) {
	left := maxRepeatedFailures
	for i := range c.r.Checks {
		result := &c.r.Checks[i]
		script := c.scripts[result.Detail]
		if script == "" || left == 0 {
			continue
		}
		left--
		// No round leads to a fuzzed step.
		if result.Stage != StageFuzz && !slices.Contains(checksWithoutTrap, result.Name) {
			script = proof.FailingRound(ctx, c.game, script)
		}
		switch {
		case script == "":
		case c.cfg.Repeat != nil:
			result.Repeat = c.cfg.Repeat(script)
		case len(script) <= maxScriptBytes:
			result.Repeat = roundscript.Command("game.wasm", script)
		}
	}
}

// repeatLargestWins gives each simulated mode the command that plays its largest win.
func (c *checker) repeatLargestWins(ctx context.Context) error {
	for _, s := range c.modes {
		if c.cfg.Repeat == nil || c.r.BudgetSpent || s.tally == nil {
			continue
		}
		script, err := c.largestScript(ctx, s)
		if err != nil {
			return err
		}
		if script != "" {
			s.report.Simulated.RepeatLargest = c.cfg.Repeat(script)
		}
	}
	return context.Cause(ctx)
}

// largestScript returns the simulated round with the largest win, or "" if no round paid.
func (c *checker) largestScript(ctx context.Context, s *modeState) (_ string, err error) {
	best := slices.MaxFunc(s.tally.Runs, func(a, b *run) int { return compare(a.Result.Largest.WinMinor, b.Result.Largest.WinMinor) })
	if s.largest == "" && best.Result.Largest.WinMinor > 0 {
		s.largest, err = best.Result.Largest.Script(ctx, c.game, c.simulateConfig(s, best))
	}
	return s.largest, err
}

// withRound attaches the round that consists of the samples and a last step to that step's error.
func withRound(err error, before []*sample, last *sample) error {
	r := roundscript.Round{Mode: last.step.Mode, StakeMinor: last.step.StakeMinor}
	for _, s := range append(before, last) {
		r.Steps = append(r.Steps, s.move())
	}
	return roundscript.Attach(err, r)
}

// move returns the sample as a step of a script.
func (s *sample) move() roundscript.Step {
	return roundscript.Step{Action: s.step.Action, Choice: s.step.Choice, Values: s.values}
}
