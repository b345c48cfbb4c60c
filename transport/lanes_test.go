package transport

import (
	"testing"
	"testing/synctest"
	"time"
)

// A trunk asks only during a burst of calls, which is when a busy LAN has long round trips.
func TestDistance_BurstsAreNotDistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for every, want := range map[time.Duration]bool{3 * time.Second: false, 100 * time.Millisecond: true} {
			var d distance
			for range 100 {
				d.observe(2*distantRTT, time.Millisecond)
				<-time.After(every)
			}
			if d.distant != want {
				t.Errorf("a long round trip every %s: distant is %t", every, d.distant)
			}
		}
	})
}
