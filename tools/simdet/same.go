package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
)

var errDiffers = errors.New("runs with the same seed produced different traces")

// same runs the simulation several times per seed, and checks that all runs with one
// seed produce identical traces.
func same(ctx context.Context, program string, args []string) error {
	flags := flag.NewFlagSet("same", flag.ContinueOnError)
	stack := flags.String("stack", "shards", "whole or shards")
	virtual := flags.Duration("virtual", 0, "virtual time of a run; required")
	first := flags.Uint64("seed", 1, "the first seed")
	seeds := flags.Int("seeds", 1, "how many seeds")
	runs := flags.Int("runs", 2, "runs per seed")
	if err := flags.Parse(args); err != nil || flags.NArg() > 0 || *virtual <= 0 || *seeds < 1 || *runs < 2 {
		fmt.Fprintln(os.Stderr, "same needs -virtual above 0, and 2 runs at least")
		return errUsage
	}
	equal := 0
	for i := range *seeds {
		seed := strconv.FormatUint(*first+uint64(i), 10)
		var traces []string
		for range *runs {
			trace, err := traceOf(ctx, program, "--stack", *stack, "--seed", seed, "--virtual", virtual.String())
			if err != nil {
				return fmt.Errorf("seed %s: %w", seed, err)
			}
			traces = append(traces, trace)
		}
		n := most(traces)
		fmt.Printf("%s, seed %s, %s: %d of %d runs had the same trace, %.16s\n", *stack, seed, virtual, n, *runs, traces[0])
		if n == *runs {
			equal++
		}
	}
	fmt.Printf("%s: %d of %d seeds were reproducible\n", *stack, equal, *seeds)
	if equal < *seeds {
		return errDiffers
	}
	return nil
}

// traceOf runs one simulation and returns its trace hash. It ignores whether the
// simulation found a violation.
func traceOf(ctx context.Context, program string, args ...string) (last string, err error) {
	cmd := exec.CommandContext(ctx, program, append([]string{"sim", "--json"}, args...)...)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	var line struct {
		Trace string `json:"trace"`
	}
	// The output has one JSON line per part of the run. The trace hash in the last
	// line covers the whole run.
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		line.Trace = ""
		bad := decoder.Decode(&line)
		if bad == io.EOF && last != "" {
			return last, nil
		}
		if bad != nil || line.Trace == "" {
			return "", fmt.Errorf("no trace: %w\n%s", errors.Join(err, bad), &said)
		}
		last = line.Trace
	}
}

// most returns the number of occurrences of the most frequent trace.
func most(traces []string) int {
	counts, n := map[string]int{}, 0
	for _, t := range traces {
		counts[t]++
		n = max(n, counts[t])
	}
	return n
}
