// Package suite runs scenarios in sequence and summarizes them: how many operations
// were verified against the ledgers, how many were lost, and how long players waited
// after each kind of fault.
//
// A failed scenario does not prevent the others from running. The summary depends only
// on the runs' directories, so Verify can recompute it.
package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// Schema is the format version of suite.json.
const Schema = 1

const resultFile = "suite.json"

// verifiersAtOnce bounds how many runs are in memory at a time.
const verifiersAtOnce = 2

// Config configures a suite.
type Config struct {
	// Dir is the results directory, which must be new or empty. Each run gets a
	// subdirectory.
	Dir string
	// Scenarios run in this order, each at least once. Least is the minimum duration
	// of the suite, and the list repeats until that time has passed.
	Scenarios []string
	Least     time.Duration
	// Run runs one scenario. An error means that the run has no verdict.
	Run func(ctx context.Context, scenario, dir string) (*experiment.Result, error)
	// Progress receives human-readable progress messages.
	Progress func(text string)
}

// Carry runs the scenarios. If ctx is canceled, it summarizes the runs so far and
// marks the suite as aborted.
func Carry(ctx context.Context, cfg Config) (*Result, error) {
	if entries, err := os.ReadDir(cfg.Dir); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: choose a new directory for the results", cfg.Dir)
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the results directory: %w", err)
	}
	began := time.Now()
	all := &Result{}
	for i := 0; i < len(cfg.Scenarios) || time.Since(began) < cfg.Least; i++ {
		name := cfg.Scenarios[i%len(cfg.Scenarios)]
		run := Run{Scenario: name, Folder: fmt.Sprintf("%03d-%s", i+1, strings.TrimSuffix(filepath.Base(name), ".yaml")), AtSeconds: time.Since(began).Seconds()}
		cfg.Progress(fmt.Sprintf("%s after %s", run.Folder, time.Since(began).Round(time.Second)))
		r, err := cfg.Run(ctx, name, filepath.Join(cfg.Dir, run.Folder))
		if err != nil {
			run.fail(err)
		} else if err := run.take(cfg.Dir, r); err != nil {
			return nil, err
		}
		cfg.Progress(fmt.Sprintf("%s: %s, %d acknowledged", run.Folder, run.Verdict, run.Acknowledged))
		all.Runs = append(all.Runs, run)
		// Write the summary after each run, so that it survives if this process is
		// killed.
		all.Seconds, all.Interrupted = time.Since(began).Seconds(), ctx.Err() != nil
		all.sum()
		if err := all.write(cfg.Dir); err != nil || all.Interrupted {
			return all, err
		}
	}
	return all, nil
}

// Is reports whether dir holds the results of a suite.
func Is(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, resultFile))
	return err == nil
}

// Verify recomputes the verdict of every run from its files, and then the summary. It
// skips runs that never reached a verdict.
func Verify(ctx context.Context, dir string) (*Result, error) {
	b, err := os.ReadFile(filepath.Join(dir, resultFile))
	all := &Result{}
	if err == nil {
		err = json.Unmarshal(b, all)
	}
	if err == nil && all.Schema != Schema {
		err = fmt.Errorf("schema %d, this build reads %d", all.Schema, Schema)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", resultFile, err)
	}
	// Verify several runs at once, because parts of each verification use only one
	// CPU.
	errs, next := make([]error, len(all.Runs)), make(chan int)
	var verifiers sync.WaitGroup
	for range verifiersAtOnce {
		verifiers.Go(func() {
			for i := range next {
				errs[i] = all.Runs[i].verify(ctx, dir)
			}
		})
	}
	for i := range all.Runs {
		next <- i
	}
	close(next)
	verifiers.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	all.sum()
	return all, all.write(dir)
}

// verify recomputes a run's verdict.
func (run *Run) verify(ctx context.Context, dir string) error {
	if run.Error != "" {
		return nil
	}
	r, err := experiment.Verify(ctx, filepath.Join(dir, run.Folder))
	if err != nil {
		return err
	}
	return run.take(dir, r)
}

// take copies an experiment's result into run.
func (run *Run) take(dir string, r *experiment.Result) error {
	s, err := experiment.Played(filepath.Join(dir, run.Folder))
	if err != nil {
		return err
	}
	run.Verdict, run.Reasons, run.Seconds = r.Verdict, r.Reasons, r.Seconds
	run.BeganAtMS, run.Build = r.BeganAtMS, r.Environment.Build
	run.Acknowledged, run.Unknown, run.Refused = r.Acknowledged, r.Unknown, r.Refused
	run.RPO, run.RTO = r.RPO, r.RTO
	run.target, run.faults = s.Target, nil
	if s.Expect != scenario.RefusedThenResumes { // without a quorum, waits reflect the fault's length, not failover time
		run.faults = r.Faults
	}
	return nil
}

func (run *Run) fail(err error) {
	run.Verdict, run.Error = experiment.Aborted, err.Error()
	run.Reasons = []string{run.Error}
}

func (r *Result) write(dir string) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, resultFile), append(b, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", resultFile, err)
	}
	return nil
}
