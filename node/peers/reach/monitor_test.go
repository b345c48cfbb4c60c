package reach

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport"
)

// script responds to each probe with the next code, and then repeats the last one.
type script struct {
	codes []string
	calls int
}

func (s *script) Call(context.Context, string, string, []byte) ([]byte, error) {
	code := s.codes[min(s.calls, len(s.codes)-1)]
	s.calls++
	if code == "ok" {
		return answerClock(time.Now)
	}
	return nil, &transport.CallError{Answered: code != "silent", Code: code}
}

func TestMonitor(t *testing.T) {
	for name, tc := range map[string]struct {
		codes   []string
		packets bool
		// blocked are the reports, without repetitions.
		blocked []bool
	}{
		"packets arrive":          {[]string{codeNoWayBack}, true, []bool{false}},
		"callbacks fail":          {[]string{codeNoWayBack}, false, []bool{false, true}},
		"single callbacks fail":   {[]string{codeNoWayBack, "ok", codeNoWayBack, "ok"}, false, []bool{false}},
		"the peer is dead":        {[]string{"silent"}, false, []bool{false}},
		"the peer is overloaded":  {[]string{transport.CodeOverloaded}, false, []bool{false}},
		"the peer lacks the call": {[]string{transport.CodeNoHandler}, false, []bool{false}},
		"the address returns":     {[]string{codeNoWayBack, codeNoWayBack, "ok"}, false, []bool{false, true, false}},
		"the peer dies later":     {[]string{codeNoWayBack, codeNoWayBack, "silent"}, false, []bool{false, true, false}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				peer, packets := &script{codes: tc.codes}, uint64(1)
				var reports []bool
				Monitor{
					Calls: peer, Interval: time.Second, Peers: func() []string { return []string{"eu"} },
					InboundPackets: func(string) uint64 {
						if tc.packets {
							packets++
						}
						return packets
					},
					Report: func(_ context.Context, blocked []string) { reports = append(reports, len(blocked) > 0) },
				}.Run(ctx)
				if got := slices.Compact(reports); !slices.Equal(got, tc.blocked) {
					t.Errorf("reported %v, want %v", got, tc.blocked)
				}
				if (peer.calls == 0) != tc.packets || peer.calls > 61 {
					t.Errorf("%d probes in 60 intervals", peer.calls)
				}
			})
		})
	}
}
