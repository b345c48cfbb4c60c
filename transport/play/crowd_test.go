package play_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/simnet"
)

// TestOpen_AllAtOnce: players who come at the same moment all get in at their first try.
func TestOpen_AllAtOnce(t *testing.T) {
	tier.CI(t)
	const players = 400
	simRig(t, func(t *testing.T, r *rig, n *simnet.Network) {
		n.SetLink("client", "node", simnet.Path{Delay: 20 * time.Millisecond}) // all as far
		var crowd sync.WaitGroup
		failed := make([]error, players)
		for i := range players {
			crowd.Go(func() {
				failed[i] = func() error {
					link, err := r.http.DialLink(t.Context(), r.addr, transport.ALPNPlay)
					if err != nil {
						return err
					}
					c, err := play.Open(t.Context(), link, play.ClientConfig{})
					if err != nil {
						return err
					}
					defer c.Close()
					_, _, err = ask(t.Context(), c, methodEcho, "", "")
					return err
				}()
			})
		}
		crowd.Wait()
		count := 0
		for _, err := range failed {
			if err != nil {
				count++
			}
		}
		if count > 0 {
			t.Errorf("%d of %d did not get in: %v", count, players, errors.Join(failed...))
		}
	})
}
