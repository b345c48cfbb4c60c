package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/cmd/internal/flags"
	"github.com/edgereel/edgereel/internal/stall"
)

// commandLine is the tree of commands, with the conventions that apply to all of them.
type commandLine struct {
	*kong.Kong

	commands commands
	shared   struct {
		Timeout time.Duration `help:"Give up after this time. Without it, one call is retried for 15s or 30s." placeholder:"DURATION"`
	}
}

func newCommandLine(options ...kong.Option) *commandLine {
	c := &commandLine{}
	c.Kong = kong.Must(&c.commands, append(options,
		flags.Durations(),
		flags.Integers(),
		kong.Name("edgereel"),
		kong.Description("Edgereel is a slot-game backend with wallets replicated across regions."),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true}),
		kong.Help(printHelp),
		kong.ShortUsageOnError(),
	)...)
	timeout := kong.Must(&c.shared, flags.Durations(), kong.NoDefaultHelp()).Model.Flags[0]
	for _, command := range c.Model.Leaves(false) {
		completeHelp(command)
		if waitsForServer(command) && !hasFlag(command, "timeout") {
			command.Flags = append(command.Flags, timeout)
		}
	}
	return c
}

func hasFlag(command *kong.Node, name string) bool {
	return slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == name })
}

// waitsForServer reports whether a command calls a cluster or a backup target.
func waitsForServer(command *kong.Node) bool {
	run := command.Target.Addr().MethodByName("Run")
	cancelable := run.IsValid() && run.Type().NumIn() > 0 && run.Type().In(0) == reflect.TypeFor[context.Context]()
	local := command.Path() == "cluster env" // it only reads the cluster file
	return cancelable && !local && (hasFlag(command, "cluster") || hasFlag(command, "endpoint"))
}

type timeoutKey struct{}

// timeoutOf returns the value of the shared --timeout flag, or 0.
func timeoutOf(ctx context.Context) time.Duration {
	timeout, _ := ctx.Value(timeoutKey{}).(time.Duration)
	return timeout
}

// withDefaultTimeout limits ctx to the given time, unless the shared --timeout replaces that.
func withDefaultTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cmp.Or(timeoutOf(ctx), limit))
}

// withTransferTimeout applies a command's own --timeout. A value that the user gave limits the
// whole command, and the default limits only the time without progress.
func withTransferTimeout(ctx context.Context, parsed *kong.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeoutGiven(parsed) {
		return context.WithTimeout(ctx, timeout)
	}
	return stall.WithTimeout(ctx, timeout)
}

func timeoutGiven(parsed *kong.Context) bool {
	return slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == "timeout" })
}

// run runs the selected command, within the shared --timeout if one was given.
func (c *commandLine) run(ctx context.Context, parsed *kong.Context) error {
	timeout := c.shared.Timeout
	if timeout < 0 {
		return usage("--timeout must not be negative")
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithValue(ctx, timeoutKey{}, timeout), timeout)
		defer cancel()
	}
	parsed.BindTo(ctx, (*context.Context)(nil))
	err := parsed.Run()
	switch {
	case timeout == 0 || !errors.Is(ctx.Err(), context.DeadlineExceeded):
		return err
	case err == nil || errors.Is(err, context.Canceled) || errors.Is(err, errVerdict) || errors.Is(err, errUnproved):
		// Some commands end quietly when they are interrupted, and the verdict of an
		// interrupted check means nothing.
		return fmt.Errorf("timed out after %s, so any output is incomplete; allow more time with --timeout", timeout)
	}
	return fmt.Errorf("timed out after %s: %w", timeout, err)
}
