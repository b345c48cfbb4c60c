package telemetry

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	rulesFile     = "../../deploy/prometheus/edgereel.rules.yaml"
	rulesTest     = "../../deploy/prometheus/edgereel.rules.test.yaml"
	daysTest      = "../../deploy/prometheus/edgereel.rules.days.test.yaml"
	podsTest      = "../../deploy/prometheus/edgereel.rules.kubernetes.test.yaml"
	scrapeFile    = "../../deploy/prometheus/prometheus.yaml"
	dashboardFile = "../../deploy/grafana/edgereel.json"
	manualPage    = "../../docs/reference/monitoring.md"
)

// rule is an alert, or a series that Prometheus computes.
type rule struct {
	Alert, Record, Expr string
	Labels, Annotations map[string]string
}

func readYAML(t *testing.T, path string, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = yaml.Unmarshal(text, into)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

func readRules(t *testing.T) (all []rule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	readYAML(t, rulesFile, &file)
	for _, group := range file.Groups {
		all = append(all, group.Rules...)
	}
	return all
}

type panel struct {
	ID          int
	Type, Title string
	GridPos     struct{ H, W, X, Y int }
	Targets     []struct{ Expr string }
}

func readDashboard(t *testing.T) (panels []panel) {
	t.Helper()
	text, err := os.ReadFile(dashboardFile)
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Title, UID    string
		SchemaVersion int
		Panels        []panel
	}
	if err := json.Unmarshal(text, &file); err != nil {
		t.Fatalf("%s: %v", dashboardFile, err)
	}
	if file.Title == "" || file.UID == "" || file.SchemaVersion < 36 {
		t.Errorf("%s: title %q, uid %q, schema %d", dashboardFile, file.Title, file.UID, file.SchemaVersion)
	}
	return file.Panels
}

// Parts of an expression that hold no metric, and what is left of it.
var (
	matchers  = regexp.MustCompile(`\{(?:"[^"]*"|[^"}])*\}|\[[^\]]*\]|"[^"]*"`)
	labelList = regexp.MustCompile(`\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)`)
	word      = regexp.MustCompile(`[\w:.]+\s*\(?`)
	operators = []string{"and", "or", "unless", "offset", "bool"}
)

// metricsIn lists the metrics that an expression reads.
func metricsIn(expr string) (names []string) {
	expr = labelList.ReplaceAllString(matchers.ReplaceAllString(expr, ""), " ")
	for _, found := range word.FindAllString(expr, -1) {
		name := strings.TrimSpace(found)
		// An operator may stand before a parenthesis, and a number is no name.
		if !strings.HasSuffix(name, "(") && !slices.Contains(operators, name) && !strings.Contains("0123456789.", name[:1]) {
			names = append(names, name)
		}
	}
	return names
}

func TestMetricsIn(t *testing.T) {
	got := metricsIn(`sum by (le) (rate(a_bucket{b="c}", d=~"e"}[5m] offset 1h)) / on (f) group_left () g:h > 2 ^ 30 or up unless (x)`)
	if want := []string{"a_bucket", "g:h", "up", "x"}; !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

// TestAlerts_KnowTheirMetrics: what is renamed or removed silences no alert and empties
// no panel.
func TestAlerts_KnowTheirMetrics(t *testing.T) {
	page, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	analyticsPage, err := os.ReadFile("../../docs/reference/analytics.md")
	if err != nil {
		t.Fatal(err)
	}
	page = append(page, analyticsPage...)
	// These two are Prometheus' own.
	known := map[string]bool{"up": true, "ALERTS": true}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w*)").FindAllStringSubmatch(string(page), -1) {
		known[row[1]] = row[2] != "histogram"
		for _, part := range []string{"_bucket", "_sum", "_count"} {
			known[row[1]+part] = row[2] == "histogram"
		}
	}
	for _, collector := range runtimeCollectors() {
		descriptions := make(chan *prometheus.Desc, 1000)
		collector.Describe(descriptions)
		close(descriptions)
		for d := range descriptions {
			name, _, _ := strings.Cut(strings.TrimPrefix(d.String(), `Desc{fqName: "`), `"`)
			known[name] = true
		}
	}
	check := func(at, expr string) {
		names := metricsIn(expr)
		if len(names) == 0 {
			t.Errorf("%s reads no metric: %s", at, expr)
		}
		for _, name := range names {
			if !known[name] {
				t.Errorf("%s reads %s, and there is no such metric", at, name)
			}
		}
	}
	for _, r := range readRules(t) {
		if r.Record != "" {
			known[r.Record] = true
		}
	}
	for _, r := range readRules(t) {
		check(r.Alert+r.Record, r.Expr)
	}
	for _, p := range readDashboard(t) {
		for _, target := range p.Targets {
			check("panel "+p.Title, target.Expr)
		}
	}
}

