package telemetry

import (
	"flag"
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
)

var update = flag.Bool("update", false, "write docs/reference/metrics.md anew")

const referencePage = "../../docs/reference/metrics.md"

const referenceHead = `# Metrics

A node serves these Prometheus metrics at ` + "`http://ADMIN/metrics`" + `, where ADMIN is ` + "`addresses.admin`" + ` in its node.yaml. This page is generated from the code (` +
	"`go test ./node/telemetry -update`" + `). Counters reset when the process restarts.

| metric | type | labels | description |
|---|---|---|---|
`

const libraryHead = `
## Of the libraries

` + "`go_` and `process_`" + ` are those of every Go program. Raft and gossip add theirs once there is something to tell; times are in milliseconds, and all groups of the node are counted together.

| metric | |
|---|---|
`

// collected keeps what is registered.
type collected struct {
	prometheus.Registerer
	all []prometheus.Collector
}

func (c *collected) Register(one prometheus.Collector) error {
	c.all = append(c.all, one)
	return c.Registerer.Register(one) //nolint:wrapcheck // a test's own
}

// described takes a description apart: its text form is all that can be read of it.
var described = regexp.MustCompile(`^Desc\{fqName: "(\w+)", help: "(.*)", unit: "", constLabels: \{\}, variableLabels: \{(.*)\}\}$`)

// TestReference keeps docs/reference/metrics.md with the code, and no metric without a word.
func TestReference(t *testing.T) {
	c := &collected{Registerer: prometheus.NewRegistry()}
	if _, err := newMetrics(c, Config{}); err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, one := range c.all {
		kind := ""
		switch one.(type) {
		case *prometheus.CounterVec:
			kind = "counter"
		case *prometheus.GaugeVec, prometheus.GaugeFunc:
			kind = "gauge"
		case *prometheus.HistogramVec:
			kind = "histogram"
		default:
			continue // the process's own
		}
		descriptions := make(chan *prometheus.Desc, 1)
		one.Describe(descriptions)
		parts := described.FindStringSubmatch((<-descriptions).String())
		if parts == nil || !strings.HasSuffix(parts[2], ".") {
			t.Fatalf("a %s has no sentence of help: %v", kind, parts)
		}
		labels := strings.ReplaceAll(parts[3], ",", ", ")
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |\n", parts[1], kind, labels, parts[2]))
	}
	if len(rows) < 20 {
		t.Fatalf("%d metrics", len(rows))
	}
	slices.Sort(rows)
	page := referenceHead + strings.Join(rows, "") + libraryHead
	for _, name := range slices.Sorted(maps.Keys(libraryHelp)) {
		page += fmt.Sprintf("| `%s` | %s |\n", name, libraryHelp[name])
	}
	if *update {
		if err := os.WriteFile(referencePage, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(referencePage); err != nil || string(want) != page {
		t.Errorf("%s is not what the code says (%v): go test ./node/telemetry -update", referencePage, err)
	}
}

// measured is a metric in a library's source. Those with a variable in their name are its
// older forms, which Edgereel switches off.
var measured = regexp.MustCompile(`(?:metrics\.\w+|newSaturationMetric)\(\[\]string\{((?:"\w+"(?:, )?)+)\}`)

// TestLibraryHelp: a new version of a library brings no metric without help.
func TestLibraryHelp(t *testing.T) {
	found := map[string]bool{}
	for _, module := range []string{"github.com/hashicorp/raft", "github.com/hashicorp/memberlist"} {
		dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", module).Output()
		if err != nil {
			t.Fatal(err)
		}
		files, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			for _, m := range measured.FindAllStringSubmatch(string(text), -1) {
				found[strings.NewReplacer(`"`, "", ", ", "_").Replace(m[1])] = true
			}
		}
	}
	for name := range found {
		if libraryHelp[name] == "" {
			t.Errorf("%s has no help", name)
		}
	}
	for name := range libraryHelp {
		if !found[name] {
			t.Errorf("no library has %s", name)
		}
	}
}
