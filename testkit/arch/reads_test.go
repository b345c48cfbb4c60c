package arch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	readsEverything = regexp.MustCompile(`io\.ReadAll\(|\b(os|fs)\.ReadFile\(|\.Read(String|Bytes)\(|NewDecoder\(\w+\.Body\)`)
	// hasOwnLimit matches a read whose line shows its limit, or that takes a file of the kernel.
	hasOwnLimit = regexp.MustCompile(`io\.LimitReader\(|io\.NewSectionReader\(|bytes\.NewReader\(|"/?proc/`)
	decodesYAML = regexp.MustCompile(`\byaml(v3)?\.(Unmarshal|NewDecoder)\(|koanf/parsers/yaml`)
)

// unlimitedReads lists the beginnings of the paths that may read without internal/bounded, by reason.
var unlimitedReads = map[string][]string{
	"it is the bounded reader": {"internal/bounded/"},
	"it is a tool for tests or for developers": {
		"bench/", "chaos/", "cmd/internal/bench/", "cmd/internal/chaoscli/", "examples/", "storage/internal/logtest/",
		"testkit/", "tools/",
	},
	"it reads what Edgereel has stored or built": {
		"cmd/internal/studio/build_rust.go", "cmd/internal/studio/sampler", "consensus/", "gamelogic/cache.go",
		"node/backup/fence/", "node/backup/lineage/", "node/backup/restore/replay.go", "node/recovery/rebuild/",
		"node/releases/catalog/", "node/releases/checks/", "node/seamless/sandbox/stored.go", "node/shards/",
		"node/trust/keystore/record_cache.go", "node/trust/staff/recorder.go", "storage/blobs/",
		"storage/objectstore/store.go", "storage/replace.go",
	},
	"it reads from the kernel, or from a process that it has started": {
		"cmd/internal/dev/poll.go", "cmd/internal/nodecmd/limit.go", "gamelogic/tune/sampler.go",
		"node/releases/push/memory_guard.go",
	},
	"the input is in memory, or its size has been limited before": {
		"api/codec.go", "internal/secretfile/age.go", "node/backup/history_key.go", "node/history/archive/codec.go",
		"node/seamless/sandbox/transport.go", "node/trust/readmit_", "storage/objectstore/target/download.go",
		"web/frontend/pack.go", "web/stakeengine/",
	},
}

func isProductSource(path string) bool {
	return strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") && !strings.Contains(path, "/testdata/")
}

// unlimitedRead returns the first line of a file that reads input of any size, or "".
func unlimitedRead(path, source string) string {
	for _, prefixes := range unlimitedReads {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(path, prefix) }) {
			return ""
		}
	}
	for line := range strings.Lines(source) {
		mayRead := strings.Contains(line, ".Read") || strings.Contains(line, ".Body") // much faster than the expression
		if mayRead && readsEverything.MatchString(line) && !hasOwnLimit.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

func TestReads_HaveALimit(t *testing.T) {
	for path, content := range committedFiles(t) {
		if !isProductSource(path) {
			continue
		}
		if line := unlimitedRead(path, string(content)); line != "" {
			t.Errorf("%s has `%s`: use internal/bounded or internal/textfile, or add it to unlimitedReads", path, line)
		}
	}
}

func TestReads_DecodeYAMLInOnePackage(t *testing.T) {
	for path, content := range committedFiles(t) {
		mayDecode := isProductSource(path) && strings.Contains(string(content), "yaml")
		if mayDecode && !strings.HasPrefix(path, "internal/yamledit/") && decodesYAML.Match(content) {
			t.Errorf("%s would read 010 as 8: decode YAML with internal/yamledit", path)
		}
	}
}

func TestReads_FindsPlanted(t *testing.T) {
	for source, want := range map[string]bool{
		`text, err := os.ReadFile(path)`:                      true,
		`text, err := io.ReadAll(std.in)`:                     true,
		`line, _ := bufio.NewReader(std.in).ReadString('\n')`: true,
		`err = json.NewDecoder(res.Body).Decode(&status)`:     true,
		`err := yaml.Unmarshal(text, &plan)`:                  true,
		`text, err := bounded.ReadFile(path, limit)`:          false,
		`text, err := textfile.ReadFile(path)`:                false,
		`text, err := os.ReadFile("/proc/net/dev")`:           false,
		`err := yamledit.Unmarshal(text, &plan)`:              false,
	} {
		if got := unlimitedRead("cmd/internal/cli/new.go", source) != "" || decodesYAML.MatchString(source); got != want {
			t.Errorf("%s: got %t", source, got)
		}
	}
}
