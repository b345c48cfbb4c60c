package admin_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// The deadline can cut short the attempt on any of the three nodes.
func TestUntil_ADeadlineKeepsTheCause(t *testing.T) {
	for refusals := 1; refusals <= 4; refusals++ {
		synctest.Test(t, func(t *testing.T) {
			c, attempts := newMembers().Connect(t, "admin", "a", admin.Options{}), 0
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := c.Until(ctx, func(*client.NodeCaller) (bool, error) {
				if attempts++; attempts <= refusals {
					return false, &client.Error{Effect: client.NotAppliedRetryable, Code: "unavailable", Err: errors.New("the disk is full")}
				}
				<-ctx.Done()
				return false, &client.Error{Effect: client.Unknown, Code: client.CodeNoAnswer, Err: ctx.Err()}
			})
			call, ok := errors.AsType[*client.Error](err)
			if !ok || call.Effect != client.Unknown || !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("after %d refusals, the outcome is not unknown: %v", refusals, err)
			}
			if text := err.Error(); !strings.Contains(text, "the disk is full") || strings.Count(text, "deadline") != 1 || strings.Contains(text, "not_applied") {
				t.Errorf("after %d refusals, the error is %q", refusals, text)
			}
		})
	}
}
