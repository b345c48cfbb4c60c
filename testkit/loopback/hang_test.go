package loopback

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

func waitForChannel(c <-chan struct{}) { <-c }

func TestBusyStacks_OmitIdleGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		go waitForChannel(t.Context().Done())
		synctest.Wait()
		var held sync.Mutex
		held.Lock()
		defer held.Unlock()
		go held.Lock()
		stacks := ""
		for !strings.Contains(stacks, "[sync.Mutex.Lock") {
			stacks = busyStacks()
		}
		if strings.Contains(stacks, "waitForChannel") {
			t.Errorf("an idle goroutine is listed:\n%s", stacks)
		}
	})
}
