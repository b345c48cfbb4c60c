package e2e

import (
	"os"

	"go.yaml.in/yaml/v3"
)

const (
	// dayCheckSetting lets a game be checked in seconds. It is the only setting of a short
	// day that the guides do not use.
	dayCheckSetting = `limits: {rtp_margin: "0.1"}`
	// dayAgeingSettings compress months into minutes for the act "archive": nodes snapshot
	// early, archive a segment 3.6 seconds after it is sealed, and let brands call quickly.
	dayAgeingSettings = `
storage: {archive: {folder: %q, after_hours: 0.001}}` + dayBulkSettings
	// dayBulkSettings let a small disk take many operations quickly.
	dayBulkSettings = `
raft: {snapshot_entries: 1000, snapshot_check_ms: 2000, trailing_entries: 500}
limits: {rate_per_second: 20000}
`
)

// configure merges YAML documents into a node's node.yaml.
func (d *day) configure(node string, documents ...string) {
	d.t.Helper()
	path := d.path(node, "node.yaml")
	var config map[string]any
	d.must(yaml.Unmarshal(readFile(d.t, path), &config))
	for _, document := range documents {
		var settings map[string]any
		d.must(yaml.Unmarshal([]byte(document), &settings))
		mergeSettings(config, settings)
	}
	content, err := yaml.Marshal(config)
	d.must(err)
	d.must(os.WriteFile(path, content, 0o600))
}

func mergeSettings(config, settings map[string]any) {
	for key, value := range settings {
		section, exists := config[key].(map[string]any)
		if changes, isSection := value.(map[string]any); exists && isSection {
			mergeSettings(section, changes)
		} else {
			config[key] = value
		}
	}
}
