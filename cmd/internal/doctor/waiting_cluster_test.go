package doctor_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Two of five voters cannot check a disk, so the first process of us-1 never finishes starting,
// and the second is neither admitted nor told to exit.
func TestDoctor_NamesAWaitingProcess(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, []string{"eu-1", "eu-2", "us-1", "us-2", "ap-1"})
		for _, name := range c.voters[1:] {
			c.stop(name)
		}
		second := c.configs["us-1"]
		second.Data, second.Addresses = t.TempDir(), config.Addresses{Public: "127.0.0.1:7100", Mesh: "127.0.0.1:7100", Admin: "127.0.0.1:7101"}
		c.must(os.CopyFS(second.Data, os.DirFS(c.configs["us-1"].Data)))
		c.configs["second"] = second
		await := func(text string, present bool) {
			t.Helper()
			poll.Schedule{Limit: 30 * time.Second, Interval: time.Second}.NoError(t, "doctor's verdict on "+text, func() error {
				if _, _, said := c.main("doctor", "--json", "--cluster", c.file); strings.Contains(said, text) != present {
					return errors.New(said)
				}
				return nil
			})
		}
		c.must(c.start("us-1"))
		await("process of us-1", false)
		c.must(c.start("second"))
		await("the waiting one calls from 127.0.0.1:7100", true)
		<-time.After(15 * time.Second) // longer than the report of one attempt lasts
		c.want(10, "process of us-1", "doctor")
		c.stop("second")
		await("process of us-1", false)
	})
}
