package members

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

func TestHealthiestFirst(t *testing.T) {
	alive := func(node string, rttMS int, status membership.Status) membership.Member {
		return membership.Member{Node: node, State: membership.StateAlive, RTT: time.Duration(rttMS) * time.Millisecond, Status: status}
	}
	members := []membership.Member{
		{Node: "suspect", State: membership.StateSuspect, RTT: time.Millisecond},
		alive("draining", 1, membership.Status{Draining: true}),
		alive("unmeasured", 0, membership.Status{}),
		alive("full", 2, membership.Status{LoadPercent: 100}),
		alive("far", 80, membership.Status{}),
		alive("busy", 10, membership.Status{LoadPercent: 60}),
		alive("near", 20, membership.Status{}),
	}
	got := healthiestFirst(strings.Fields("unknown suspect draining unmeasured full far busy near"), members)
	if want := "near busy far full unmeasured draining unknown suspect"; strings.Join(got, " ") != want {
		t.Errorf("the order is %v, want %s", got, want)
	}
}
