package webhook

import (
	"testing"
	"time"
)

func TestHold_IgnoresAPauseDatedByAFastClock(t *testing.T) {
	for ahead, holds := range map[time.Duration]bool{0: true, 30 * 24 * time.Hour: false} {
		p := position{state: state{RetryAfter: parseRetryAfter("60", time.Now().Add(ahead))}}
		if err := p.hold(); (err != nil) != holds {
			t.Errorf("a pause of a minute, stored by a clock that is %s ahead: %v", ahead, err)
		}
	}
}
