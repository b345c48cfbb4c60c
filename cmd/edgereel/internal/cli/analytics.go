package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/bench"
	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/analytics/settings"
)

// Analytics is the part of `edgereel analytics` that needs the sinks' libraries.
type Analytics interface {
	bench.Postgres
	Run(ctx context.Context, cfg *settings.File, log *slog.Logger) error
	Replay(ctx context.Context, cfg *settings.File, webhook string, after *edgereelv1.Cursor) error
}

// WithAnalytics is the option of Main that supplies the analytics service.
func WithAnalytics(a Analytics) kong.Option { return kong.BindTo(a, (*Analytics)(nil)) }

// analyticsGroup is `edgereel analytics`.
type analyticsGroup struct {
	Run    analyticsRun    `cmd:"" help:"Copy the change feed into the configured sinks."`
	Status analyticsStatus `cmd:"" help:"Show the progress of a running service."`
	Replay analyticsReplay `cmd:"" help:"Send a webhook's events again from a cursor."`
}

type analyticsRun struct {
	Config string `help:"Configuration file, see docs/data/analytics.md." placeholder:"FILE" required:"" type:"path"`
	JSON   bool   `help:"Write the log as JSON lines."`
}

// Help is shown by --help.
func (*analyticsRun) Help() string {
	return `Runs until SIGINT or SIGTERM. It retries while the cluster or a sink is down. It
can be killed at any time, and several instances can share the same sinks.

Exit codes: 0 stopped by a signal, 1 could not start, 2 invalid configuration file.

Example:

  edgereel analytics run --config analytics.yaml`
}

// Run runs the service.
func (c *analyticsRun) Run(ctx context.Context, std *streams, service Analytics) error {
	cfg, err := settings.Load(c.Config)
	if err != nil {
		return usage("%w", err)
	}
	var handler slog.Handler = slog.NewTextHandler(std.err, nil)
	if c.JSON {
		handler = slog.NewJSONHandler(std.err, nil)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	return service.Run(ctx, cfg, slog.New(handler))
}

type analyticsStatus struct {
	Config string `help:"Take the admin address from this configuration file." placeholder:"FILE" required:"" type:"path" xor:"address"`
	Admin  string `help:"The service's admin address." placeholder:"HOST:PORT" required:"" xor:"address"`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// Help is shown by --help.
func (*analyticsStatus) Help() string {
	return `Exit codes: 0 all sinks work, 10 a sink is failing or has not started, 1 the service
does not respond.

Example:

  edgereel analytics status --config analytics.yaml`
}

// Run prints the status.
func (c *analyticsStatus) Run(ctx context.Context, std *streams) error {
	if c.Config != "" {
		cfg, err := settings.Load(c.Config)
		if err != nil {
			return usage("%w", err)
		}
		c.Admin = cfg.Admin
	}
	status, err := c.fetch(ctx)
	if err != nil {
		return fmt.Errorf("get the status from %s: %w; check that `edgereel analytics run` has this admin address", c.Admin, err)
	}
	if c.JSON {
		err = printJSON(std.out, status)
	} else {
		err = printSinks(std.out, status.Sinks)
	}
	if err == nil && !status.OK {
		return errVerdict
	}
	return err
}

func (c *analyticsStatus) fetch(ctx context.Context) (status analytics.Status, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Admin+"/status", nil)
	if err != nil {
		return status, err
	}
	res, err := (&http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return status, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return status, fmt.Errorf("the response has status %d", res.StatusCode)
	}
	err = json.NewDecoder(res.Body).Decode(&status)
	return status, err
}

func printSinks(out io.Writer, sinks []analytics.SinkStatus) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SINK\tSHARD\tSTORED\tHEAD\tLAG\tREWINDS\tGAPS\tSTATE")
	for _, s := range sinks {
		state := "ok"
		if s.Error != "" {
			state = strings.Join(strings.Fields(s.Error), " ")
		} else if s.HeadSeq == 0 {
			state = "starting"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%s\t%d\t%d\t%s\n", s.Sink, s.Shard, s.Seq, s.HeadSeq, time.Duration(s.LagMS/1000)*time.Second, s.Rewinds, s.Gaps, state)
	}
	return table.Flush()
}

type analyticsReplay struct {
	Config  string `help:"The service's configuration file." placeholder:"FILE" required:"" type:"path"`
	Webhook string `help:"The webhook's name." placeholder:"NAME" required:""`
	After   string `help:"The cursor of a delivered message, or SHARD:SEQ." placeholder:"CURSOR" required:""`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

type webhookReplayReport struct {
	Schema   int    `json:"schema"`
	Webhook  string `json:"webhook"`
	Shard    uint32 `json:"shard"`
	AfterSeq uint64 `json:"after_seq"`
}

// Help is shown by --help.
func (*analyticsReplay) Help() string {
	return `Moves the webhook's cursor in one shard, while the service is running or stopped.
The messages keep their ids. A later cursor skips events, such as one that the
receiver always rejects.

Example:

  edgereel analytics replay --config analytics.yaml --webhook acme --after 1:0`
}

// Run requests the replay.
func (c *analyticsReplay) Run(ctx context.Context, std *streams, service Analytics) error {
	cfg, err := settings.Load(c.Config)
	if err != nil {
		return usage("%w", err)
	}
	text := c.After
	if strings.Count(text, ":") == 1 {
		text = strings.Replace(text, ":", ":0:", 1) + ":"
	}
	after, err := api.ParseCursor(text)
	if err != nil {
		return usage("--after must be the cursor of a message, or SHARD:SEQ")
	}
	if err := service.Replay(ctx, cfg, c.Webhook, after); err != nil {
		return err
	}
	noteChange(ctx)
	if c.JSON {
		return printJSON(std.out, webhookReplayReport{1, c.Webhook, after.GetShard(), after.GetSeq()})
	}
	fmt.Fprintf(std.out, "Webhook %s continues after sequence %d of shard %d.\n", c.Webhook, after.GetSeq(), after.GetShard())
	return nil
}
