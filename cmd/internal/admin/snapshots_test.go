package admin_test

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
	"github.com/edgereel/edgereel/internal/stall"
)

// sendingNode sends a snapshot of 60 bytes at one byte a second, and starts again after restartBytes.
type sendingNode struct {
	slowNode

	began        time.Time
	restartBytes uint64
}

func (n *sendingNode) AddVoter(context.Context, *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	sentBytes := min(uint64(time.Since(n.began)/time.Second)%n.restartBytes, 60)
	return &edgereelv1.AddVoterResponse{Voter: sentBytes == 60, SnapshotBytes: 60, SnapshotRemainingBytes: 60 - sentBytes}, nil
}

func TestJoin_WaitsWhileASnapshotAdvances(t *testing.T) {
	for restartBytes, joins := range map[uint64]bool{1000: true, 5: false, 1: false} {
		synctest.Test(t, func(t *testing.T) {
			nodes := admintest.Nodes{"a": &sendingNode{began: time.Now(), restartBytes: restartBytes}}
			c := nodes.Connect(t, "admin", "a", admin.Options{Scope: admin.AllVoters, Progress: io.Discard})
			ctx, cancel := stall.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			if _, err := c.Join(ctx, &admin.Join{Node: "d", Groups: []uint32{1}}); (err == nil) != joins {
				t.Errorf("with a restart after %d bytes: %v", restartBytes, err)
			}
		})
	}
}
