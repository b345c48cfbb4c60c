// Package cli implements the commands of the edgereel binary.
//
// All commands follow the same conventions. With --json, standard output has one JSON
// value per line, marked "schema":1. Progress and errors go to standard error. An
// error states its effect first and then what to do next. The exit code is 0 for
// success, 1 for failure, 2 for a usage error, and 10 or above for the verdict of a
// check.
//
// docs/cli-json.md describes the JSON formats, and golden files test them. A source
// file's name starts with its command group: cluster_login.go implements `edgereel
// cluster login`.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/completion"
	"github.com/edgereel/edgereel/cmd/internal/flags"
)

// Exit codes.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2
	// ExitVerdict means that a check ran and its result is negative.
	ExitVerdict = 10
	// ExitUnproved means that a check ran and was inconclusive.
	ExitUnproved = 11
	// ExitNotYet means that a round cannot be verified until its seed is revealed.
	ExitNotYet = 12
)

// streams are a command's standard input, output and error.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

// commands is the command tree. The "group" struct tag sets a command's heading in its
// parent's help. With the "rare" tag, that help only names the command in its last line.
type commands struct {
	Dev   devCommand   `cmd:"" help:"Run a three-region cluster on this machine."`
	Games gamesCommand `cmd:"" rare:"" help:"List the games."`
	Play  playCommand  `cmd:"" rare:"" help:"Play rounds and print a summary."`

	Wallet   walletGroup   `cmd:"" help:"Show wallets, deposit and withdraw."`
	Player   playerGroup   `cmd:"" help:"Launch games, and block or exclude players."`
	Round    roundGroup    `cmd:"" help:"List, verify, freeze and resolve rounds."`
	Report   reportGroup   `cmd:"" help:"Show revenue, RTP and reconciliation."`
	Operator operatorGroup `cmd:"" help:"Manage brands, catalogues and jackpots."`

	Ledger ledgerGroup `cmd:"" help:"Verify the ledger and export rounds."`

	Studio studioGroup `cmd:"" help:"Build, test and release games."`

	Node          nodeGroup      `cmd:"" help:"Run and configure a node on this host."`
	Cluster       clusterGroup   `cmd:"" help:"Manage members, upgrades, keys and tokens."`
	Backup        backupGroup    `cmd:"" help:"List, verify and restore backups."`
	Analytics     analyticsGroup `cmd:"" help:"Manage webhooks, and export events to databases."`
	Doctor        doctorCommand  `cmd:"" help:"Diagnose problems in the cluster."`
	SupportBundle supportBundle  `cmd:"" rare:"" help:"Collect diagnostics into an archive."`

	Bench      benchGroup        `cmd:"" rare:"" help:"Run benchmarks on this machine."`
	Completion completionCommand `cmd:"" rare:"" help:"Print a shell completion script."`
	Version    versionCommand    `cmd:"" rare:"" help:"Print the version."`

	GateChild gateChildCommand `cmd:"" hidden:"" help:"Check a module under resource limits. Nodes run this internally."`
}

