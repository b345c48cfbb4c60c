package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/cputime"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/testdata/published"
	"github.com/edgereel/edgereel/internal/stats"
	"github.com/edgereel/edgereel/sdk"
)

// Config configures the Wasm benchmark.
type Config struct {
	// Duration is how long to measure after the modules are loaded. Every workload is
	// measured at least three times, even if that takes longer.
	Duration time.Duration
	// GoModule is the Go SDK's example game, compiled to Wasm. If it is nil, the Go
	// SDK is not measured.
	GoModule []byte
}

// Report is the result of the Wasm benchmark.
type Report struct {
	Schema  int      `json:"schema"`
	CPUs    int      `json:"cpus"`
	Turns   int      `json:"turns"` // the number of repetitions behind each median
	Figures []Figure `json:"figures"`
}

// Figure is one measurement.
type Figure struct {
	Name    string  `json:"name"`
	Subject string  `json:"subject"` // what was measured
	Value   float64 `json:"value"`
	Unit    string  `json:"unit"`
	// Goal is a reference value, or null if there is none. It is an upper bound on
	// Value, or a lower bound if AtLeast is true.
	Goal    *float64 `json:"goal"`
	AtLeast bool     `json:"at_least"`
	Met     *bool    `json:"met"`
}

// The report estimates how long it takes to simulate manyRounds rounds on twoCores CPU
// cores. largeBytes is the size of the module used to measure load time.
const (
	twoCores   = 2
	manyRounds = 1e8
	largeBytes = 64 << 10
)

// Wasm measures the overhead of running games in the sandbox.
func Wasm(ctx context.Context, cfg Config) (_ *Report, err error) {
	b := &suite{resources: &resources{ctx: ctx}}
	defer func() { err = errors.Join(err, b.resources.close()) }()
	if err := b.set(cfg.GoModule); err != nil {
		return nil, err
	}
	turns, err := takeTurns(ctx, b.sides, cpuTime, time.Now().Add(cfg.Duration))
	if err != nil {
		return nil, err
	}
	r := &Report{Schema: 1, CPUs: runtime.NumCPU(), Turns: turns}
	for _, figure := range b.figures {
		r.Figures = append(r.Figures, figure())
	}
	return r, nil
}

// suite holds the workloads, and the functions that compute figures from their
// timings.
type suite struct {
	resources *resources
	sides     []*side
	figures   []func() Figure
}

func (b *suite) add(s *side) *side {
	b.sides = append(b.sides, s)
	return s
}

// goal returns a pointer for Figure.Goal.
func goal(most float64) *float64 { return &most }

// per adds a workload's median time per operation to the report. The nanoseconds
// argument is the length of the reported unit, for example 1000 for microseconds.
func (b *suite) per(name, subject string, s *side, unit string, nanoseconds float64, most *float64) {
	b.figures = append(b.figures, func() Figure {
		return judge(Figure{Name: name, Subject: subject, Value: stats.Median(s.times) / nanoseconds, Unit: unit, Goal: most})
	})
}

func (b *suite) ratio(name, subject string, s, base *side, most *float64) {
	b.figures = append(b.figures, func() Figure {
		return judge(Figure{Name: name, Subject: subject, Value: s.over(base), Unit: "x", Goal: most})
	})
}

func judge(f Figure) Figure {
	if f.Goal != nil {
		met := f.Value <= *f.Goal
		if f.AtLeast {
			met = f.Value >= *f.Goal
		}
		f.Met = &met
	}
	return f
}

// set adds all workloads and figures to the suite.
func (b *suite) set(goModule []byte) error {
	native := b.add(&side{name: "native Go", run: steps(&twin{}, gamelogic.NewStream([32]byte{1}, [32]byte{}, 0))})
	b.per("step", "native Go", native, "ns", 1, nil)
	for _, kit := range []struct {
		language                 string
		wasm                     []byte
		ratio, moneyUS, buildsMS float64
	}{
		{"rust", sdk.Example("rust"), 1.5, 10, 0.1},
		{"assemblyscript", sdk.Example("assemblyscript"), 1.5, 10, 0.1},
		{"c", sdk.Example("c"), 1.5, 10, 0.1},
		{"go", goModule, 6, 80, 6},
	} {
		if kit.wasm == nil {
			continue
		}
		m, err := b.resources.load(kit.wasm)
		if err != nil {
			return err
		}
		if err := b.kit(kit.language, m, native, kit.ratio, kit.moneyUS, kit.buildsMS); err != nil {
			return err
		}
		if m.Profile() == gamelogic.ProfilePure {
			if err := b.meters(kit.language, kit.wasm); err != nil {
				return err
			}
		}
	}
	for _, place := range []func() error{b.simulations, b.compiling, b.runaways} {
		if err := place(); err != nil {
			return err
		}
	}
	return nil
}

