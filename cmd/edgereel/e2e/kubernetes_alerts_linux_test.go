package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
)

var prometheusDuration = regexp.MustCompile(`(\[|for: |offset |interval: )(\d+)([smhdw])\b`)

// tenTimesFaster divides the durations in a Prometheus configuration, rule or query by ten.
func tenTimesFaster(source string) string {
	seconds := map[string]int{"s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400}
	return prometheusDuration.ReplaceAllStringFunc(source, func(duration string) string {
		parts := prometheusDuration.FindStringSubmatch(duration)
		count, _ := strconv.Atoi(parts[2]) // the pattern admits only digits
		return fmt.Sprintf("%s%dms", parts[1], count*seconds[parts[3]]*100)
	})
}

func monitorAddress(region string) string {
	return fmt.Sprint("127.0.0.1:", 9090+slices.Index(kubeRegions, region))
}

// startMonitors starts a Prometheus for each region, with the chart's scrape configuration.
func (c *kubeCluster) startMonitors() {
	write := func(name, content string) {
		c.must(os.WriteFile(filepath.Join(c.tools.home, name), []byte(tenTimesFaster(content)), 0o600))
	}
	write("rules.yaml", c.run("cat deploy/prometheus/edgereel.rules.yaml"))
	for _, region := range kubeRegions {
		c.setValues(region, "--set metrics.scrapeConfig=true")
		scrape := c.run(`kubectl get configmap edgereel-scrape --output 'jsonpath={.data.scrape\.yaml}' --context ` + region)
		write("prometheus-"+region+".yaml", "global: {evaluation_interval: 30s}\nrule_files: [rules.yaml]\n"+scrape)
		cmd := c.tools.command(c.t, fmt.Sprintf("exec prometheus --config.file prometheus-%s.yaml --storage.tsdb.path prometheus-%[1]s --web.listen-address %s",
			region, monitorAddress(region)))
		cmd.Env = append(cmd.Env, "KUBERNETES_SERVICE_HOST=198.18.0.1", "KUBERNETES_SERVICE_PORT=6443")
		c.monitors = append(c.monitors, launch(c.t, cmd, syscall.SIGKILL))
	}
}

func (c *kubeCluster) stopMonitors() {
	for _, p := range c.monitors {
		p.end(c.t, syscall.SIGKILL)
	}
}

// expectSeries returns an error unless a query has results, or has none if present is false.
func (c *kubeCluster) expectSeries(region, query string, present bool) error {
	if p := c.monitors[slices.Index(kubeRegions, region)]; p.ended() {
		c.t.Fatalf("Prometheus has exited: %s", p.stderr.String())
	}
	address := "http://" + monitorAddress(region) + "/api/v1/query?query=" + url.QueryEscape(tenTimesFaster(query))
	body, err := webFetch(c.t.Context(), http.DefaultTransport, http.MethodGet, address, http.Header{}, nil)
	if err == nil && (len(manifests(c.t, string(body))[0].list("data.result")) > 0) != present {
		err = fmt.Errorf("in %s, %s returns %s", region, query, body)
	}
	return err
}

// awaitNoAlerts waits until the rules have seen the nodes for five minutes without even a
// pending alert. No alert may have fired since Prometheus started.
func (c *kubeCluster) awaitNoAlerts() {
	c.t.Helper()
	for _, node := range []string{"eu-1", "eu-e1", "us-1", "ap-1"} {
		c.await(func() error {
			return c.expectSeries(regionOf(node), fmt.Sprintf("edgereel:node_up{node=%q} == 1 and edgereel:node_up offset 5m == 1", node), true)
		})
	}
	c.await(func() error { return c.expectSeries("eu", `last_over_time(up{node="eu-e3"}[2m])`, false) })
	for _, region := range kubeRegions {
		c.await(func() error { return c.expectSeries(region, "last_over_time(ALERTS[5m])", false) })
		c.must(c.expectSeries(region, `last_over_time(ALERTS{alertstate="firing"}[1d])`, false))
	}
	for _, p := range c.monitors {
		wantOutput(c.t, p.stderr.String(), "!Evaluating rule failed")
	}
}

func (c *kubeCluster) awaitAlert(region, labels string) {
	c.t.Helper()
	c.await(func() error { return c.expectSeries(region, `ALERTS{alertstate="firing", `+labels+"}", true) })
}
