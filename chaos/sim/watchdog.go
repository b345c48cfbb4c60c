package sim

import (
	"regexp"
	"runtime"
	"sync/atomic"
	"time"
)

// computing matches a running or runnable goroutine of a synctest bubble in a stack
// dump.
var computing = regexp.MustCompile(`(?m)^goroutine \d+ \[runn(ing|able)[^\]]*synctest bubble`)

// longestComputation is the factor by which Watchdog extends its timeout while a
// goroutine of the simulation is still running rather than blocked. Checking a game
// for release takes no virtual time, but can take minutes of real time on a busy
// machine.
const longestComputation = 10

// Watchdog detects a hung simulation. The simulation must call the returned pulse
// function regularly. If no pulse arrives within the limit, measured in real time,
// Watchdog passes the stacks of all goroutines to the callback and stops. It waits up
// to ten times as long if a goroutine of the simulation is busy rather than blocked.
//
// A synctest bubble's clock does not advance while a goroutine waits for a mutex. If
// the mutex's holder sleeps, the clock therefore stops forever, and only code outside
// the bubble can notice. Start and stop the watchdog outside the bubble, and set
// Config.Pulse to the pulse function.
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