// kit adds the measurements of one SDK's example game.
func (b *suite) kit(language string, m *gamelogic.Module, native *side, ratio, moneyUS, buildsMS float64) error {
	sim, err := b.resources.simulator(m)
	if err != nil {
		return err
	}
	step := b.add(&side{name: language, run: steps(sim, gamelogic.NewStream([32]byte{1}, m.Digest(), 0))})
	b.per("step", language, step, "ns", 1, nil)
	b.ratio("step over native Go", language, step, native, goal(ratio))
	b.per("money step", language, b.add(&side{name: "money step, " + language, run: money(b.resources.ctx, m)}), "us", 1e3, goal(moneyUS))
	b.per("new instance", language, b.add(&side{name: "new instance, " + language, run: instances(b.resources.ctx, m)}), "ms", 1e6, goal(buildsMS))
	return nil
}

// meters compares a module's speed with and without metering.
func (b *suite) meters(language string, wasm []byte) error {
	code, err := metered(wasm)
	if err != nil {
		return err
	}
	with, err := b.resources.bare(code)
	if err != nil {
		return err
	}
	without, err := b.resources.bare(wasm)
	if err != nil {
		return err
	}
	repeat := func(f func() error) func(int) error {
		return func(n int) error {
			for range n {
				if err := f(); err != nil {
					return err
				}
			}
			return nil
		}
	}
	x := b.add(&side{name: "metered " + language, run: repeat(with.spin)})
	y := b.add(&side{name: "unmetered " + language, run: repeat(without.spin)})
	b.ratio("metered over unmetered", language, x, y, goal(1.10))
	if language == "c" {
		b.per("empty call", language, b.add(&side{name: "empty call", run: repeat(without.empty)}), "ns", 1, goal(50))
	}
	return nil
}

// simulations measures how fast the games in package published can be simulated.
func (b *suite) simulations() error {
	for _, game := range []struct {
		name  string
		wasm  []byte
		least *float64
	}{{"sizzling", published.Sizzling, goal(4e6)}, {"columbus", published.Columbus, nil}, {"atkins", published.Atkins, nil}} {
		m, err := b.resources.load(game.wasm)
		if err != nil {
			return err
		}
		s := b.add(&side{name: "simulation of " + game.name, run: simulated(b.resources.ctx, m), fixed: 1 << 18})
		b.figures = append(b.figures, func() Figure {
			return judge(Figure{Name: "rounds per CPU second", Subject: game.name, Value: 1e9 / stats.Median(s.times), Unit: "1/s", Goal: game.least, AtLeast: true})
		})
		if game.least != nil {
			b.figures = append(b.figures, func() Figure {
				return judge(Figure{Name: "1e8 rounds on two cores", Subject: game.name, Value: manyRounds * stats.Median(s.times) / 1e9 / twoCores, Unit: "s", Goal: goal(30)})
			})
		}
	}
	return nil
}

// compiling measures how long a module takes to be loaded.
func (b *suite) compiling() (err error) {
	large, err := enlarge(sdk.Example("rust"), largeBytes)
	if err != nil {
		return err
	}
	if b.resources.dir, err = os.MkdirTemp("", "edgereel-bench-"); err != nil {
		return fmt.Errorf("create a directory for compiled code: %w", err)
	}
	subject := fmt.Sprintf("%d KB", len(large)>>10)
	b.per("load, compiled", subject, b.add(loading(b.resources.ctx, "compiling", large, "")), "ms", 1e6, goal(20))
	b.per("load, from the cache", subject, b.add(loading(b.resources.ctx, "loading from the cache", large, b.resources.dir)), "ms", 1e6, goal(1))
	return nil
}

// runaways measures how long the sandbox takes to stop an infinite loop.
func (b *suite) runaways() error {
	for _, x := range []struct {
		subject string
		wasi    bool
		most    float64
	}{{"pure", false, 1}, {"wasi", true, 5}} {
		m, err := b.resources.load(endless(x.wasi))
		if err != nil {
			return err
		}
		s := b.add(&side{name: "runaway, " + x.subject, run: kills(b.resources.ctx, m)})
		b.per("runaway killed", x.subject, s, "ms", 1e6, goal(x.most))
	}
	return nil
}

// cpuTime returns the CPU time of this process, or wall-clock time if that is
// unavailable.
func cpuTime() time.Duration {
	if used := cputime.Used(); used > 0 {
		return used
	}
	return time.Duration(time.Now().UnixNano())
}