// failure is an error with its exit code.
type failure struct {
	code int
	err  error
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

func usage(format string, args ...any) error {
	return &failure{ExitUsage, fmt.Errorf(format, args...)}
}

// errVerdict is returned by a command that has printed a report with a negative
// result.
var errVerdict = &failure{ExitVerdict, errors.New("the verdict is no")}

// errUnproved is like errVerdict, for an inconclusive result.
var errUnproved = &failure{ExitUnproved, errors.New("not proved")}

// errNotYet is like errVerdict, for a round whose seed is still sealed.
var errNotYet = &failure{ExitNotYet, errors.New("cannot be verified yet")}

// kongExit is the panic value that Main uses in place of os.Exit when kong wants to
// exit, as it does after --help.
type kongExit int

// Main runs one command line and returns its exit code.
func Main(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, options ...kong.Option) (code int) {
	defer func() {
		if at := recover(); at != nil {
			asked, ok := at.(kongExit)
			if !ok {
				panic(at)
			}
			code = int(asked)
		}
	}()
	std := &streams{stdin, stdout, stderr}
	ctx, changed := withChanged(ctx)
	parser := newCommandLine(append(options,
		kong.Writers(stdout, stderr),
		kong.Exit(func(code int) { panic(kongExit(code)) }),
		kong.Bind(std),
	)...)
	if len(args) > 0 && args[0] == completion.Request {
		return report(stderr, completion.Respond(stdout, parser.Model.Node, args[1:]), "", false)
	}
	if len(args) > 0 && args[0] == "help" {
		args = append(slices.Clone(args[1:]), "--help")
	}
	parsed, err := parser.Parse(args)
	if err = cmp.Or(flags.RefuseEmpty(args), err); err != nil {
		return report(stderr, &failure{ExitUsage, err}, helpOf(parser.Model.Node, args), false)
	}
	err = parser.run(withTarget(ctx, parsed.Selected().Path(), stderr), parsed)
	code = report(std.err, err, "", changed.Load())
	if isNotFound(err) {
		if path := defaultClusterOf(parsed); path != "" {
			fmt.Fprintf(stderr, "  The request went to the default cluster, %s; select another with --cluster.\n", path)
		}
	}
	return code
}

// isNotFound reports whether the cluster rejected a call with an unknown_* code, such
// as unknown_game.
func isNotFound(err error) bool {
	var call *client.Error
	return errors.As(err, &call) && call.Effect == client.NotApplied && strings.HasPrefix(call.Code, "unknown_")
}

// defaultClusterOf returns the path of the default cluster file if the command fell
// back to it, and "" otherwise.
func defaultClusterOf(command *kong.Context) string {
	for _, flag := range command.Flags() {
		if flag.Name != "cluster" || command.FlagValue(flag) != "" || os.Getenv(clusterfile.EnvName) != "" {
			continue
		}
		if path, err := clusterfile.Find(""); err == nil {
			return path
		}
	}
	return ""
}

// report prints an error, starting with its effect (such as not_applied), and returns
// the exit code. changed is true if the command made a change before it failed.
func report(stderr io.Writer, err error, help string, changed bool) int {
	call, isCall := errors.AsType[*client.Error](err)
	if err == nil || errors.Is(err, context.Canceled) && !isCall {
		return ExitOK
	}
	failed := &failure{code: ExitFailed, err: err}
	_ = errors.As(err, &failed)
	if errors.Is(err, errVerdict) || errors.Is(err, errUnproved) || errors.Is(err, errNotYet) {
		return failed.code
	}
	text, hint := err.Error(), help
	if hint != "" {
		hint = "See `" + hint + "`."
	}
	switch {
	case isCall && changed && call.Effect != client.Unknown:
		// This call was not applied, but the command changed something earlier, so
		// report the effect as "unknown". If the error is retryable, also drop its
		// hint, which may claim that nothing changed.
		text, hint = "unknown"+strings.TrimPrefix(withEffectFirst(text, call), string(call.Effect)), changedHint
		if call.Effect == client.NotApplied && call.Hint != "" {
			hint += " " + call.Hint
		}
	case isCall:
		// The message must start with the effect (such as not_applied), even if the
		// error was wrapped.
		text = withEffectFirst(text, call)
		if call.Hint != "" {
			hint = call.Hint
		}
	case failed.code == ExitUsage:
		text = "not_applied: usage: " + text
	case changed:
		text, hint = "unknown: "+text, changedHint
	default:
		text = "not_applied: " + text
	}
	fmt.Fprintf(stderr, "edgereel: %s\n", text)
	if hint != "" {
		fmt.Fprintf(stderr, "  %s\n", hint)
	}
	return failed.code
}

// withEffectFirst rewrites "context: effect: message" as "effect: context: message".
func withEffectFirst(text string, call *client.Error) string {
	own := call.Error()
	doing := strings.TrimSuffix(text, own)
	if doing == text || doing == "" {
		if strings.HasPrefix(text, string(call.Effect)) {
			return text
		}
		return string(call.Effect) + ": " + text
	}
	effect := string(call.Effect) + ": "
	return effect + doing + strings.TrimPrefix(own, effect)
}
