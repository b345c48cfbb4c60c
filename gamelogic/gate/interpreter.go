package gate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/paths"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

const (
	checkInterpreter = "interpreter"
	// stepFuel is the host's work for a step, as an amount of fuel.
	stepFuel = 200
	// The interpreter may use one part in interpretedShare of the fuel that the check has used. It is
	// about fifty times slower, so that adds a few percent to the duration.
	interpretedShare     = 2000
	leastInterpretedFuel = 2_000_000
	mostInterpretedFuel  = 1_000_000_000
)

// branch returns a context whose steps go into a branch of c.paths, if that exists.
func (c *checker) branch(ctx context.Context) (context.Context, *paths.Sample) {
	if c.paths == nil {
		return ctx, nil
	}
	branch := c.paths.Branch()
	return paths.With(ctx, branch), branch
}

// recording runs work and adds its steps to c.paths. It leaves them out if the work was interrupted or
// too large, because how far it got then depends on the workers. Calls must not overlap.
func (c *checker) recording(ctx context.Context, work func(context.Context) error) error {
	ctx, branch := c.branch(ctx)
	err := work(ctx)
	if branch != nil && ctx.Err() == nil && !errors.Is(err, errBudget) && !errors.Is(err, proof.ErrTooLarge) {
		c.paths.Merge(branch)
	}
	return err
}

// recordCorpus adds the corpus to c.paths, so that it has steps however small the budget is.
func (c *checker) recordCorpus(ctx context.Context) error {
	sim, err := c.m.NewSimulator(ctx)
	if err != nil {
		return err
	}
	defer sim.Close()
	for _, s := range c.corpus {
		_, _ = sim.Play(s.again()) // only the recording matters
	}
	return nil
}

// sampleOf returns a recorded step without its outcome.
func (c *checker) sampleOf(p *paths.Step) *sample {
	m := c.m.Manifest()
	mode := slices.IndexFunc(m.Modes, func(x gamelogic.Mode) bool { return x.ID == p.Mode })
	action := slices.IndexFunc(m.Actions, func(x gamelogic.Action) bool { return x.ID == p.Action })
	return &sample{values: p.Values, step: gamelogic.Step{
		Mode: m.Modes[mode].Name, Action: m.Actions[action].Name, Choice: p.Choice,
		StakeMinor: p.StakeMinor, WonMinor: p.WonMinor, WonFraction: p.WonFraction, State: p.State,
	}}
}

// playedFuel estimates the work of the check so far, in the same way on every machine.
func (c *checker) playedFuel() float64 {
	var steps uint64
	for _, s := range c.modes {
		steps += s.Simulation.Tally.steps()
		for _, e := range s.Enumerations {
			if e.Result.Countable {
				steps += e.Result.Leaves
			}
		}
		if s.Comparison != nil {
			steps += s.Comparison.Steps
		}
	}
	return float64(steps) * float64(c.meanFuel()+stepFuel)
}

// interpreted tests the engine's compiler, by playing steps from every path in its interpreter too.
func (c *checker) interpreted(ctx context.Context) (err error) {
	if c.m == nil {
		return nil
	}
	cfg := c.hostConfig()
	cfg.Interpreter = true
	host, err := gamelogic.NewHost(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, host.Close()) }()
	interpreter, err := host.Load(ctx, c.cfg.Wasm)
	if err != nil {
		c.engineFault("", fmt.Errorf("its compiler accepts the module, but its interpreter rejects it: %w", err))
		return context.Cause(ctx)
	}
	least := max(leastInterpretedFuel, int64(c.effort().interpreted)*int64(c.meanFuel()))
	budget := least + int64(min(c.playedFuel()/interpretedShare, mostInterpretedFuel))
	selected := c.paths.Select(budget, func(s *paths.Step) int64 { return s.Fuel + stepFuel })
	list := c.failedSteps(ctx)
	for i := range selected.Steps {
		list = append(list, c.sampleOf(&selected.Steps[i]))
	}
	differences := make([]error, len(list))
	err = c.within(ctx, 0, c.simulationProgress, func(ctx context.Context) {
		c.each(len(list), func(i int) { differences[i] = c.compareEngines(ctx, interpreter, list[i]) })
	})
	if i := slices.IndexFunc(differences, func(d error) bool { return d != nil }); i >= 0 {
		c.engineFault(list[i].step.Mode, differences[i])
	} else {
		c.reportCoverage(selected)
	}
	return err
}

// failedSteps returns the last steps of the rounds on which checks failed, which may be the engine's fault.
func (c *checker) failedSteps(ctx context.Context) (list []*sample) {
	for _, result := range c.r.Checks {
		round, err := roundscript.Parse(c.scripts[result.Detail])
		if err != nil || len(round.Steps) == 0 || len(list) == maxRepeatedFailures {
			continue
		}
		st := gamelogic.Step{Mode: round.Mode, StakeMinor: round.StakeMinor, State: round.State, WonMinor: round.WonMinor}
		var last *sample
		for _, step := range round.Steps {
			st.Action, st.Choice = step.Action, step.Choice
			last = &sample{step: st, values: step.Values}
			out, err := c.m.Play(ctx, last.again())
			if err != nil {
				break
			}
			st.State = out.State
			st.AddWin(out.WinMinor, out.WinFraction)
		}
		list = append(list, last)
	}
	return list
}

