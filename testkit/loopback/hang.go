package loopback

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// watchForHang ends the test binary if a simulation takes far longer than any should. The timeout
// of "go test" comes much later, and buries the cause among thousands of idle goroutines.
func watchForHang(test string) *time.Timer {
	limit := tier.Size(12*time.Minute, 4*time.Hour)
	return time.AfterFunc(limit, func() {
		debug.SetTraceback("single")
		panic(fmt.Sprintf("%s has run for %v. These goroutines keep virtual time from advancing:\n\n%s", test, limit, busyStacks()))
	})
}

// busyStacks returns the stacks of the goroutines in bubbles that are not durably blocked.
func busyStacks() string {
	all := make([]byte, 64<<20)
	var busy []string
	for stack := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if state, _, _ := strings.Cut(stack, "\n"); strings.Contains(state, "synctest bubble") && !strings.Contains(state, "(durable)") {
			busy = append(busy, stack)
		}
	}
	return strings.Join(busy, "\n\n")
}
