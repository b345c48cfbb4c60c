// Package chaoscli implements the commands of edgereel-chaos.
//
// Standard output carries only results, so that scripts can parse it. Errors say what
// to do next. All commands use the same exit codes: 0 pass, 1 the command failed, 2
// usage error, 10 an invariant was violated, 11 recovery took too long, 12 no steady
// state, 13 aborted.
package chaoscli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/cmd/internal/flags"
)

// Exit codes other than those of an experiment.Verdict.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// streams holds a command's standard output and standard error.
type streams struct{ out, err io.Writer }

// commands is the command tree that kong parses.
type commands struct {
	Run       runCommand       `cmd:"" help:"Run a scenario on a new cluster of local processes."`
	Suite     suiteCommand     `cmd:"" help:"Run several scenarios in sequence and summarize the results."`
	Sim       simCommand       `cmd:"" help:"Simulate clusters in virtual time, with faults drawn from a seed."`
	Live      liveCommand      `cmd:"" help:"Run a scenario on an existing cluster. Without --confirm, this is a dry run."`
	Token     tokenCommand     `cmd:"" help:"Issue a short-lived token for the live command."`
	Verify    verifyCommand    `cmd:"" help:"Recompute the verdict of a run from its files alone."`
	Scenarios scenariosCommand `cmd:"" help:"List the built-in scenarios, or print one."`
	Check     checkCommand     `cmd:"" help:"Validate scenario files without running them."`
	Mutants   mutantsCommand   `cmd:"" help:"Build the product with deliberate bugs and check that the simulations detect each one."`
	Faults    faultsCommand    `cmd:"" help:"List all faults and the runners that support them."`
	Version   versionCommand   `cmd:"" help:"Print the version."`
	Guard     guardCommand     `cmd:"" hidden:"" help:"Inject a fault and heal it. Started by the live command."`
}

// failure is an error with an exit code. err is nil if the command has already
// reported the problem.
type failure struct {
	code int
	err  error
}

func (f *failure) Error() string {
	if f.err == nil {
		return "already reported"
	}
	return f.err.Error()
}

func (f *failure) Unwrap() error { return f.err }

func usage(err error) error { return &failure{exitUsage, err} }

// exitRequest is a panic value that carries an exit code out of kong, which would
// otherwise exit the process after --help.
type exitRequest int

// Main runs one command line and returns its exit code.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) (code int) {
	defer func() {
		if at := recover(); at != nil {
			asked, ok := at.(exitRequest)
			if !ok {
				panic(at)
			}
			code = int(asked)
		}
	}()
	parser, err := kong.New(&commands{},
		flags.Durations(),
		flags.Integers(),
		kong.Name("edgereel-chaos"),
		kong.Description("Injects realistic faults into a cluster and reports a verdict that can be recomputed from the run's files."+"\n\n"+
			"Start with `edgereel-chaos run kill-one-region`."),
		kong.Writers(stdout, stderr),
		kong.Exit(func(code int) { panic(exitRequest(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.ShortUsageOnError(),
		kong.BindTo(ctx, (*context.Context)(nil)),
		kong.Bind(&streams{stdout, stderr}),
	)
	if err != nil {
		panic(err) // the struct tags of commands are invalid
	}
	parsed, err := parser.Parse(args)
	if err = cmp.Or(flags.RefuseEmpty(args), err); err != nil {
		return reportError(stderr, usage(fmt.Errorf("%w\nSee `edgereel-chaos --help`", err)))
	}
	return reportError(stderr, parsed.Run())
}

func reportError(stderr io.Writer, err error) int {
	if err == nil {
		return exitOK
	}
	failed := &failure{exitFailed, err}
	_ = errors.As(err, &failed)
	if failed.err != nil {
		fmt.Fprintf(stderr, "edgereel-chaos: %v\n", failed.err)
	}
	return failed.code
}
