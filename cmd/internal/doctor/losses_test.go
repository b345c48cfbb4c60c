package doctor_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// noticeTime is how long the manual allows the leaders to notice a fault.
const noticeTime = 6 * time.Second

var (
	threeRegions = []string{"eu-1", "us-1", "ap-1"}
	// layouts start clusters with one voter per region, with two of three in one region, and with five.
	layouts = []func(*testing.T) *cluster{
		func(t *testing.T) *cluster { return startCluster(t, threeRegions) },
		func(t *testing.T) *cluster { return startCluster(t, threeRegions).replace("ap-1", "eu-2") },
		func(t *testing.T) *cluster { return startCluster(t, []string{"eu-1", "eu-2", "us-1", "us-2", "ap-1"}) },
	}
	faultKinds = []string{"none", "stopped", "silent", "cut off one way", "empty", "rolled back", "lagging"}
)

// TestHealth_NoLossThatIsCalledSafeStopsAShard draws a state, asks every tool, and then takes
// each voter and each region away. The first seeds have one fault of each kind, and later ones two.
func TestHealth_NoLossThatIsCalledSafeStopsAShard(t *testing.T) {
	tier.CI(t)
	for seed := range tier.Size(len(faultKinds)+1, 6*len(faultKinds)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			loopback.Simulate(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), 67))
				c := layouts[seed/len(faultKinds)%len(layouts)](t)
				kinds := []string{faultKinds[seed%len(faultKinds)]}
				if seed >= len(faultKinds)*len(layouts) {
					kinds = append(kinds, faultKinds[random.IntN(len(faultKinds))])
				}
				order := random.Perm(len(c.voters))
				for i, kind := range kinds {
					c.inject(kind, c.voters[order[i]], c.voters[order[i+1]])
				}
				t.Log("commit:", c.commit())
				<-time.After(noticeTime)
				healthy := !slices.ContainsFunc(kinds, func(kind string) bool { return kind != "none" })
				c.loseEach(c.askTools(healthy), healthy)
			})
		})
	}
}

func (c *cluster) inject(kind, name, other string) {
	c.t.Logf("%s of %v: %s", name, c.voters, kind)
	switch data := c.configs[name].Data; kind {
	case "stopped":
		c.stop(name)
	case "silent":
		c.faults.Store("silent "+c.address(name), nil)
	case "cut off one way":
		c.faults.Store("cut "+c.address(name)+" "+c.address(other), nil)
	case "lagging":
		c.faults.Store("slow "+name, nil)
	case "empty", "rolled back":
		earlier := c.t.TempDir()
		if kind == "rolled back" {
			c.stop(name)
			c.must(os.CopyFS(earlier, os.DirFS(data)))
			c.must(c.start(name))
		}
		<-time.After(noticeTime)
		c.t.Log("commit:", c.commit())
		c.stop(name)
		c.must(os.RemoveAll(data))
		c.must(os.CopyFS(data, os.DirFS(earlier)))
		c.t.Log("start:", c.start(name))
	}
}

