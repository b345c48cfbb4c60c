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

// Watchdog detects a hung simulation. If pulse is not called within limit, measured in
// real time, it calls hung once with the stacks of all goroutines. The limit is ten
// times as long while a goroutine of the simulation is still running.
//
// A synctest bubble's clock does not advance while a goroutine waits for a mutex. If
// the mutex's holder sleeps, the clock therefore stops forever, and only code outside
// the bubble can notice. Start and stop the watchdog outside the bubble, and pass
// pulse as Config.Pulse.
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
