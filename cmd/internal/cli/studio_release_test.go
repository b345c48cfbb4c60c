package cli

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// silentUntil is a cluster whose second shard answers from that time on.
type silentUntil time.Time

func (s silentUntil) Release(context.Context, string, string) (*edgereelv1.GetReleaseResponse, error) {
	found := &edgereelv1.GetReleaseResponse{
		Release: &edgereelv1.Release{State: "rolled_back"},
		Shards:  []*edgereelv1.ShardRelease{{Shard: 1, LiveVersion: "1.0.0", Enabled: true}},
	}
	if time.Now().Before(time.Time(s)) {
		found.SilentShards = []uint32{2}
	} else {
		found.Shards = append(found.Shards, &edgereelv1.ShardRelease{Shard: 2, LiveVersion: "1.0.0", Enabled: true})
	}
	return found, nil
}

// A shard that does not answer may still run the release that was taken back.
func TestMove_WaitsForSilentShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := silentUntil(time.Now().Add(90 * time.Second))
		asked := &edgereelv1.MoveReleaseRequest{Version: "1.1.0", To: "rolled_back"}
		var m moveFlags
		if _, err := m.await(t.Context(), &streams{err: io.Discard}, cluster, asked, 1, time.Minute); err == nil || !strings.Contains(err.Error(), "waiting for 2") {
			t.Errorf("while shard 2 is silent: %v", err)
		}
		if shards, err := m.await(t.Context(), &streams{err: io.Discard}, cluster, asked, 1, time.Minute); err != nil || len(shards) != 2 {
			t.Errorf("once it answers: %v, %v", shards, err)
		}
	})
}

// listsNoShard is a node that no shard's leader answers.
type listsNoShard struct{ release *edgereelv1.Release }

func (l listsNoShard) Release(context.Context, string, string) (*edgereelv1.GetReleaseResponse, error) {
	return &edgereelv1.GetReleaseResponse{Release: l.release}, nil
}

// An empty list of shards ends the wait only for a release that no shard can have.
func TestMove_NoShardListed(t *testing.T) {
	for history, done := range map[string]bool{
		"checked retired": true, "approved live retired": false, "approved canary rolled_back": false, "canary rolled_back approved retired": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &edgereelv1.Release{}
			for _, r.State = range strings.Fields(history) {
				r.History = append(r.History, &edgereelv1.ReleaseStep{State: r.GetState()})
			}
			var m moveFlags
			_, err := m.await(t.Context(), &streams{err: io.Discard}, listsNoShard{r}, &edgereelv1.MoveReleaseRequest{To: r.GetState()}, 0, time.Minute)
			if (err == nil) != done {
				t.Errorf("%s: %v", history, err)
			}
		})
	}
}

func TestRelease_NamesSilentShards(t *testing.T) {
	r := newReleaseReport(exampleRelease(), nil)
	r.SilentShards = []uint32{2, 3}
	var out strings.Builder
	if err := r.print(&out); err != nil || !strings.Contains(out.String(), "No leader responded for shards [2 3]") {
		t.Errorf("%v:\n%s", err, &out)
	}
}
