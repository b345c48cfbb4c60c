package testcasino

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// drainLimit is several times the longest pause between two attempts to deliver an item.
const drainLimit = 2 * time.Minute

// Outboxes is an operator's client.
type Outboxes interface {
	ListOutbox(ctx context.Context, request *edgereelv1.ListOutboxRequest) (*edgereelv1.ListOutboxResponse, error)
}

// Pending returns the number of items in the operator's outboxes.
func Pending(ctx context.Context, operator Outboxes) (items int64, err error) {
	res, err := operator.ListOutbox(ctx, &edgereelv1.ListOutboxRequest{Limit: 1})
	if err != nil {
		return 0, fmt.Errorf("list the outbox: %w", err)
	}
	for _, total := range res.GetTotals() {
		items += total.GetItems()
	}
	return items, nil
}

// Drain waits until the operator's outboxes are empty. If that takes too long, it returns the
// number of items that are left.
func Drain(ctx context.Context, operator Outboxes) (left int64, err error) {
	for end := time.Now().Add(drainLimit); ; {
		if left, err = Pending(ctx, operator); err == nil && left == 0 || time.Now().After(end) {
			return left, err
		}
		if !wait.For(ctx, 250*time.Millisecond) {
			return left, ctx.Err()
		}
	}
}
