package doctor_test

import (
	"crypto/rand"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	// playTime is the bound for a whole visit, which includes a failover.
	playTime = 10 * time.Second
	// stopTime is half of what systemd allows. A start waits 5 s for the backup target, and 5 s for
	// the files of seamless wallets.
	stopTime, startTime = 15 * time.Second, 12 * time.Second
)

// outsideThing is something that can hang. The findings are regular expressions.
type outsideThing struct {
	name     string
	hang     func(*connected)
	findings []string
}

var outsideThings = []outsideThing{
	{"log", func(c *connected) { c.hang("log") }, []string{"warning log of eu-1: its output is blocked"}},
	{"resolver", func(c *connected) { c.faults.Store("dns", nil) }, []string{"DNS of eu-1: it cannot look up"}},
	{"trace collector", func(c *connected) { c.hang("collector") }, []string{"warning traces of ..-1: the trace collector"}},
	{"scraper", func(c *connected) { c.hangScraper("eu-1"); c.hangScraper("us-1") }, []string{"warning metrics of eu-1: a scraper"}},
	{"analytics", (*connected).hangAnalytics, []string{"warning reports of ..-1: the analytics service"}},
	{"backup target", func(c *connected) { c.hangPlaces(c.backup) }, []string{"cannot check for a takeover: .* does not respond"}},
	{"archive", func(c *connected) { c.hangPlaces(c.archive) }, []string{"failed archive of eu-1: the node cannot reach it"}},
	{"key provider", func(c *connected) { c.hangPlaces(c.transit.String()) }, []string{"warning keys of ap-1: transit cannot unwrap"}},
	{"files", func(c *connected) {
		for _, name := range []string{"eu-1", "us-1"} {
			cfg := c.configs[name]
			c.hangPlaces(c.configFile(name), cfg.Identity.Cert, cfg.Identity.Key, cfg.Keys.Tokens, cfg.Analytics.SecretFile, cfg.SeamlessWallets[0].KeyFile)
		}
	}, []string{
		"failed node.yaml of eu-1: a file does not respond", "failed identity of eu-1: a file does not respond", "failed keys.tokens of eu-1: a file does not respond",
		"warning analytics.secret_file of us-1: a file does not respond", `warning seamless_wallets\[lumen\] of us-1: a file does not respond`,
	}},
}

func simulateConnected(t *testing.T, test func(*connected)) {
	t.Parallel()
	transit := httptest.NewServer(http.HandlerFunc(echoTransit))
	t.Cleanup(transit.Close)
	loopback.Simulate(t, func(t *testing.T) { test(startConnected(t, transit.URL)) })
}

func TestOutside_EverythingHangs(t *testing.T) {
	tier.CI(t)
	simulateConnected(t, func(c *connected) { c.playWhileHanging(outsideThings...) })
}

func TestLong_OutsideEachThingHangs(t *testing.T) {
	tier.Long(t)
	for _, thing := range outsideThings {
		t.Run(thing.name, func(t *testing.T) {
			simulateConnected(t, func(c *connected) { c.playWhileHanging(thing) })
		})
	}
}

// playWhileHanging loses one region and restarts a voter that the quorum needs.
func (c *connected) playWhileHanging(things ...outsideThing) {
	c.play("before")
	healthy := c.diagnosis()
	unseenKeys := c.wrapCopy(c.configs["us-1"].Keys.Seeds)
	for _, thing := range things {
		thing.hang(c)
	}
	c.play("as it hangs")
	c.faults.Store("silent "+c.address("ap-1"), nil)
	c.play("as a region fails")
	<-time.After(95 * time.Second) // every periodic task has met its thing, and has given up
	c.play("later")
	sick := c.diagnosis()
	for _, thing := range things {
		for _, finding := range thing.findings {
			if want := regexp.MustCompile(finding); !want.MatchString(sick) || want.MatchString(healthy) {
				c.t.Errorf("want %q only once it hangs; doctor said\n%s\nand then\n%s", finding, healthy, sick)
			}
		}
	}
	for thing := range c.hung.Range {
		if _, blocked := c.touched.Load(thing); !blocked {
			c.t.Errorf("nothing has waited for %s", thing)
		}
	}
	c.restart("us-1", unseenKeys)
	c.play("after the restart")
	c.faults.Clear()
	c.recover()
	<-time.After(65 * time.Second)
	c.play("after the recovery")
	if said := c.diagnosis(); regexp.MustCompile("failed|DNS of|keys of|log of|traces of|a file").MatchString(said) {
		c.t.Errorf("after the recovery, doctor says\n%s", said)
	}
}

