package arch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

const module = "github.com/edgereel/edgereel"

// tree lists the directories in the order of ARCHITECTURE.md. A package belongs to the one
// with the longest matching path, and imports only from there and from earlier ones.
var tree = []string{
	"internal", "api", "wallet", "gamelogic", "storage", "transport", "games", "sdk", "consensus", "client", "web", "audit", "analytics",
	"node/config", "node/seeds", "node/shards", "node/telemetry", "node/mesh", "node/registry", "node/rounds", "node/brands",
	"node/seamless", "node/jackpots", "node/leader", "node/router", "node/gateway", "node/peers", "node/trust", "node/audit",
	"node/backup", "node/history", "node/releases", "node/feed", "node/cluster", "node/recovery", "node",
	"testkit", "chaos", "cmd", "examples",
}

// only narrows what some directories may import.
var only = map[string][]string{
	"wallet":    {"api"},
	"gamelogic": {"internal"},
	"storage":   {"internal"},
	"transport": {"internal"},
	"consensus": {"internal", "wallet", "storage", "transport"},
	"client":    {"internal", "api", "transport"},
	"examples":  {"api", "client"},
}

// pureImports is all of the standard library the wallet may use. A package
// that could tell one replica from another (clock, disk, network, randomness,
// scheduling) is not in it. hash/maphash is seeded by each process, as every map
// is: like a map it may find keys and must not order anything.
var pureImports = []string{
	"bytes", "cmp", "crypto/hmac", "crypto/sha256", "crypto/subtle", "encoding/binary", "encoding/hex", "errors",
	"fmt", "hash", "hash/crc32", "hash/maphash", "io", "iter", "maps", "math", "math/bits", "slices", "sort", "strconv", "strings",
	"unicode", "unicode/utf8",
}

type goPackage struct {
	ImportPath string
	Dir        string
	Imports    []string
	GoFiles    []string
	Standard   bool
	Module     *struct {
		Path, Version, Dir string
		Main               bool
	}
}

// goList runs `go list -json` with the arguments in dir. Packages that do not
// compile at the moment are listed all the same.
func goList(ctx context.Context, dir string, args ...string) ([]goPackage, error) {
	command := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-json=ImportPath,Dir,Imports,GoFiles,Standard,Module"}, args...)...)
	command.Dir = dir
	var stderr strings.Builder
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, stderr.String())
	}
	var packages []goPackage
	decoder := json.NewDecoder(strings.NewReader(string(output)))
	for {
		var listed goPackage
		if err := decoder.Decode(&listed); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, err
		}
		packages = append(packages, listed)
	}
}

// directoryOf returns the entry of tree to which a package belongs, or "" if there is none.
// The entry "node" is only that package, so that a new feature must take a place in the order.
func directoryOf(path string) string {
	for _, dir := range tree {
		if path == dir || dir != "node" && strings.HasPrefix(path, dir+"/") {
			return dir
		}
	}
	return ""
}

// wrongImports returns one line per import that breaks a rule.
func wrongImports(packages []goPackage) []string {
	var wrong []string
	for _, from := range packages {
		for _, path := range from.Imports {
			if why := refuses(strings.TrimPrefix(from.ImportPath, module+"/"), path); why != "" {
				wrong = append(wrong, fmt.Sprintf("%s imports %s: %s", from.ImportPath, path, why))
			}
		}
	}
	return wrong
}

func refuses(importer, importPath string) string {
	path, ours := strings.CutPrefix(importPath, module+"/")
	from, to := directoryOf(importer), directoryOf(path)
	switch {
	case importer == "wallet" && !slices.Contains(pureImports, importPath):
		return "the wallet is pure: no clock, disk, network, randomness or goroutines, and no dependencies"
	case !ours:
		return ""
	case from == "" || to == "":
		return "one of them is in no directory of the tree"
	case to == from:
		return ""
	case to == "testkit":
		return "only tests import testkit"
	case slices.Index(tree, to) > slices.Index(tree, from):
		return fmt.Sprintf("%s comes after %s in the tree", to, from)
	case only[from] != nil && !slices.Contains(only[from], to):
		return fmt.Sprintf("%s imports only %v", from, only[from])
	}
	return ""
}

var checkout struct {
	sync.Once
	files []string
	err   error
}

// root returns the checkout, all of which git, go and bash may read for these tests.
func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	checkout.Do(func() { checkout.files, checkout.err = inputs.Checkout(t, dir) })
	return dir
}

func TestImports(t *testing.T) {
	for _, tags := range tier.Small([]string{""}, []string{"", "faults", "mutants"}) {
		packages, err := goList(t.Context(), root(t), "-tags="+tags, "./...")
		if err != nil {
			t.Fatal(err)
		}
		if len(packages) == 0 {
			t.Fatal("no packages found: this test would prove nothing")
		}
		for _, line := range wrongImports(packages) {
			t.Errorf("tags %q: %s", tags, line)
		}
	}
}

// TestImports_FindsPlanted proves on a real module that each rule bites.
func TestImports_FindsPlanted(t *testing.T) {
	planted := map[string]string{
		"wallet/a.go":          "time",
		"wallet/b.go":          module + "/api",
		"wallet/d/d.go":        module + "/internal/base",
		"storage/a.go":         module + "/wallet/d",
		"transport/a.go":       module + "/storage",
		"gamelogic/a.go":       module + "/api",
		"api/a.go":             module + "/wallet",
		"client/a.go":          module + "/consensus",
		"consensus/a.go":       module + "/gamelogic",
		"internal/upward/a.go": module + "/api",
		"audit/verify/a.go":    module + "/node/config",
		"node/leader/a.go":     module + "/node/gateway/traffic",
		"node/recovery/a.go":   module + "/node",
		"node/a.go":            module + "/chaos/faults",
		"chaos/sim/a.go":       module + "/testkit/poll",
		"cmd/edgereel/a.go":    module + "/testkit/poll",
		"examples/a/a.go":      module + "/wallet",
		"unlisted/a.go":        module + "/api",
		"node/unlisted/a.go":   module + "/api",
	}
	allowed := map[string]string{
		"wallet/c.go":           "math/bits",
		"wallet/e/e.go":         module + "/api",
		"wallet/e/f.go":         "time",
		"storage/b.go":          module + "/internal/base",
		"consensus/b.go":        module + "/storage/journal",
		"node/gateway/a.go":     module + "/node/leader",
		"node/b.go":             module + "/node/recovery",
		"node/leader/a_test.go": module + "/testkit/poll",
		"cmd/edgereel/b.go":     module + "/chaos/sim",
	}
	dir := t.TempDir()
	writeFile(t, dir, "go.mod", "module "+module+"\n\ngo 1.27\n")
	for _, files := range []map[string]string{planted, allowed} {
		for path, imported := range files {
			writeFile(t, dir, path, fmt.Sprintf("package %s\n\nimport _ %q\n", filepath.Base(filepath.Dir(path)), imported))
		}
	}
	packages, err := goList(t.Context(), dir, "./...")
	if err != nil {
		t.Fatal(err)
	}
	wrong := wrongImports(packages)
	for path, imported := range planted {
		line := fmt.Sprintf("%s/%s imports %s: ", module, filepath.Dir(path), imported)
		if !slices.ContainsFunc(wrong, func(found string) bool { return strings.HasPrefix(found, line) }) {
			t.Errorf("not found: %s", line)
		}
	}
	if len(wrong) != len(planted) {
		t.Errorf("%d violations, planted %d:\n%s", len(wrong), len(planted), strings.Join(wrong, "\n"))
	}
}
