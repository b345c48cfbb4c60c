package transport

import (
	"crypto/tls"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// Goroutines that compute, such as those that compress or hash, must not keep a small crowd out.
func TestPublic_AdmitsACrowdWhileComputing(t *testing.T) {
	tier.Long(t)
	const players = 200
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for _, workers := range []int{0, 2, 4, 16} {
		t.Run(fmt.Sprint(workers, " workers"), func(t *testing.T) {
			ca := newTestCA(t, "test")
			udp, tcp := publicPair(t)
			servePublic(t, ca, udp, tcp, echo)
			cfg := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: ca.credentials("reader", RoleOperator).Roots()}
			var stop atomic.Bool
			var computing, crowd sync.WaitGroup
			for range workers {
				computing.Go(func() {
					for !stop.Load() {
					}
				})
			}
			var failed atomic.Int32
			start := time.Now()
			for range players {
				crowd.Go(func() {
					conn, err := (&tls.Dialer{Config: cfg}).DialContext(t.Context(), "tcp", tcp.Addr().String())
					if err != nil {
						failed.Add(1)
						return
					}
					conn.Close()
				})
			}
			crowd.Wait()
			t.Logf("the handshakes took %s", time.Since(start))
			stop.Store(true)
			computing.Wait()
			if n := failed.Load(); n > 0 {
				t.Errorf("%d of %d handshakes failed", n, players)
			}
		})
	}
}