// restart installs a seed key file whose data key is not cached, so that the start needs a provider.
func (c *connected) restart(name, unseenKeys string) {
	cfg := c.configs[name]
	_, lacksOwnFiles := c.hung.Load(cfg.Identity.Cert)
	c.within(stopTime, "a reload", func() {
		if err := c.running[name].Reload(); errors.Is(err, stall.ErrHangs) != lacksOwnFiles {
			c.t.Errorf("the reload returned %v", err)
		}
	})
	c.within(stopTime, "the stop", func() { c.stop(name) })
	c.must(os.Rename(unseenKeys, cfg.Keys.Seeds))
	if lacksOwnFiles {
		c.within(startTime, "a start without a certificate", func() {
			if err := c.start(name); err == nil || !strings.Contains(err.Error(), cfg.Identity.Cert+" does not respond") {
				c.t.Fatalf("the start returned %v", err)
			}
		})
		for _, needed := range []string{cfg.Identity.Cert, cfg.Identity.Key, cfg.Keys.Tokens} {
			c.release(needed)
		}
	}
	c.within(startTime, "the start", func() { c.must(c.start(name)) })
}

// TestOutside_RenewedFiles compares the verdict of doctor with a real start.
func TestOutside_RenewedFiles(t *testing.T) {
	tier.CI(t)
	simulateConnected(t, func(c *connected) {
		cfg := c.configs["us-1"]
		write := func(text string) func(string) error {
			return func(path string) error { return os.WriteFile(path, []byte(text), 0o600) }
		}
		otherCertificate, err := os.ReadFile(c.configs["eu-1"].Identity.Cert)
		c.must(err)
		otherDirectory, err := seeds.NewDirectory(rand.Reader)
		c.must(err)
		for _, row := range []struct {
			path    string
			renew   func(path string) error
			finding string
		}{
			{cfg.Identity.Cert, write(string(otherCertificate)), "failed identity"},
			{cfg.Identity.CA, os.Remove, "failed identity"},
			{cfg.Keys.Tokens, func(path string) error { return os.Chmod(path, 0o644) }, "failed keys.tokens"},
			{cfg.Keys.Directory, otherDirectory.Save, "failed keys.directory"},
			{cfg.Analytics.SecretFile, write("short"), "warning analytics.secret_file"},
			{cfg.SeamlessWallets[0].KeyFile, write("two words"), "warning seamless_wallets[lumen]"},
			{cfg.Analytics.SecretFile, write(rand.Text() + rand.Text()), ""},
		} {
			original, err := os.ReadFile(row.path)
			c.must(errors.Join(err, row.renew(row.path)))
			<-time.After(11 * time.Second)
			said := c.diagnosis()
			if found := regexp.MustCompile("(?m)^(.*) of us-1: a file is missing or invalid").FindStringSubmatch(said); append(found, "", "")[1] != row.finding {
				c.t.Errorf("%s: want %q, but doctor says\n%s", row.path, row.finding, said)
			}
			c.stop("us-1")
			err = c.start("us-1")
			if (err != nil) != strings.HasPrefix(row.finding, "failed") {
				c.t.Errorf("%s: doctor said %q, but the start returned %v", row.path, row.finding, err)
			}
			c.must(errors.Join(os.WriteFile(row.path, original, 0o600), os.Chmod(row.path, 0o600)))
			if err != nil {
				c.must(c.start("us-1"))
			}
		}
	})
}
