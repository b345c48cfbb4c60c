package membership_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

type logLines struct {
	mu    sync.Mutex
	lines []string
}

func (l *logLines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(p))
	return len(p), nil
}

func (l *logLines) take() (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines, l.lines = l.lines, nil
	return lines
}

func TestSim_LostProbesAreHarmless(t *testing.T) {
	tier.CI(t)
	for _, path := range []simnet.Path{
		{Delay: 105 * time.Millisecond, Jitter: 5 * time.Millisecond, Loss: 0.001},
		{Delay: 150 * time.Millisecond, Jitter: 5 * time.Millisecond, Loss: 0.02},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log logLines
			network, c := simulatedNetwork(t, 1, path)
			c.log = slog.New(slog.NewTextHandler(&log, nil))
			var nodes []*node
			for _, peer := range c.book {
				nodes = append(nodes, c.open(peer.Node, network.AddHost(peer.Node).String()+":7400"))
			}
			for _, n := range nodes {
				allSee(t, 15*time.Second, nodes, n.name, membership.StateAlive)
			}
			log.take()
			for range 3000 {
				for _, n := range nodes {
					if counts := n.members.Counts(); counts["alive"] != len(nodes) {
						t.Errorf("loss %v: %s sees %v", path.Loss, n.name, counts)
					}
				}
				<-time.After(100 * time.Millisecond)
			}
			if path.Loss > 0.01 {
				return // such a link deserves an occasional warning
			}
			for _, line := range log.take() {
				t.Errorf("loss %v: %s", path.Loss, strings.TrimSpace(line))
			}
		})
	}
}
