package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Prometheus applies the chart's scrape configuration to the chart's pods. It scrapes nothing.
func TestChartMetrics(t *testing.T) {
	tier.CI(t)
	k := newKube(t)
	if _, err := exec.LookPath("promtool"); err != nil {
		lacking(t, "there is no promtool: run deploy/prometheus/install.sh")
	}
	all := manifests(t, k.run(t, helmOfPlan+"--set metrics.scrapeConfig=true,metrics.podMonitor=true,metrics.podMonitorLabels.release=mine,analytics.secret=a,analytics.reportSecret=r,"+
		"analytics.config.tls.cert_file=reports.pem,analytics.config.tls.key_file=reports.key"))
	job := manifests(t, fmt.Sprint(having(all, "metadata.name", "edgereel-scrape")[0].part("data")["scrape.yaml"]))[0].list("scrape_configs")[0]

	monitor := having(all, "kind", "PodMonitor")[0]
	rules := strings.NewReplacer("source_labels", "sourceLabels", "target_label", "targetLabel").Replace(fmt.Sprint(job["relabel_configs"]))
	if fmt.Sprint(monitor.list("spec.podMetricsEndpoints")[0]["relabelings"]) != rules || monitor.text("metadata.labels.release") != "mine" {
		t.Errorf("the PodMonitor lacks its label, or differs from the scrape configuration: %v", monitor)
	}

	analytics := having(all, "kind", "Deployment")[0].part("spec.template")
	analytics.part("metadata")["name"] = "reports"
	others := podsOf(manifests(t, k.run(t, strings.Replace(helmOfPlan, "template edgereel", "template other", 1))))
	delete(job, "kubernetes_sd_configs") // Debian's build lacks it
	job["static_configs"] = discoveredPorts(slices.Concat(podsOf(all), others, []manifest{analytics}))
	want := []string{
		"edgereel edge prod eu-west eu-3 eu-3 127.0.0.1:7444",
		"edgereel edge prod eu-west eu-4 eu-4 127.0.0.1:7444",
		"edgereel voter prod eu-west eu-1 eu-1 127.0.0.1:7444",
		"edgereel voter prod eu-west eu-2 eu-2 127.0.0.1:7444",
		"edgereel-analytics  prod eu-west reports reports 127.0.0.1:9481",
	}
	if got := k.targetsOf(t, job); !slices.Equal(got, want) {
		t.Errorf("the targets are\n%q, want\n%q", got, want)
	}
}

// discoveredPorts returns a target for each port, with the labels of Kubernetes discovery.
func discoveredPorts(pods []manifest) (groups []manifest) {
	const meta = "__meta_kubernetes_pod_"
	for _, pod := range pods {
		for _, port := range pod.container().list("ports") {
			labels := manifest{meta + "name": pod.name(), meta + "phase": "Running", meta + "container_port_name": port["name"]}
			for key, value := range pod.part("metadata.labels") {
				labels[meta+"label_"+strings.NewReplacer(".", "_", "/", "_", "-", "_").Replace(key)] = value
			}
			groups = append(groups, manifest{"targets": []string{fmt.Sprint("127.0.0.1:", port["containerPort"])}, "labels": labels})
		}
	}
	return groups
}

// targetsOf returns the labels of the targets that a job keeps.
func (k kube) targetsOf(t *testing.T, job manifest) (targets []string) {
	t.Helper()
	config, err := json.Marshal(manifest{"scrape_configs": []manifest{job}})
	if err != nil {
		t.Fatal(err)
	}
	var found []struct{ Labels map[string]string }
	poll.Until(t, "promtool discovers nothing", time.Minute, func() bool {
		out, err := k.try(t, string(config), "cat >scrape.yaml; promtool check service-discovery --timeout 500ms scrape.yaml "+job.text("job_name"))
		if err == nil {
			err = json.Unmarshal([]byte(out), &found)
		}
		if err != nil {
			t.Fatal(err, out)
		}
		return len(found) > 0
	})
	for _, target := range found {
		if l := target.Labels; len(l) > 0 {
			targets = append(targets, strings.Join([]string{l["job"], l["component"], l["cluster"], l["region"], l["node"], l["instance"], l["__address__"]}, " "))
		}
	}
	slices.Sort(targets)
	return targets
}
