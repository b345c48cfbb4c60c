package healthpoll

import (
	"testing"
	"time"
)

// Each letter is a poll of ap, a second after the one before. It responds (.), responds only to
// us (x), does so although it is still connected (c), or responds to nobody (d).
func TestTrackLinks(t *testing.T) {
	for polls, wantDead := range map[string]bool{
		"xxxxx":                                true,
		"ccxxx":                                true,
		"xx...xxx":                             false,
		"xx.x...x":                             true,
		"xxxx":                                 false,
		"x....x":                               false,
		"xxxxx.":                               false,
		"cccccccc":                             false,
		"xxxddxxx":                             false,
		"xxxxx..............................x": false,
	} {
		var links linkState
		for i, kind := range polls {
			s := &Service{Interval: time.Second, RTT: func(string) (time.Duration, bool) { return 0, kind == 'c' }}
			us := peer{responded: true}
			if kind != 'd' {
				us.Reached = []string{"ap"}
			}
			links = s.trackLinks(links, &poll{began: time.Unix(int64(i), 0), peers: map[string]peer{"us": us, "ap": {responded: kind == '.'}}})
		}
		if (len(links.dead) > 0) != wantDead {
			t.Errorf("%s: the dead links are %v", polls, links.dead)
		}
	}
}
