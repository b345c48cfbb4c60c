package experiment

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
)

func TestBackground(t *testing.T) {
	s, _, err := scenario.Ready("kill-one-region")
	if err != nil {
		t.Fatal(err)
	}
	from := client.Node{Name: us, Region: "us-east"}
	for _, tc := range []struct {
		to   client.Node
		want links.Background
	}{
		{client.Node{Name: ap, Region: "ap-south"}, links.Background{Delay: 105 * time.Millisecond, Jitter: 2 * time.Millisecond, Loss: 0.001, BandwidthMbit: 50}},
		{client.Node{Name: links.Players, Region: "eu-west"}, links.Background{Delay: 40 * time.Millisecond}},
		{client.Node{Name: "us-east-2", Region: "us-east"}, links.Background{}},
	} {
		if there, back := background(s.Target, from, tc.to), background(s.Target, tc.to, from); there != tc.want || back != tc.want {
			t.Errorf("%s: got %+v and %+v, want %+v", tc.to.Name, there, back, tc.want)
		}
	}
}
