package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type analyticsReplay struct {
	oneWebhookFlags
	After string `help:"The cursor of a delivered message, or SHARD:SEQ." placeholder:"CURSOR" xor:"position"`
	Since string `help:"Repeat all shards from this time: 2026-11-01T08:30:00Z or \"2h ago\"." placeholder:"TIME" xor:"position"`
}

type webhookReplayReport struct {
	Schema   int    `json:"schema"`
	Webhook  string `json:"webhook"`
	Shard    uint32 `json:"shard"`
	AfterSeq uint64 `json:"after_seq"`
}

func (*analyticsReplay) Help() string {
	return `The messages keep their ids, and new events wait behind them. --after moves one
shard, and a later cursor skips events, such as one that the receiver always
rejects. With --config, the service may be stopped.

Examples:

  edgereel analytics replay --webhook acme --since "2h ago"
  edgereel analytics replay --config analytics.yaml --webhook acme --after 1:0`
}

// Run requests the replay.
func (c *analyticsReplay) Run(ctx context.Context, std *streams, service Analytics) (err error) {
	req := &edgereelv1.ReplayWebhookRequest{Webhook: c.Webhook, After: c.After}
	if c.After == "" && c.Since == "" {
		return usage("specify --since TIME or --after CURSOR")
	}
	if c.Since != "" {
		if req.SinceMs, err = parseTimeMS("--since", c.Since, time.Now()); err != nil {
			return err
		}
		req.SinceMs = max(req.GetSinceMs(), 1)
	} else if _, err := analytics.ParsePosition(c.After); err != nil {
		return usage("--after must be the cursor of a message, or SHARD:SEQ")
	}
	return c.with(ctx, service, func(webhooks webhookAPI) error {
		res, err := webhooks.ReplayWebhook(ctx, req)
		if err != nil {
			return err
		}
		if len(res.GetShards()) == 0 {
			noteNoChange(ctx)
			fmt.Fprintf(std.err, "Webhook %s has passed no event since then.\n", c.Webhook)
		}
		for _, s := range res.GetShards() {
			if noteChange(ctx); !c.JSON {
				fmt.Fprintf(std.out, "Webhook %s continues after sequence %d of shard %d.\n", c.Webhook, s.GetSeq(), s.GetShard())
			} else if err := printJSON(std.out, webhookReplayReport{1, c.Webhook, s.GetShard(), s.GetSeq()}); err != nil {
				return err
			}
		}
		return nil
	})
}

type analyticsRedeliver struct {
	oneWebhookFlags
	ID      []string `help:"The dead letter's id. May be repeated." placeholder:"ID" required:"" xor:"which"`
	All     bool     `help:"All dead letters." required:"" xor:"which"`
	Discard bool     `help:"Delete them instead of sending them."`
}

type redeliverReport struct {
	Schema  int    `json:"schema"`
	Webhook string `json:"webhook"`
	// DeadLetters is how many will be sent or discarded.
	DeadLetters uint32 `json:"dead_letters"`
}

func (*analyticsRedeliver) Help() string {
	return `The running service sends each dead letter once more, starting within a minute. One
that fails again remains a dead letter. They arrive after later events of their
wallets, so compare wallet_seq before you apply one.

Examples:

  edgereel analytics redeliver --webhook acme --all
  edgereel analytics redeliver --webhook acme --id ID --discard`
}

// Run requests the deliveries.
func (c *analyticsRedeliver) Run(ctx context.Context, std *streams, service Analytics) error {
	return c.with(ctx, service, func(webhooks webhookAPI) error {
		res, err := webhooks.ResolveDeadLetters(ctx, &edgereelv1.ResolveDeadLettersRequest{Webhook: c.Webhook, Ids: c.ID, All: c.All, Discard: c.Discard})
		if err != nil {
			return err
		}
		if noteChange(ctx); c.JSON {
			return printJSON(std.out, redeliverReport{1, c.Webhook, res.GetDeadLetters()})
		}
		action := "sent again"
		if c.Discard {
			action = "discarded"
		}
		fmt.Fprintf(std.out, "Dead letters that will be %s: %d. `edgereel analytics deliveries --webhook %s --failed` shows the outcome.\n", action, res.GetDeadLetters(), c.Webhook)
		return nil
	})
}

type analyticsResume struct{ oneWebhookFlags }

type resumeReport struct {
	Schema  int    `json:"schema"`
	Webhook string `json:"webhook"`
}

func (*analyticsResume) Help() string {
	return `Enables a webhook whose receiver has responded with status 410, and ends a wait for
Retry-After. Delivery continues where it stopped, so no event is lost.

Example:

  edgereel analytics resume --webhook acme`
}

// Run resumes the webhook.
func (c *analyticsResume) Run(ctx context.Context, std *streams, service Analytics) error {
	return c.with(ctx, service, func(webhooks webhookAPI) error {
		if _, err := webhooks.ResumeWebhook(ctx, &edgereelv1.ResumeWebhookRequest{Webhook: c.Webhook}); err != nil {
			return err
		}
		if noteChange(ctx); c.JSON {
			return printJSON(std.out, resumeReport{1, c.Webhook})
		}
		fmt.Fprintf(std.out, "Webhook %s continues within a minute.\n", c.Webhook)
		return nil
	})
}