// padded returns the step with the given draws, and with 0 for any that are missing or out of range.
func padded(st gamelogic.Step, values []uint32) gamelogic.Step {
	st.Draws = gamelogic.NewScript().StepFunc(roundscript.Step{Values: values}.Source(func(uint32) uint32 { return 0 }))
	return st
}

// compareEngines describes how the compiled module differs from the interpreted one in a step, or
// in the declared move after it. It returns nil if they agree.
func (c *checker) compareEngines(ctx context.Context, interpreter *gamelogic.Module, s *sample) error {
	right, compiled := padded(s.step, s.values), padded(s.step, s.values)
	want, wantErr := interpreter.Play(ctx, right)
	got, err := c.m.Play(ctx, compiled)
	var problem string
	switch {
	case gamelogic.IncidentKind(err) != gamelogic.IncidentKind(wantErr):
		problem = fmt.Sprintf("it %s, but in the interpreter it %s", ending(got, err), ending(want, wantErr))
	case !slices.Equal(compiled.Draws.Log(), right.Draws.Log()):
		problem = "it makes other draws"
	case err == nil:
		problem = (&sample{out: want}).difference(got, nil, true)
	}
	if problem == "" && err == nil && !got.Closed {
		next := gamelogic.Step{Mode: s.step.Mode, StakeMinor: s.step.StakeMinor, State: got.State}
		if a, b := declaredMove(ctx, c.m, next, got.NextActions), declaredMove(ctx, interpreter, next, got.NextActions); a != b {
			problem = fmt.Sprintf("the declared strategy continues with %s instead of %s", a, b)
		}
	}
	if problem == "" {
		return nil
	}
	return roundscript.Attach(fmt.Errorf("its compiler gets a step wrong: %s (%s)", problem, s.where()), s.script())
}

func ending(out gamelogic.Outcome, err error) string {
	if err != nil {
		return "ends with " + string(gamelogic.IncidentKind(err))
	}
	return fmt.Sprintf("pays %d", out.WinMinor)
}

func declaredMove(ctx context.Context, m *gamelogic.Module, st gamelogic.Step, offered []string) string {
	action, choice, err := m.Advise(ctx, st, offered)
	if err != nil {
		return "the incident " + string(gamelogic.IncidentKind(err))
	}
	return roundscript.Step{Action: action, Choice: choice}.Move()
}

// script returns the end of a round that consists of the sample's step.
func (s *sample) script() roundscript.Round {
	return roundscript.Round{
		Mode: s.step.Mode, StakeMinor: s.step.StakeMinor, State: s.step.State, WonMinor: s.step.WonMinor,
		Steps: []roundscript.Step{s.move()},
	}
}

func (c *checker) engineFault(mode string, difference error) {
	c.add(StageDeterminism, checkInterpreter, mode, Fail, nil,
		"the game engine is at fault, not the module, so send both this report and the module to Edgereel's maintainers: %v", difference)
}

func (c *checker) reportCoverage(x paths.Selection) {
	switch {
	case c.host.Interprets():
		c.skip(StageDeterminism, checkInterpreter, "this machine cannot compile modules, so the compiler was not tested")
		return
	case len(x.Steps) == 0:
		c.skip(StageDeterminism, checkInterpreter, "no step could be played")
		return
	case c.failed() > 0: // how far a failed enumeration got depends on the workers, so there are no figures
		c.add(StageDeterminism, checkInterpreter, "", Pass, nil, "a sample of steps comes out the same interpreted and compiled")
		return
	}
	verdict, covered := Pass, fmt.Sprintf("every path that the check reached (%d)", x.Paths)
	if x.MorePaths {
		covered = fmt.Sprintf("%d of the more than %d paths that the check reached, and the others were not compared", x.Covered, x.Paths)
	} else if x.Covered < x.Paths {
		covered = fmt.Sprintf("%d of the %d paths that the check reached, and the others were not compared", x.Covered, x.Paths)
	}
	if c.unrecorded {
		verdict, covered = Warn, covered+"; that omits what an older release played before the checkpoint, so check again without it"
	}
	figures := []Figure{{"steps", fmt.Sprint(len(x.Steps))}, {"paths", fmt.Sprint(x.Paths)}, {"paths_compared", fmt.Sprint(x.Covered)}}
	c.add(StageDeterminism, checkInterpreter, "", verdict, figures, "%d steps come out the same interpreted and compiled; they cover %s", len(x.Steps), covered)
}
