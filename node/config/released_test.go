package config_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/released"
)

// releasedKeys are all keys of v0.1.0, none with its default. Keys of a
// section follow good, which has the others.
const releasedKeys = `storage: {log: bolt}
registry: {voters: [us-east-1], join: true}
limits: {max_body_bytes: 2048, max_stake_minor: 7, rate_per_second: 1.5, burst: 3, queue: 5, max_blob_bytes: 1048577, max_uploads: 2, max_upload_bytes: 1048578, floor_rtp: "0.85"}
raft: {heartbeat_ms: 300, election_ms: 400, lease_ms: 200, commit_ms: 30, snapshot_entries: 11, snapshot_check_ms: 12, trailing_entries: 13}
telemetry: {log_level: debug, otlp_endpoint: "http://127.0.0.1:4318", trace_ratio: 0.5}
emulation: {delays: [{node: us-east-1, one_way_ms: 40}]}
`

// keysV020 adds the keys that v0.2.0 introduced to a file with those of v0.1.0.
var keysV020 = strings.NewReplacer(
	"log: bolt", "log: bolt, archive: {folder: archive, after_hours: 1.5}",
	"directory: directory.json", "directory: directory.json, authority: node-key.pem",
	`public: "127.0.0.1:7001"}`, `public: "127.0.0.1:7001", browser: "https://eu.play.example"}`,
	"queue: 5", `queue: 5, rtp_margin: "0.002", stakes: [{currency: EUR, operator: demo, max_stake_minor: 5}]`,
	"emulation:", `browser: {address: "127.0.0.1:7301", cert: node.pem, key: node-key.pem, open_games: [comet-spins]}
cors: {allowed_origins: ["https://play.example"]}
emulation:`,
)

// keysV030 adds the keys that v0.3.0 introduced to a file with those of v0.2.0.
var keysV030 = strings.NewReplacer(
	"folder: archive", `folder: archive, target: {url: "s3://history/prod", endpoint: "https://s3.example", region: eu-1, iam_role: true, ca_file: ca.pem}`,
	"open_games:", `games_url: "https://*.games.example", open_games:`,
	"emulation:", `slots_per_shard: 16
approvals: by-token
backup:
  target: {url: "s3://backups/prod", endpoint: "https://s3.example", region: eu-2, credentials_file: tokens.json, ca_file: ca.pem}
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  retention_hours: 48
analytics: {url: "https://analytics.example:9480", secret_file: report.secret}
checks: {budget_cpu_seconds: 600, workers: 3}
traffic: {trusted_proxies: [192.0.2.0/24], player_per_second: 21, operator_per_second: 2200, address_per_second: 230, costly_call_weight: 4,
  expired_per_second: 5, failed_auth_per_second: 6, burst_seconds: 7, block_after_refusals: 80, block_seconds: 90, stream_connections: 1000,
  stream_connections_per_address: 11, http_connections: 1200, http_connections_per_address: 13, calls_per_shard: 1400, max_wait_ms: 150}
emulation:`,
)

// keysV040 adds the keys that v0.4.0 introduced to a file with those of v0.3.0.
var keysV040 = strings.NewReplacer(
	"log: bolt", "log: bolt, local_bytes: 200000000000, scrub_bytes_per_second: 2097152",
	"retention_hours: 48", "retention_hours: 48\n  interval_seconds: 2.5",
	"workers: 3", "workers: 3, suspend_overpaying: true",
	"emulation:", `seamless_wallets:
  - {operator: acme, url: "https://wallet.example/pam", key_file: tokens.json, ca_file: ca.pem, provider: reels, timeout_ms: 1500, max_pending: 64, repeat_cancel_seconds: 3600}
restored_from:
  - {cluster: former, target: {url: "s3://backups/former", endpoint: "https://s3.example", region: eu-3, credentials_file: tokens.json, ca_file: ca.pem}, segments: c2VhbGVk}
emulation:`,
)

// keysV050 adds the keys that v0.5.0 introduced to a file with those of v0.4.0.
var keysV050 = strings.NewReplacer(
	"commit_ms: 30", "commit_ms: 30, disk_timeout_ms: 9000",
	"provider: reels", "provider: reels, promo_types: true",
)

// keysV070 adds the keys that v0.7.0 introduced to a file with those of v0.5.0. v0.6.0 added none.
var keysV070 = strings.NewReplacer(
	"region: us-east, mesh", "region: us-east, area: us, mesh",
	"jurisdiction: demo", "jurisdiction: demo, area: us",
)

// askReleased prints a node.yaml as a release parses it.
const askReleased = `package main

import (
	"encoding/json"
	"os"

	"github.com/edgereel/edgereel/node/config"
)

func main() {
	c, err := config.LoadWith(os.Args[1], nil)
	if err != nil {
		panic(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(c); err != nil {
		panic(err)
	}
}
`

// TestReleased_Files checks that released node.yaml files keep their meaning.
func TestReleased_Files(t *testing.T) { released.Each(t, checkReleasedFiles) }

func checkReleasedFiles(t *testing.T, r released.Release) {
	files := map[string]string{
		"all keys": strings.NewReplacer("home: eu-west, ", "home: eu-west, join: true, ", "min_cycle_ms: 0, second_approver: false", "min_cycle_ms: 9, second_approver: true",
			`public: "127.0.0.1:7001", admin`, `public: "127.0.0.1:7001", mesh: "127.0.0.1:7201", admin`).Replace(good) + releasedKeys,
		"defaults": good,
	}
	if r != released.V010 {
		files["all keys"] = keysV020.Replace(files["all keys"])
	}
	if !r.Before(released.V030) {
		files["all keys"] = keysV030.Replace(files["all keys"])
	}
	if !r.Before(released.V040) {
		files["all keys"] = keysV040.Replace(files["all keys"])
	}
	if !r.Before(released.V050) {
		files["all keys"] = keysV050.Replace(files["all keys"])
	}
	if !r.Before(released.V070) {
		files["all keys"] = keysV070.Replace(files["all keys"])
	}
	kept := released.Recorded(t, r, r.File("parsed.json"), func() map[string]any {
		meant := map[string]any{}
		for name, text := range files {
			path := folder(t, text)
			meant[name] = released.Decode(t, placeless(path, r.Run(t, askReleased, path)))
		}
		return meant
	})
	var found []string
	for name, text := range files {
		path := folder(t, text)
		c, err := config.LoadWith(path, nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		means, err := json.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		for _, difference := range released.Differences(kept[name], released.Decode(t, placeless(path, means))) {
			found = append(found, name+": "+difference)
		}
	}
	var accepted map[string]string
	if r.Before(released.V040) {
		const largeTables = "a node accepts larger files by default, and still accepts all that it did"
		accepted = map[string]string{
			"defaults: Limits.MaxBlobBytes: 17179869184 in place of 1073741824":   largeTables,
			"defaults: Limits.MaxUploadBytes: 68719476736 in place of 4294967296": largeTables,
		}
	}
	released.Judge(t, found, accepted)
}

// placeless puts a file's folder at the same place always.
func placeless(path string, means []byte) []byte {
	return []byte(strings.ReplaceAll(string(means), filepath.Dir(path)+string(os.PathSeparator), "/prod/"))
}
