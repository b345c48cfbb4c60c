package sim

import (
	"regexp"
	"runtime"
	"sync/atomic"
	"time"
)

// computing finds a goroutine of a bubble that has work to do.
var computing = regexp.MustCompile(`(?m)^goroutine \d+ \[runn(ing|able)[^\]]*synctest bubble`)

// longestComputation is how many limits a bubble may compute without a pulse. The check of
// a game takes no virtual time, and minutes where other work has the processors.
const longestComputation = 10

// Watchdog calls hung, once and with the stacks of all goroutines, when pulse
// was not called for as long as limit, in real time. A goroutine that waits
// while it holds a mutex stops a bubble's time for good and in silence; only the
// outside notices. A bubble that computes has ten times as long. Start and stop it
// outside of the bubble, and give pulse to Config.Pulse.
func Watchdog(limit time.Duration, hung func(stacks []byte)) (pulse, stop func()) {
	var beats atomic.Int64
	done := make(chan struct{})
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		look := time.NewTicker(limit)
		defer look.Stop()
		for seen, still := int64(-1), 0; ; {
			select {
			case <-done:
				return
			case <-look.C:
			}
			if now := beats.Load(); now != seen {
				seen, still = now, 0
				continue
			}
			stacks := make([]byte, 16<<20)
			stacks = stacks[:runtime.Stack(stacks, true)]
			if still++; still == longestComputation || !computing.Match(stacks) {
				hung(stacks)
				return
			}
		}
	}()
	var once atomic.Bool
	return func() { beats.Add(1) }, func() {
		if !once.Swap(true) {
			close(done)
		}
		<-stopped
	}
}
