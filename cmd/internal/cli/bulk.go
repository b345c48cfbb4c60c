package cli

import (
	"cmp"
	"context"
	"time"
)

// bulkCalls is how many calls a command keeps in flight if each concerns one wallet. It hides the
// round trip between distant regions, and is what one connection to a node admits.
const bulkCalls = 128

// inWindow calls send for each part, until one fails. It is for parts that are much work for the
// cluster. It sends more of them at once while that does not slow them down, so distance costs
// little, and a busy cluster gets no long queue in front of its players.
func inWindow[Part any](ctx context.Context, parts []Part, send func(Part) error) (failed error) {
	const maxWindow, slow = 24, 3 * time.Second // a node gives up after 5 s
	type result struct {
		took time.Duration
		err  error
	}
	results, fastest := make(chan result), slow
	for window, inFlight := 1, 0; ; inFlight-- {
		for ; len(parts) > 0 && inFlight < window && failed == nil; parts, inFlight = parts[1:], inFlight+1 {
			if failed = ctx.Err(); failed != nil {
				break
			}
			go func(part Part) {
				began := time.Now()
				err := send(part)
				results <- result{time.Since(began), err}
			}(parts[0])
		}
		if inFlight == 0 {
			return failed
		}
		r := <-results
		failed, fastest = cmp.Or(failed, r.err), min(fastest, r.took)
		if r.took <= min(3*fastest, slow) {
			window = min(window+1, maxWindow)
		} else {
			window = max(window-1, 1)
		}
	}
}
