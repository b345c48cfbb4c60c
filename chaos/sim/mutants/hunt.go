package mutants

import (
	"context"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/campaign"
)

// Config configures Hunt.
type Config struct {
	Mutants []Mutant
	// Command returns a subprocess that enables the named mutant and then calls
	// campaign.Serve with its standard input and output. If the name is None, the
	// subprocess must enable no mutant.
	Command func(ctx context.Context, mutant string) *exec.Cmd
	// Parallel is the number of simulations that run at once. The default is 1.
	Parallel int
	// Done, if not nil, is called with each result. Calls are never concurrent.
	Done func(*Catch)
}

// None is the mutant name of a control run, which tests the unmodified product.
const None = "none"

// Catch is the result of simulating one mutant (a deliberate bug), or of a control
// run, which repeats a simulation without the bug.
type Catch struct {
	// Mutant is the mutant under test. Its name is None in a control run.
	Mutant Mutant
	// Found is true if the run had the expected result. With a mutant, one of the
	// invariants in Mutant.By must be violated within the CPU time budget. In a
	// control run, nothing may be violated.
	Found bool
	// By is the invariant that detected the mutant, and Example is the violation
	// message. If no expected invariant was violated, By is empty and Example may hold
	// some other violation.
	By      Invariant
	Example string
	// Piece is the last simulation. Virtual and Processor are the virtual time and CPU
	// time of all simulations.
	Piece              campaign.Piece
	Virtual, Processor time.Duration
}

// Report holds the result for each mutant, in order, and the results of the control
// runs.
type Report struct{ Catches, Controls []*Catch }

// OK reports whether every mutant was found and every control run passed.
func (r *Report) OK() bool {
	for _, all := range [][]*Catch{r.Catches, r.Controls} {
		for _, c := range all {
			if !c.Found {
				return false
			}
		}
	}
	return true
}

// Hunt tests all configured mutants. It returns an error only if ctx is canceled.
func Hunt(ctx context.Context, cfg Config) (*Report, error) {
	r := &Report{Catches: make([]*Catch, len(cfg.Mutants))}
	cfg.each(len(cfg.Mutants), func(i int) *Catch {
		r.Catches[i] = cfg.hunt(ctx, cfg.Mutants[i])
		return r.Catches[i]
	})
	var pieces []campaign.Piece
	seen := map[string]bool{}
	for _, c := range r.Catches {
		if again := fmt.Sprintf("%s %#v", c.Piece.Again(), c.Piece.Faults); !seen[again] {
			seen[again] = true
			pieces = append(pieces, c.Piece)
		}
	}
	r.Controls = make([]*Catch, len(pieces))
	cfg.each(len(pieces), func(i int) *Catch {
		r.Controls[i] = cfg.control(ctx, pieces[i])
		return r.Controls[i]
	})
	if ctx.Err() != nil {
		return nil, fmt.Errorf("hunt mutants: %w", context.Cause(ctx))
	}
	return r, nil
}

// each calls do(i) for i in [0, n), with at most cfg.Parallel calls at a time. It
// passes each result to cfg.Done.
func (cfg *Config) each(n int, do func(i int) *Catch) {
	turns := make(chan struct{}, max(cfg.Parallel, 1))
	var all sync.WaitGroup
	var telling sync.Mutex
	for i := range n {
		turns <- struct{}{}
		all.Go(func() {
			defer func() { <-turns }()
			c := do(i)
			telling.Lock()
			defer telling.Unlock()
			if cfg.Done != nil {
				cfg.Done(c)
			}
		})
	}
	all.Wait()
}

// hunt runs simulations with successive seeds until the mutant is detected or its CPU
// time budget is spent.
func (cfg *Config) hunt(ctx context.Context, m Mutant) *Catch {
	c := &Catch{Mutant: m, Piece: m.Piece}
	for ; ctx.Err() == nil; c.Piece.Seed++ {
		violations := cfg.simulate(ctx, c)
		if c.By, c.Example = reported(m.By, violations); c.By != "" {
			c.Found = c.Processor <= m.Budget
			return c
		}
		if len(violations) > 0 {
			c.Example = violations[0]
		}
		if c.Processor >= m.Budget {
			return c
		}
	}
	return c
}

// control repeats a simulation without a mutant.
func (cfg *Config) control(ctx context.Context, p campaign.Piece) *Catch {
	c := &Catch{Mutant: Mutant{Name: None, Does: "the unmodified product", Piece: p}, Piece: p}
	violations := cfg.simulate(ctx, c)
	if c.Found = len(violations) == 0; !c.Found {
		c.Example = violations[0]
	}
	return c
}

// simulate runs c.Piece and returns its violations.
func (cfg *Config) simulate(ctx context.Context, c *Catch) []string {
	total, err := campaign.Run(ctx, campaign.Config{
		Seed: c.Piece.Seed, Pieces: []campaign.Piece{c.Piece},
		Command: func(ctx context.Context) *exec.Cmd { return cfg.Command(ctx, c.Mutant.Name) },
	})
	if err != nil {
		return nil // ctx ended
	}
	c.Virtual += total.Virtual
	c.Processor += total.Processor
	result := total.Pieces[0]
	if result.Error != "" {
		return append(result.Violations, result.Error)
	}
	return result.Violations
}
