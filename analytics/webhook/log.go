package webhook

import (
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// logEntries is how many deliveries with a failure, and how many without one, a shard's log keeps.
const logEntries = 100

// The outcomes of a delivery.
const (
	delivered = "delivered"
	failed    = "failed"
	setAside  = "dead_letter"
	discarded = "discarded"
)

// delivery is the stored form of edgereelv1.WebhookDelivery.
type delivery struct {
	ID       string `json:"id"`
	Kind     string `json:"kind"`
	Shard    uint32 `json:"shard"`
	Seq      uint64 `json:"seq"`
	Cursor   string `json:"cursor"`
	Outcome  string `json:"outcome"`
	Attempts uint32 `json:"attempts"`
	// Rejections counts the last attempts in a row whose status blamed the event.
	Rejections uint32    `json:"rejections,omitempty"`
	Time       time.Time `json:"time"`
	DurationMS int64     `json:"duration_ms"`
	Status     int       `json:"status,omitempty"`
	Reason     string    `json:"reason,omitempty"`
	Body       string    `json:"body,omitempty"`
}

func (d delivery) hadFailure() bool { return d.Outcome != delivered || d.Attempts > 1 }

func (d delivery) message() *edgereelv1.WebhookDelivery {
	return &edgereelv1.WebhookDelivery{
		Id: d.ID, Kind: d.Kind, Shard: d.Shard, Seq: d.Seq, Cursor: d.Cursor, Outcome: d.Outcome, Attempts: d.Attempts,
		TimeMs: d.Time.UnixMilli(), DurationMs: d.DurationMS, Status: uint32(d.Status), Reason: d.Reason, Body: d.Body,
	}
}

func logName(shard uint32) string { return fmt.Sprintf("log/%d.json", shard) }

// record adds a delivery to the log. It replaces the entry of the same event's earlier attempts,
// and successes never displace failures.
func (p *position) record(d delivery) {
	d.Body = ""
	p.log = slices.DeleteFunc(p.log, func(old delivery) bool { return old.ID == d.ID && (old.Outcome == failed || old.Outcome == setAside) })
	p.log, p.logChanged = append(p.log, d), true
	alike, oldest := 0, 0
	for i := range slices.Backward(p.log) {
		if p.log[i].hadFailure() == d.hadFailure() {
			alike, oldest = alike+1, i
		}
	}
	if alike > logEntries {
		p.log = slices.Delete(p.log, oldest, oldest+1)
	}
}
