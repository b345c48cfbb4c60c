package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alecthomas/kong"
)

func parse(t *testing.T, line string) *commandLine {
	t.Helper()
	c := newCommandLine()
	if _, err := c.Parse(strings.Fields(line)); err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return c
}

func TestCommandLine_EveryCallerHasATimeout(t *testing.T) {
	callers := 0
	for _, command := range newCommandLine().Model.Leaves(true) {
		local := command.Path() == "cluster env" // it only reads the cluster file
		if hasFlag(command, "cluster") && !local || strings.HasPrefix(command.Path(), "backup ") && command.Name != "keygen" {
			if callers++; !hasFlag(command, "timeout") {
				t.Errorf("%s has no --timeout", command.Path())
			}
		}
	}
	if callers < 60 {
		t.Errorf("only %d commands call a server", callers)
	}
}

func TestCommandLine_DurationsAndDryRuns(t *testing.T) {
	const month = 30 * 24 * time.Hour
	if c := parse(t, "cluster rebalance --timeout 30d --plan-id p --drain a").commands.Cluster.Rebalance; c.Within != month || c.Plan != "p" || len(c.Drain) != 1 {
		t.Errorf("got %+v", c)
	}
	if c := parse(t, "wallet statement w --timeout 1m"); c.shared.Timeout != time.Minute {
		t.Errorf("the timeout is %v", c.shared.Timeout)
	}
	if got := parse(t, "wallet limits w --session-time 1d").commands.Wallet.Limits.SessionTime; got == nil || *got != 24*time.Hour {
		t.Errorf("the session time is %v", got)
	}
	for _, line := range []string{"cluster throttled", "cluster rebalance --dry-run", "cluster recover --config c --to b --dry-run"} {
		parse(t, line)
	}
	if _, err := newCommandLine().Parse(strings.Fields("cluster rebalance --dry-run --yes")); err == nil {
		t.Error("a dry run may be combined with --yes")
	}
}

type waitingCommand struct{ result error }

func (w *waitingCommand) Run(ctx context.Context) error {
	<-ctx.Done()
	return w.result
}

func TestCommandLine_ATimeoutIsNoVerdict(t *testing.T) {
	for _, result := range []error{nil, context.Canceled, context.DeadlineExceeded, errVerdict, errors.New("no response")} {
		synctest.Test(t, func(t *testing.T) {
			parsed, err := kong.Must(&waitingCommand{result}).Parse(nil)
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			code := report(&out, parse(t, "ledger verify --timeout 1m").run(t.Context(), parsed), "", false)
			if code != ExitFailed || !strings.Contains(out.String(), "timed out after 1m") {
				t.Errorf("after %v: exit code %d: %s", result, code, &out)
			}
		})
	}
}
