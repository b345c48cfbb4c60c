package cli

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// slowNode is node a of a cluster whose changes take time. It is reached without a network.
type slowNode struct {
	edgereelv1connect.UnimplementedClusterServiceHandler

	// A mute node gives no status. No voter is removed before elected.
	mute    bool
	elected time.Time
	steps   atomic.Uint64
	drained atomic.Value

	statusErr error
	shardIDs  []uint32
}

func (n *slowNode) Status(ctx context.Context, _ *edgereelv1.StatusRequest) (*edgereelv1.StatusResponse, error) {
	if n.statusErr != nil {
		return nil, n.statusErr
	}
	if n.mute {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &edgereelv1.StatusResponse{
		Node: "a", ShardIds: n.shardIDs, Registry: &edgereelv1.RegistryStatus{Leader: "b"},
		Shards: []*edgereelv1.ShardStatus{{Shard: 1, Leader: "b"}, {Shard: 2, Leader: "a"}, {Shard: 3, Leader: "b"}},
	}, nil
}

func (n *slowNode) Drain(_ context.Context, req *edgereelv1.DrainRequest) (*edgereelv1.DrainResponse, error) {
	n.drained.Store(req.GetNode())
	return &edgereelv1.DrainResponse{}, nil
}

// AddVoter gets ten entries further with every second call.
func (n *slowNode) AddVoter(context.Context, *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	acked := n.steps.Add(1) / 2 * 10
	return &edgereelv1.AddVoterResponse{Voter: acked == 20, AckedIndex: acked, LastIndex: 20}, nil
}

func (n *slowNode) RemoveVoter(context.Context, *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	if time.Now().Before(n.elected) {
		return nil, api.Refuse("no_leader", "the group has no leader now")
	}
	return &edgereelv1.RemoveVoterResponse{}, nil
}

func (n *slowNode) RoundTrip(req *http.Request) (*http.Response, error) {
	server, answer := connect.NewServer(api.Effects()), httptest.NewRecorder()
	edgereelv1connect.RegisterClusterServiceHandler(server, n)
	api.Handler(server).ServeHTTP(answer, req)
	return answer.Result(), nil
}

func (*slowNode) Probe(context.Context, string) (time.Duration, error) { return time.Millisecond, nil }
func (*slowNode) Close() error                                         { return nil }

// says makes a change that has to succeed, and gives what it printed on the way.
func (n *slowNode) says(t *testing.T, change func(h *changer) error) string {
	t.Helper()
	c, err := client.New(t.Context(), client.Config{Nodes: []client.Node{{Name: "a", Address: "a:1"}}, HTTP: n})
	if err != nil {
		t.Fatal(err)
	}
	defer closeClient(c)
	var said strings.Builder
	if err := change(&changer{file: &clusterfile.File{Nodes: []clusterfile.Node{{Node: "a"}}}, c: c, err: &said}); err != nil {
		t.Fatalf("%v after %q", err, &said)
	}
	return said.String()
}

func TestDrain_SaysWhatItWaitsFor(t *testing.T) {
	for _, test := range []struct {
		node string
		mute bool
		want string
	}{
		{"a", false, "waiting for a to transfer leadership of shard 2\n"},
		{"b", false, "waiting for b to transfer leadership of shard 1, shard 3, the release registry\n"},
		{"c", false, "waiting for c to stop accepting new players; it is not known to lead any group\n"},
		{"b", true, "waiting for b to transfer leadership; no node has reported which groups it leads\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			// The time is the bubble's: only waits use it up.
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			n := &slowNode{mute: test.mute}
			if said := n.says(t, func(h *changer) error { return h.drain(ctx, test.node) }); said != test.want || n.drained.Load() != test.node {
				t.Errorf("it drains %v and says %q, want %q", n.drained.Load(), said, test.want)
			}
		})
	}
}

func TestDecommission_SaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := (&slowNode{elected: time.Now().Add(time.Minute)}).says(t, func(h *changer) error {
			_, err := h.voters().Remove(t.Context(), 1, "c")
			return err
		})
		if !strings.HasPrefix(said, "waiting: ") || strings.Count(said, "the group has no leader now") != 1 {
			t.Errorf("it says %q", said)
		}
	})
}

func TestReplace_SaysWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		said := (&slowNode{}).says(t, func(h *changer) error {
			_, err := h.voters().Add(t.Context(), 1, "d", "")
			return err
		})
		if said != "shard 1: d has replicated 0 of 20 entries\nshard 1: d has replicated 10 of 20 entries\n" {
			t.Errorf("it says %q", said)
		}
	})
}

func TestPause_SaysHowToActivate(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var said, final strings.Builder
	h := &changer{err: &said}
	err := h.pause(ctx, &retry{&client.Error{Effect: client.NotAppliedRetryable, Code: "not_activated", Hint: "Activate."}})
	if !strings.Contains(said.String(), "Activate.") {
		t.Errorf("the progress has no hint: %s", &said)
	}
	report(&final, err, "", false)
	if want := "edgereel: not_applied_retryable: timed out; run the command again to continue: not_activated\n  Activate.\n"; final.String() != want {
		t.Errorf("the error is %q, want %q", &final, want)
	}
}
