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

// mayImport lists the layers, and which other layers each may import. A package belongs
// to the layer with the longest matching path. A directory that is not listed may import
// nothing from this module.
var mayImport = map[string][]string{
	"cmd": {"chaos", "chaos/sim", "chaos/trio", "client", "node", "node/config", "node/seeds", "gamelogic", "games", "sdk", "transport", "api", "internal", "internal/util"},
	// Only these two run nodes in their own process. The rest of chaos uses the client.
	"chaos/sim":  slices.Concat(belowNode, []string{"chaos", "client", "node"}),
	"chaos/trio": slices.Concat(belowNode, []string{"chaos", "client", "node"}),
	"chaos":      slices.Concat(belowNode, []string{"chaos/sim", "client"}),
	"client":     {"transport", "api", "internal", "internal/util"},
	"node":       belowNode,
	// The formats of node.yaml and the key files, which commands share with nodes.
	"node/config": belowNode,
	"node/seeds":  belowNode,
	"consensus":   {"wallet", "storage", "transport", "internal/util"},
	"gamelogic":   {"internal/util"},
	"storage":     {"internal/util"},
	"transport":   {"internal/util"},
	// Utilities know no feature, so the core layers above may import them.
	"internal/util": {},
	// A layer cannot use an internal package to reach a layer above itself; see wrongImports.
	"internal": belowNode,
	// No layer lists the test kit, so only tests can import it.
	"internal/testkit": slices.Concat(belowNode, []string{"client", "node"}),
	"wallet":           {},
	"api":              {},
	"games":            {},
	"sdk":              {},
}

var belowNode = []string{"node/config", "node/seeds", "consensus", "gamelogic", "games", "storage", "transport", "wallet", "api", "internal", "internal/util"}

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

// layerOf returns the layer of a package of this module, or "" for any other package.
func layerOf(importPath string) string {
	layer, ours := strings.CutPrefix(importPath, module+"/")
	if !ours {
		return ""
	}
	for mayImport[layer] == nil && strings.Contains(layer, "/") {
		layer = layer[:strings.LastIndex(layer, "/")]
	}
	return layer
}

// layersBelow returns the layer and those that it may depend on, directly or through other
// layers. It does not follow the imports of internal.
func layersBelow(layer string) []string {
	all := []string{layer}
	for i := 0; i < len(all); i++ {
		for _, next := range mayImport[all[i]] {
			if next != "internal" && !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all
}

// layersBehind returns the layers that an import leads to, looking through internal packages.
func layersBehind(importPath string, imports map[string][]string) (layers []string) {
	switch layer := layerOf(importPath); layer {
	case "":
	case "internal":
		for _, next := range imports[importPath] {
			layers = append(layers, layersBehind(next, imports)...)
		}
	default:
		layers = []string{layer}
	}
	return layers
}

// wrongImports returns one line per import that breaks a rule.
func wrongImports(packages []goPackage) []string {
	imports := map[string][]string{}
	for _, p := range packages {
		imports[p.ImportPath] = p.Imports
	}
	var wrong []string
	for _, from := range packages {
		for _, path := range from.Imports {
			if why := refuses(layerOf(from.ImportPath), path, imports); why != "" {
				wrong = append(wrong, fmt.Sprintf("%s imports %s: %s", from.ImportPath, path, why))
			}
		}
	}
	return wrong
}

func refuses(from, path string, imports map[string][]string) string {
	switch to := layerOf(path); {
	case from == "wallet" && to == "" && !slices.Contains(pureImports, path):
		return "the wallet is pure: no clock, disk, network, randomness or goroutines, and no dependencies"
	case to == "" || to == from:
		return ""
	case !slices.Contains(mayImport[from], to):
		return fmt.Sprintf("%s may import %v", from, mayImport[from])
	}
	for _, layer := range layersBehind(path, imports) {
		if !slices.Contains(layersBelow(from), layer) {
			return fmt.Sprintf("that would make %s depend on %s", from, layer)
		}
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
		"wallet/a.go":           `import _ "time"`,
		"wallet/b.go":           `import _ "github.com/edgereel/edgereel/storage"`,
		"wallet/d/d.go":         `import _ "math/rand/v2"`,
		"storage/a.go":          `import _ "github.com/edgereel/edgereel/wallet/d"`,
		"transport/a.go":        `import _ "github.com/edgereel/edgereel/wallet/d"`,
		"gamelogic/a.go":        `import _ "github.com/edgereel/edgereel/wallet/d"`,
		"games/a.go":            `import _ "github.com/edgereel/edgereel/gamelogic"`,
		"api/a.go":              `import _ "github.com/edgereel/edgereel/internal/base"`,
		"client/a.go":           `import _ "github.com/edgereel/edgereel/node"`,
		"consensus/a.go":        `import _ "github.com/edgereel/edgereel/gamelogic"`,
		"node/a.go":             `import _ "github.com/edgereel/edgereel/internal/testkit"`,
		"cmd/edgereel/a.go":     `import _ "github.com/edgereel/edgereel/consensus"`,
		"audit/check/a.go":      `import _ "github.com/edgereel/edgereel/node"`,
		"unlisted/a.go":         `import _ "github.com/edgereel/edgereel/api"`,
		"internal/base/a.go":    `import _ "github.com/edgereel/edgereel/storage"`,
		"transport/b.go":        `import _ "github.com/edgereel/edgereel/internal/base"`,
		"client/b.go":           `import _ "github.com/edgereel/edgereel/internal/base"`,
		"storage/b.go":          `import _ "github.com/edgereel/edgereel/internal/feature"`,
		"consensus/b.go":        `import _ "github.com/edgereel/edgereel/internal/feature"`,
		"internal/util/u/a.go":  `import _ "github.com/edgereel/edgereel/internal/feature"`,
		"internal/feature/a.go": ``,
		"internal/util/v/a.go":  ``,
		"storage/c.go":          `import _ "github.com/edgereel/edgereel/internal/util/v"`,
		"internal/upward/a.go":  `import _ "github.com/edgereel/edgereel/node"`,
		"internal/testkit/a.go": ``,
		"chaos/sim/a.go":        `import _ "github.com/edgereel/edgereel/node"`,
		"node/b.go":             `import _ "github.com/edgereel/edgereel/consensus"`,
		"wallet/c.go":           `import _ "math/bits"`,
	}
	allowed := []string{"internal/feature/a.go", "internal/util/v/a.go", "storage/c.go", "internal/base/a.go", "internal/testkit/a.go", "chaos/sim/a.go", "node/b.go", "wallet/c.go"}
	dir := t.TempDir()
	writeFile(t, dir, "go.mod", "module "+module+"\n\ngo 1.27\n")
	for path, body := range planted {
		name := filepath.Base(filepath.Dir(path))
		writeFile(t, dir, path, "package "+name+"\n\n"+body+"\n")
	}
	packages, err := goList(t.Context(), dir, "./...")
	if err != nil {
		t.Fatal(err)
	}
	wrong := wrongImports(packages)
	for path, body := range planted {
		if slices.Contains(allowed, path) {
			continue
		}
		imported := strings.Trim(strings.TrimPrefix(body, "import _ "), `"`)
		line := fmt.Sprintf("%s/%s imports %s: ", module, filepath.Dir(path), imported)
		if !slices.ContainsFunc(wrong, func(found string) bool { return strings.HasPrefix(found, line) }) {
			t.Errorf("not found: %s", line)
		}
	}
	if want := len(planted) - len(allowed); len(wrong) != want {
		t.Errorf("%d violations, planted %d:\n%s", len(wrong), want, strings.Join(wrong, "\n"))
	}
}
