package doctor_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestDeadLink_DoctorBlamesOnlyTheLink(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		<-time.After(25 * time.Second) // the leaders go home
		c.inject("cut off one way", "eu-1", "ap-1")
		c.inject("cut off one way", "ap-1", "eu-1")
		<-time.After(12 * time.Second)
		c.match(c.doctor(), "ap-1 cannot call eu-1, eu-1 cannot call ap-1", "!registry", "!join it again", "!node (eu|us|ap)-1")
	})
}
