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

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/cmd/internal/bench"
	"github.com/edgereel/edgereel/internal/bounded"
)

// Analytics is the part of `edgereel analytics` that needs the sinks' libraries.
type Analytics interface {
	bench.Postgres
	Run(ctx context.Context, cfg *settings.File, log *slog.Logger) error
	WithWebhooks(ctx context.Context, cfg *settings.File, use func(edgereelv1connect.WebhookServiceHandler) error) error
}

// WithAnalytics is the option of Main that supplies the analytics service.
func WithAnalytics(a Analytics) kong.Option { return kong.BindTo(a, (*Analytics)(nil)) }

// analyticsGroup is `edgereel analytics`.
type analyticsGroup struct {
	Run        analyticsRun        `cmd:"" group:"The service, for SREs:" help:"Copy the change feed into the configured sinks."`
	Status     analyticsStatus     `cmd:"" group:"The service, for SREs:" help:"Show the progress of a running service."`
	Webhooks   analyticsWebhooks   `cmd:"" group:"Webhooks, for casinos:" help:"Show whether a brand's webhooks are delivering."`
	Deliveries analyticsDeliveries `cmd:"" group:"Webhooks, for casinos:" help:"List a webhook's newest deliveries or its dead letters."`
	Redeliver  analyticsRedeliver  `cmd:"" group:"Webhooks, for casinos:" help:"Send a webhook's dead letters again, or discard them."`
	Replay     analyticsReplay     `cmd:"" group:"Webhooks, for casinos:" help:"Send a webhook's events again from a time or a cursor."`
	Resume     analyticsResume     `cmd:"" group:"Webhooks, for casinos:" help:"Continue a webhook after status 410 or Retry-After."`
}

type analyticsRun struct {
	Config string `help:"Configuration file, see docs/reference/analytics.md." placeholder:"FILE" required:"" type:"path"`
	JSON   bool   `help:"Write the log as JSON lines."`
}

func (*analyticsRun) Help() string {
	return `Runs until SIGINT or SIGTERM. It retries while the cluster or a sink is down or a
sink is misconfigured. It can be killed at any time, and several instances can share
the same sinks.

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

func (*analyticsStatus) Help() string {
	return `Exit codes: 0 all sinks work, 10 a sink is failing, has dead letters or has not
started, or a webhook is over a minute behind, 1 the service does not respond.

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
	text, err := bounded.Read(res.Body, bounded.TextBytes)
	if err != nil {
		return status, fmt.Errorf("read the response: %w", err)
	}
	err = json.Unmarshal(text, &status)
	return status, err
}

func printSinks(out io.Writer, sinks []analytics.SinkStatus) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SINK\tSHARD\tSTORED\tHEAD\tLAG\tREWINDS\tGAPS\tSTART\tREPEATS\tSKIPPED\tSTATE")
	for _, s := range sinks {
		state := "ok"
		switch failure := strings.Join(strings.Fields(s.Error), " "); {
		case s.BehindSinceMS != 0:
			state = strings.TrimSuffix("behind since "+clockTime(s.BehindSinceMS)+" UTC: "+failure, ": ")
		case failure != "":
			state = failure
		case s.HeadSeq == 0:
			state = "starting"
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%s\t%d\t%d\t%d\t%d\t%d\t%s\n", s.Sink, s.Shard, s.Seq, s.HeadSeq, time.Duration(s.LagMS/1000)*time.Second,
			s.Rewinds, s.Gaps, s.StartSeq, s.Repeats+s.Replays, s.SkippedSeqs, state)
	}
	return table.Flush()
}
