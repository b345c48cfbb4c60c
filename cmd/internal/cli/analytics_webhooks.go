package cli

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/edgereel/edgereel/analytics/settings"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

// webhookAPI is served by the cluster, or locally from the service's configuration.
type webhookAPI = edgereelv1connect.WebhookServiceHandler

type webhookFlags struct {
	reachFlags
	Config string `help:"Use the service's configuration file instead of a brand's token." placeholder:"FILE" type:"path"`
}

type oneWebhookFlags struct {
	webhookFlags
	Webhook string `help:"The webhook's name." placeholder:"NAME" required:""`
}

func (f *webhookFlags) with(ctx context.Context, service Analytics, use func(webhookAPI) error) error {
	if f.Config == "" {
		file, c, err := f.openAsOperator(ctx)
		if err != nil {
			return err
		}
		defer closeClient(c)
		return use(c.Webhooks(file.OperatorToken))
	}
	if f.Cluster != "" {
		return usage("--config and --cluster cannot be combined")
	}
	cfg, err := settings.Load(f.Config)
	if err != nil {
		return usage("%w", err)
	}
	return service.WithWebhooks(ctx, cfg, use)
}

type analyticsWebhooks struct{ webhookFlags }

type webhooksReport struct {
	Schema int `json:"schema"`
	// OK is true if every webhook is delivering all its shards in time and has no dead letters.
	OK bool `json:"ok"`
	// Shards has an entry for each webhook and shard.
	Shards []webhookShardReport `json:"shards"`
}

type webhookShardReport struct {
	Webhook  string `json:"webhook"`
	Operator string `json:"operator"`
	// Shard is 0 until the webhook has started.
	Shard uint32 `json:"shard"`
	// Seq is the sequence up to which every event was delivered, skipped or set aside.
	Seq uint64 `json:"seq"`
	// State is `ok`, `behind`, `dead_letters`, `failing`, `waiting` (for Retry-After), `disabled` (by status 410) or `stopped`.
	State       string `json:"state"`
	DeadLetters uint32 `json:"dead_letters"`
	SkippedSeqs uint64 `json:"skipped_seqs"`
	// BehindSinceMS is the time of the oldest undelivered event, if that is over a minute ago.
	BehindSinceMS int64 `json:"behind_since_ms,omitempty"`
	// Detail explains the state, and says what to do.
	Detail string `json:"detail,omitempty"`
}

func (*analyticsWebhooks) Help() string {
	return `A brand's token shows only that brand's webhooks.

Exit codes: 0 all are delivering, 10 one is over a minute behind, failing, disabled
or stopped, or has dead letters, 1 failed.

Example:

  edgereel analytics webhooks`
}

// Run prints the webhooks.
func (c *analyticsWebhooks) Run(ctx context.Context, std *streams, service Analytics) error {
	return c.with(ctx, service, func(webhooks webhookAPI) error {
		res, err := webhooks.ListWebhooks(ctx, &edgereelv1.ListWebhooksRequest{})
		if err != nil {
			return err
		}
		report := webhooksReport{Schema: 1, OK: true, Shards: []webhookShardReport{}}
		for _, w := range res.GetWebhooks() {
			shards := w.GetShards()
			if len(shards) == 0 {
				shards = []*edgereelv1.WebhookShard{{}}
			}
			for _, s := range shards {
				state, detail := webhookState(w, s)
				report.OK = report.OK && state == "ok"
				report.Shards = append(report.Shards, webhookShardReport{
					w.GetName(), w.GetOperator(), s.GetShard(), s.GetSeq(), state, s.GetDeadLetters(), s.GetSkippedSeqs(), s.GetBehindSinceMs(), detail,
				})
			}
		}
		if c.JSON {
			err = printJSON(std.out, report)
		} else {
			err = printWebhooks(std.out, report.Shards)
		}
		if err == nil && !report.OK {
			return errVerdict
		}
		return err
	})
}

func webhookState(w *edgereelv1.Webhook, s *edgereelv1.WebhookShard) (state, detail string) {
	switch d := s.GetFailing(); {
	case w.GetDisabledMs() != 0:
		return "disabled", fmt.Sprintf("status 410 at %s UTC; run `edgereel analytics resume`", clockTime(w.GetDisabledMs()))
	case !s.GetActive():
		return "stopped", "an administrator should run `edgereel analytics status`"
	case s.GetRetryAfterMs() != 0:
		return "waiting", fmt.Sprintf("until %s UTC, as Retry-After asked; `edgereel analytics resume` ends the wait", clockTime(s.GetRetryAfterMs()))
	case d != nil:
		return "failing", fmt.Sprintf("attempt %d of %s %d:%d: %s", d.GetAttempts(), d.GetKind(), d.GetShard(), d.GetSeq(), describeResponse(d))
	case s.GetDeadLetters() > 0:
		return "dead_letters", "list them with `edgereel analytics deliveries --dead-letters`"
	case s.GetBehindSinceMs() != 0:
		return "behind", "if it does not catch up, make the receiver faster or select fewer kinds"
	}
	return "ok", ""
}

func describeResponse(d *edgereelv1.WebhookDelivery) string {
	switch {
	case d.GetStatus() == 0:
		return d.GetReason()
	case d.GetReason() == "":
		return fmt.Sprint(d.GetStatus())
	}
	return fmt.Sprint(d.GetStatus(), " ", d.GetReason())
}

func printWebhooks(out io.Writer, shards []webhookShardReport) error {
	if len(shards) == 0 {
		fmt.Fprintln(out, "There are no webhooks. The administrator of the analytics service configures them.")
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "WEBHOOK\tBRAND\tSHARD\tSEQ\tSKIPPED\tDEAD LETTERS\tSTATE")
	for _, s := range shards {
		if s.BehindSinceMS != 0 {
			if s.State != "behind" {
				s.State += ", behind"
			}
			s.State += " since " + clockTime(s.BehindSinceMS) + " UTC"
		}
		if s.Detail != "" {
			s.State += ": " + s.Detail
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%d\t%d\t%s\n", s.Webhook, s.Operator, s.Shard, s.Seq, s.SkippedSeqs, s.DeadLetters, s.State)
	}
	return table.Flush()
}