// TestDashboard: Grafana shows every panel, each in its place.
func TestDashboard(t *testing.T) {
	ids, taken := map[int]bool{}, map[[2]int]string{}
	for _, p := range readDashboard(t) {
		if ids[p.ID] || p.ID == 0 || p.Title == "" || p.Type == "" || (p.Type == "row") != (len(p.Targets) == 0) {
			t.Errorf("panel %d %q: its id is used twice, or it lacks a type, a title or something to show", p.ID, p.Title)
		}
		ids[p.ID] = true
		at := p.GridPos
		if at.H < 1 || at.W < 1 || at.X+at.W > 24 {
			t.Errorf("panel %q has the place %+v", p.Title, at)
		}
		for x := at.X; x < at.X+at.W; x++ {
			for y := at.Y; y < at.Y+at.H; y++ {
				if other := taken[[2]int{x, y}]; other != "" {
					t.Fatalf("panels %q and %q cover each other", other, p.Title)
				}
				taken[[2]int{x, y}] = p.Title
			}
		}
	}
	if len(ids) < 10 {
		t.Errorf("%d panels", len(ids))
	}
}

const (
	alertsBegin = "<!-- alerts: go test ./node/telemetry -update -->\n"
	alertsEnd   = "<!-- end of alerts -->\n"
)

// TestAlerts_SayWhatToDo: each alert says how urgent it is, where it is and what to do,
// and the manual has all of them.
func TestAlerts_SayWhatToDo(t *testing.T) {
	table := "| Alert | Severity | What to do |\n|---|---|---|\n"
	for _, r := range readRules(t) {
		if r.Alert == "" {
			continue
		}
		severity, summary, action := r.Labels["severity"], r.Annotations["summary"], r.Annotations["action"]
		if severity != "page" && severity != "ticket" {
			t.Errorf("%s has the severity %q", r.Alert, severity)
		}
		if !regexp.MustCompile(`\$labels\.(cluster|node|shard|game)`).MatchString(summary) {
			t.Errorf("%s does not say where: %q", r.Alert, summary)
		}
		if action == "" || strings.Contains(action, "{{") {
			t.Errorf("%s has to say what to do, in words that the manual can repeat: %q", r.Alert, action)
		}
		table += fmt.Sprintf("| `%s` | %s | %s |\n", r.Alert, severity, action)
	}
	page, err := os.ReadFile(manualPage)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, begins := strings.Cut(string(page), alertsBegin)
	_, after, ends := strings.Cut(rest, alertsEnd)
	if !begins || !ends {
		t.Fatalf("%s has no place for the alerts", manualPage)
	}
	want := before + alertsBegin + table + alertsEnd + after
	if *update {
		if err := os.WriteFile(manualPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("%s has other alerts than %s: go test ./node/telemetry -update", manualPage, rulesFile)
	}
}

// TestAlerts_Fire has Prometheus' own tool load the rules and play series through them.
func TestAlerts_Fire(t *testing.T) {
	tier.CI(t)
	// Each alert is seen to fire, and looked for where it must not.
	var tests, days, pods struct {
		Tests []struct {
			Queries []struct {
				Expr    string
				Samples []struct{ Labels string } `yaml:"exp_samples"`
			} `yaml:"promql_expr_test"`
		}
	}
	readYAML(t, rulesTest, &tests)
	readYAML(t, daysTest, &days)
	readYAML(t, podsTest, &pods)
	fires, silent := map[string]bool{}, map[string]bool{}
	name := regexp.MustCompile(`alertname=~?"([^"]+)"`)
	for _, one := range slices.Concat(tests.Tests, days.Tests, pods.Tests) {
		for _, query := range one.Queries {
			for _, sample := range query.Samples {
				fires[name.FindStringSubmatch(sample.Labels)[1]] = true
			}
			if asked := name.FindStringSubmatch(query.Expr); asked != nil && len(query.Samples) == 0 {
				silent[asked[1]] = true
			}
		}
	}
	quiet := regexp.MustCompile("^(?:" + strings.Join(slices.Collect(maps.Keys(silent)), "|") + ")$")
	for _, r := range readRules(t) {
		if r.Alert != "" && (!fires[r.Alert] || !quiet.MatchString(r.Alert)) {
			t.Errorf("%s has no test that sees %s fire, or none that sees it silent", rulesTest, r.Alert)
		}
	}

	tool, err := exec.LookPath("promtool")
	if err != nil {
		const why = "promtool is missing: run deploy/prometheus/install.sh"
		if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
			t.Fatal(why)
		}
		t.Skip(why)
	}
	inputs.Files(t, filepath.Dir(scrapeFile))
	for _, args := range [][]string{{"check", "config", scrapeFile}, {"test", "rules", rulesTest}, {"test", "rules", daysTest}, {"test", "rules", podsTest}} {
		command := exec.CommandContext(t.Context(), tool, append(args[:2:2], filepath.Base(args[2]))...)
		command.Dir = filepath.Dir(args[2])
		if said, err := command.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, bytes.TrimSpace(said))
		}
	}
}
