package node_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestEligibility_PeersCountAnUnreachableAddress(t *testing.T) {
	tier.CI(t)
	withPods(t, 3, func(t *testing.T, p *pods) {
		series := regexp.MustCompile(`edgereel_peer_address_failures_total\{peer="` + p.configs[2].Node + `"\} \d+`)
		scrape := func() string {
			response := httptest.NewRecorder()
			p.ready[0].ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
			return series.FindString(response.Body.String())
		}
		p.start(t, 0, 1, 2)
		for _, state := range []simnet.ForwarderState{simnet.Forwarding, simnet.Dropping, simnet.Refusing, simnet.Forwarding} {
			p.network.SetForwarder(p.configs[2].Node, state)
			<-time.After(5 * time.Second)
			before := scrape()
			<-time.After(3 * time.Second) // the time between doctor's two readings
			if after := scrape(); (after == before) != (state == simnet.Forwarding) {
				t.Errorf("forwarder state %d: %q, then %q", state, before, after)
			}
		}
	})
}

func TestEligibility_DrainSkipsTheUnreachableVoter(t *testing.T) {
	tier.CI(t)
	for offset := 1; offset <= 2; offset++ {
		withPods(t, 3, func(t *testing.T, p *pods) {
			p.start(t, 0, 1, 2)
			<-time.After(5 * time.Second)
			leader := p.leader(t)
			unreachable := (leader + offset) % 3
			p.network.SetForwarder(p.configs[unreachable].Node, simnet.Dropping)
			<-time.After(8 * time.Second)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			must(t, p.nodes[leader].Drain(ctx))
			if next := p.leader(t); next == leader || next == unreachable {
				t.Errorf("node %d leads; %d was drained and %d is unreachable", next, leader, unreachable)
			}
		})
	}
}

func TestReadiness_EdgeAcrossAnOutage(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		p.start(t, 0, 2)
		p.await(t, 2, http.StatusOK, "")
		must(t, p.nodes[0].Close())
		<-time.After(2 * time.Minute)
		p.await(t, 2, http.StatusServiceUnavailable, "")
		p.network.SetForwarder(p.configs[0].Node, simnet.Dropping)
		p.start(t, 0)
		p.await(t, 2, http.StatusOK, "")
	})
}

// leader allows the shard fifteen virtual seconds to have a leader, and returns it.
func (p *pods) leader(t *testing.T) (i int) {
	t.Helper()
	poll.Schedule{Limit: 15 * time.Second, Interval: 100 * time.Millisecond}.Until(t, "a leader of the shard", func() bool {
		i = slices.IndexFunc(p.nodes, func(n *node.Node) bool { return n.Group(1).Leads() })
		return i >= 0
	})
	return i
}
