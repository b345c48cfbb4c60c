package gateway

import (
	"context"
	"errors"
	"testing"

	"connectrpc.com/connect/v2"
)

type refusalCount int

func (n *refusalCount) Refused(_, _ string) { *n++ }

// Refusals count against the error budget, and can stop a rolling upgrade.
func TestCount_LeavingAStreamIsNoRefusal(t *testing.T) {
	var refused refusalCount
	g := &Gateway{cfg: Config{Metrics: &refused}}
	serve := g.count(func(context.Context, connect.Spec, connect.ServerStream) error { return errors.New("ended") })
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	for range 2 {
		if serve(ctx, connect.Spec{StreamType: connect.StreamTypeServer}, nil) == nil || refused != 1 {
			t.Errorf("%d refusals are counted after %v", refused, ctx.Err())
		}
		leave()
	}
}
