package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/analytics/settings"
)

const revenueIsReported = "edgereel report revenue --by game | grep comet-spins"

func analyticsDeploymentGuide(t *testing.T) string {
	t.Helper()
	return guideSection(t, "data/reports.md", "Run the service in production") + guideSection(t, "reference/analytics.md", "Compose")
}

// analyticsBlock returns a shell block of the deployment guide, counted from 0.
func analyticsBlock(t *testing.T, index int) string {
	t.Helper()
	return shellBlock.FindAllStringSubmatch(analyticsDeploymentGuide(t), -1)[index][1]
}

// relayReports returns a script that points the voter in dir at the service on its host.
func relayReports(dir, installFlags string) string {
	return fmt.Sprintf(`install -m 600 %s analytics/report.secret %s
echo "analytics: {url: \"http://127.0.0.1:9480\", secret_file: report.secret}" >>%[2]s/node.yaml`, installFlags, dir)
}

// The guide's values give a configuration that the service accepts, and only voters get the
// report secret.
func (k kube) testAnalytics(t *testing.T) {
	_, values, _ := strings.Cut(guideSection(t, "reference/analytics.md", "Kubernetes"), "```yaml\n")
	values, _, _ = strings.Cut(values, "```")
	const helm = helmWithBackup + "--values - "
	rendered, err := k.try(t, values, helm+"--set analytics.config.redis.url.env=REDIS_URL --set-json analytics.config.redis.max_length=5000000")
	if err == nil {
		err = k.validate(t, rendered)
	}
	if err != nil {
		t.Fatal(err)
	}
	all, path := manifests(t, rendered), filepath.Join(t.TempDir(), "analytics.yaml")
	if err := os.WriteFile(path, []byte(having(all, "kind", "ConfigMap")[0].part("data")["analytics.yaml"].(string)), 0o600); err != nil {
		t.Fatal(err)
	}
	if cfg, err := settings.Load(path); err != nil || filepath.Base(cfg.Database.File) != "database.url" || cfg.Listen != "0.0.0.0:9480" {
		t.Errorf("the service's configuration: %+v, %v", cfg, err)
	}
	var relaying []string
	for _, pod := range podsOf(all) {
		if len(having(pod.list("spec.volumes"), "secret.secretName", "reports")) > 0 {
			relaying = append(relaying, pod.name(), having(pod.container().list("env"), "name", "EDGEREEL_ANALYTICS_URL")[0].text("value"))
		}
	}
	if got := strings.Join(relaying, " "); got != "edgereel-voter-a-0 https://edgereel-analytics:9480" {
		t.Errorf("the nodes with the report secret: %q", got)
	}
	for setting, want := range map[string]string{
		"analytics.secret=reports":                          "must differ",
		"analytics.secret=":                                 "analytics.url",
		"analytics.secret=,analytics.url=https://r.example": "{port: 443, protocol: TCP}",
		"analytics.secret=,analytics.url=http://r.example":  "must begin with https://",
		"analytics.config.tls=null":                         "need analytics.config.tls",
		"analytics.replicas=2":                              "/etc/ssl/certs:/etc/edgereel-reports",
		"analytics.config.database=":                        "needs PostgreSQL",
		"analytics.config.parquet.url=lake":                 "keep no files",
	} {
		if out, err := k.try(t, values, helm+"--set "+setting); !strings.Contains(fmt.Sprint(out, err), want) {
			t.Errorf("%s: %v, want %q", setting, err, want)
		}
	}
}
