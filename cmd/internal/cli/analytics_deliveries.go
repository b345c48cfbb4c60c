package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// deliveriesPerPage is the most that ListWebhookDeliveries returns.
const deliveriesPerPage = 200

type analyticsDeliveries struct {
	oneWebhookFlags
	Failed      bool   `help:"Omit the deliveries that succeeded at once." xor:"list"`
	DeadLetters bool   `help:"List the events that were set aside." xor:"list"`
	Limit       uint32 `help:"Print at most this many; 0 prints all." default:"50" placeholder:"N"`
}

type deliveriesReport struct {
	Schema     int              `json:"schema"`
	Deliveries []deliveryReport `json:"deliveries"`
	// More is true if --limit has cut the list.
	More bool `json:"more"`
}

type deliveryReport struct {
	// ID is the event's id, and the header `webhook-id`.
	ID     string `json:"id"`
	Kind   string `json:"kind"`
	Shard  uint32 `json:"shard"`
	Seq    uint64 `json:"seq"`
	Cursor string `json:"cursor"`
	// Outcome is `delivered`, `failed`, `dead_letter` or `discarded`.
	Outcome  string `json:"outcome"`
	Attempts uint32 `json:"attempts"`
	// TimeMS is the time of the last attempt.
	TimeMS     int64 `json:"time_ms"`
	DurationMS int64 `json:"duration_ms"`
	// Status is the HTTP status, or 0 without a response.
	Status uint32 `json:"status"`
	// Reason is the start of a failure's response, or the kind of network error.
	Reason string `json:"reason,omitempty"`
	// Body is the request of a dead letter.
	Body json.RawMessage `json:"body,omitempty"`
}

func (*analyticsDeliveries) Help() string {
	return `Prints the newest deliveries first. For each shard, the log keeps the last 100 with
a failure and the last 100 without one. With --json, dead letters have their body.

Examples:

  edgereel analytics deliveries --webhook acme --failed
  edgereel analytics deliveries --webhook acme --dead-letters --json`
}

// Run prints the deliveries.
func (c *analyticsDeliveries) Run(ctx context.Context, std *streams, service Analytics) error {
	var all []*edgereelv1.WebhookDelivery
	req := &edgereelv1.ListWebhookDeliveriesRequest{Webhook: c.Webhook, DeadLetters: c.DeadLetters, OnlyFailed: c.Failed, Limit: deliveriesPerPage}
	err := c.with(ctx, service, func(webhooks webhookAPI) error {
		for {
			if c.Limit > 0 {
				req.Limit = min(deliveriesPerPage, c.Limit-uint32(len(all)))
			}
			res, err := webhooks.ListWebhookDeliveries(ctx, req)
			all, req.PageToken = append(all, res.GetDeliveries()...), res.GetNextPageToken()
			if err != nil || req.GetPageToken() == "" || c.Limit > 0 && len(all) >= int(c.Limit) {
				return err
			}
		}
	})
	if err != nil {
		return err
	}
	report := deliveriesReport{Schema: 1, Deliveries: []deliveryReport{}, More: req.GetPageToken() != ""}
	if !c.JSON {
		return printDeliveries(std.out, all, report.More)
	}
	for _, d := range all {
		report.Deliveries = append(report.Deliveries, deliveryReport{
			d.GetId(), d.GetKind(), d.GetShard(), d.GetSeq(), d.GetCursor(), d.GetOutcome(), d.GetAttempts(),
			d.GetTimeMs(), d.GetDurationMs(), d.GetStatus(), d.GetReason(), json.RawMessage(d.GetBody()),
		})
	}
	return printJSON(std.out, report)
}

func printDeliveries(out io.Writer, deliveries []*edgereelv1.WebhookDelivery, more bool) error {
	if len(deliveries) == 0 {
		fmt.Fprintln(out, "There are no such deliveries.")
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TIME (UTC)\tID\tEVENT\tKIND\tOUTCOME\tATTEMPTS\tRESPONSE")
	for _, d := range deliveries {
		fmt.Fprintf(table, "%s\t%s\t%d:%d\t%s\t%s\t%d\t%s\n",
			clockTime(d.GetTimeMs()), d.GetId(), d.GetShard(), d.GetSeq(), d.GetKind(), d.GetOutcome(), d.GetAttempts(), describeResponse(d))
	}
	if more {
		fmt.Fprintln(table, "There are more; raise --limit.")
	}
	return table.Flush()
}