// askTools maps each voter and region to the tools that call its loss safe.
func (c *cluster) askTools(healthy bool) map[string][]string {
	safe := map[string][]string{}
	says := func(tool string, lost ...string) {
		for _, name := range lost {
			safe[name] = append(safe[name], tool)
		}
	}
	var metrics, unready string
	for _, n := range c.running {
		if text, err := n.Telemetry.MetricsText(); err == nil && n.Err() == nil {
			metrics += text
		}
		if reasons := n.Telemetry.Health.Ready.Failing(); len(reasons) > 0 {
			unready += fmt.Sprint(reasons)
		}
	}
	onEveryShard := func(metric, value string) bool {
		return len(regexp.MustCompile(`(?m)^edgereel_shard_`+metric+`\{.*\} `+value+`$`).FindAllString(metrics, -1)) >= len(c.wallets)
	}
	if onEveryShard("failure_tolerance", "[1-9]") {
		says("metrics", c.voters...)
	}
	if onEveryShard("needed_regions", "0") {
		says("metrics", c.regions...)
	}

	var report struct {
		Health   admin.Health
		Findings []finding.Finding
	}
	c.ask(&report, "cluster", "status")
	says("status", slices.Concat(report.Health.CanLoseNodes, report.Health.CanLoseRegions)...)
	code := c.ask(&report, "doctor")
	says("doctor", slices.Concat(report.Health.CanLoseNodes, report.Health.CanLoseRegions)...)
	c.t.Logf("%s\n%v", report.Health.CanLose(), report.Findings)
	if (code == 0) != healthy || healthy && unready != "" {
		c.t.Errorf("doctor exits with %d, and the readiness probes say %q", code, unready)
	}
	for _, region := range c.regions {
		if code == 0 && !slices.ContainsFunc(report.Findings, func(f finding.Finding) bool { return f.Check == "region "+region }) {
			says("findings", region)
		}
	}
	if code, _, _ := c.main("cluster", "upgrade", "--to", "9.0.0", "--dry-run", "--timeout", "1s", "--cluster", c.file); code == 0 {
		says("upgrade", c.voters...)
	}
	return safe
}

// loseEach silences each voter and region in turn. In a healthy cluster, the tools must also
// allow every loss that does no harm.
func (c *cluster) loseEach(safe map[string][]string, healthy bool) {
	anyRegionNeeded := slices.ContainsFunc(c.regions, func(region string) bool { return len(safe[region]) == 0 })
	results := map[string]error{}
	for _, lost := range slices.Concat(c.voters, c.regions) {
		names := slices.DeleteFunc(slices.Clone(c.voters), func(name string) bool { return !strings.HasPrefix(name, lost) })
		err, tried := results[fmt.Sprint(names)]
		if !tried {
			err = c.commitWithout(names)
			results[fmt.Sprint(names)] = err
		}
		c.t.Logf("without %s, which %v call safe, every shard commits: %t", lost, safe[lost], err == nil)
		tools := 4
		if anyRegionNeeded && slices.Contains(c.regions, lost) {
			tools-- // the metrics count the needed regions, but do not name them
		}
		if err != nil && len(safe[lost]) > 0 || err == nil && healthy && len(safe[lost]) != tools {
			c.t.Errorf("the tools are wrong about %s: %v", lost, err)
		}
	}
}

func (c *cluster) commitWithout(names []string) error {
	defer func() { <-time.After(noticeTime) }()
	for _, name := range names {
		if _, already := c.faults.LoadOrStore("silent "+c.address(name), nil); !already {
			defer c.faults.Delete("silent " + c.address(name))
		}
	}
	return c.commit()
}

func TestHealth_NodesThatMissARotation(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions, "eu-edge")
		c.stop("eu-edge")
		<-time.After(2 * noticeTime)
		c.want(0, "node eu-edge", "doctor")
		c.want(0, "eu-edge is stopped", "cluster upgrade --to 9.0.0 --dry-run")
		c.want(0, "except the stopped edges (eu-edge)", "cluster activate --dry-run")
		c.want(0, `"stopped_nodes":["eu-edge"]`, "cluster activate --json")
		c.want(0, "until they join again (`edgereel cluster invite --help`): eu-edge", "cluster rotate authority --person ann")

		c.must(c.start("eu-edge"))
		c.want(10, "reaches no shard's leader", "doctor")
		c.stop("eu-edge")

		c.inject("empty", "ap-1", "") // its certificate from the new CA was in its data directory
		<-time.After(noticeTime)
		c.want(10, "ap-1 is unhealthy in shards 1, 2, 3 and the registry", "doctor")
		c.want(0, "safe to lose now: no healthy voter, only ap-1", "cluster status")
		c.want(0, "the loss of region eu will stop shards 1, 2, 3 and the registry",
			"cluster invite eu-2 --role voter --region eu --address 127.0.0.1:7100 --replace ap-1 --person ann")

		c.want(0, "", "cluster issue-token kim --operator acme --role auditor --person ann --into "+c.file)
		c.want(10, "use an auditor's token that is not limited to a brand", "doctor")
	})
}
