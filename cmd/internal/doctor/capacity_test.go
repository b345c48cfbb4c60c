package doctor_test

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/testkit/loopback"
)

// referenceRow has a ceiling's name, limit and way out.
var referenceRow = regexp.MustCompile("(?m)^\\| `(\\w+)` \\| ([^|]+) \\| [^|]+ \\| ([^|]+)\\. \\|$")

// limitOf reads a limit of the reference. It returns 0 for one that is not a number.
func limitOf(text string) float64 {
	if exponent, is := strings.CutPrefix(text, "2^"); is {
		text = "0x1p" + exponent
	}
	text, mebibytes := strings.CutSuffix(strings.ReplaceAll(text, ",", ""), " MiB")
	limit, _ := strconv.ParseFloat(text, 64)
	if mebibytes {
		return limit * (1 << 20)
	}
	return limit
}

// checkReference compares the reference with the list of ceilings, and with a voter's metrics.
func checkReference(t *testing.T, metrics string) {
	page, err := os.ReadFile("../../../docs/reference/hosts.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "### Limits that fill up")
	section, _, _ = strings.Cut(section, "\n#")
	measured := map[string]float64{}
	for _, series := range regexp.MustCompile(`(?m)^edgereel_capacity_limit\{ceiling="(\w+)".* (\S+)$`).FindAllStringSubmatch(metrics, -1) {
		measured[series[1]] = limitOf(series[2])
	}
	rows, all := referenceRow.FindAllStringSubmatch(section, -1), capacity.All()
	if len(rows) != len(all) || len(measured) != len(all) {
		t.Fatalf("there are %d ceilings, but the reference has %d, and a voter measures %d: %v", len(all), len(rows), len(measured), measured)
	}
	for i, c := range all {
		id, limit, wayOut := rows[i][1], limitOf(rows[i][2]), rows[i][3]
		sameLimit := limit == measured[c.ID] || c == capacity.Disk
		if id != c.ID || measured[c.ID] == 0 || !sameLimit || !strings.EqualFold(wayOut, c.WayOut) {
			t.Errorf("%+v has the limit %.0f, but the reference says: %s", c, measured[c.ID], rows[i][0])
		}
	}
}

func TestCapacity_WarnsFromFourFifthsOfEachListedLimit(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		file, err := clusterfile.Read(c.file)
		c.must(err)
		cfg, err := file.ClientConfig()
		c.must(err)
		connected, err := client.New(loopback.Context(t), cfg)
		c.must(err)
		defer connected.Close()
		warningsAfter := func(keys int) (warnings []string) {
			for range keys {
				public, _, err := ed25519.GenerateKey(nil)
				c.must(err)
				_, err = connected.Studio(file.OperatorToken).AddKey(loopback.Context(t), &edgereelv1.AddStudioKeyRequest{Studio: "north", PublicKey: public, Person: "ann"})
				c.must(err)
			}
			<-time.After(time.Minute + time.Second)
			var report struct{ Findings []finding.Finding }
			if code := c.ask(&report, "doctor"); code != 0 {
				t.Errorf("exit code %d: %+v", code, report)
			}
			for _, f := range report.Findings {
				if f.Check == "capacity" {
					warnings = append(warnings, fmt.Sprintf("%s: %s -> %s", f.State, f.Says, f.Do))
				}
			}
			return warnings
		}
		if got := warningsAfter(51); got != nil {
			t.Errorf("with 51 of 64 keys: %q", got)
		}
		want := "warning: studio north has 52 of the 64 signing keys, including revoked ones (81 %) -> " + capacity.StudioKeys.WayOut
		if got := warningsAfter(1); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
		metrics, err := c.running["eu-1"].Telemetry.MetricsText()
		c.must(err)
		checkReference(t, metrics)
	})
}
