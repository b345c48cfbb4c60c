package studio

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/tune"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

// variant replaces a Rust project's weights and manifest while it is compiled. The zero value replaces nothing.
type variant struct {
	weights  map[string][]uint32
	manifest []byte
	// digest, if not empty, is what the module must have. Any other may not be what was tuned.
	digest string
}

// weightsFile is a variant's weights.json.
type weightsFile struct {
	ModuleDigest string              `json:"module_digest"` // of the module that tune has built
	Weights      map[string][]uint32 `json:"weights"`
	Tuning       *tuning             `json:"tuning"`
}

// readWeights reads the weights.json in a variant's directory.
func readWeights(dir string) (file weightsFile, err error) {
	path := filepath.Join(dir, "weights.json")
	text, err := textfile.ReadFile(path)
	if err != nil {
		return file, err
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return file, fmt.Errorf("%s: %w", path, err)
	}
	if file.ModuleDigest == "" {
		return file, fmt.Errorf("%s has no module_digest: run `edgereel studio tune` again", path)
	}
	return file, nil
}

// environment returns the variables that the kit reads at compile time.
func (v variant) environment() []string {
	var weights strings.Builder
	for _, name := range slices.Sorted(maps.Keys(v.weights)) {
		fmt.Fprintf(&weights, ";%s=", name)
		for _, weight := range v.weights[name] {
			fmt.Fprintf(&weights, "%d,", weight)
		}
	}
	return []string{"EDGEREEL_WEIGHTS=" + weights.String(), "EDGEREEL_MANIFEST=" + string(v.manifest)}
}

func variantDir(project, name string) string { return filepath.Join(project, "variants", name) }

// buildSource builds a Rust project as it is written, to learn its manifest and digest.
func buildSource(ctx context.Context, dir string, log io.Writer) (*InspectReport, error) {
	if p, err := detect(dir); err != nil {
		return nil, err
	} else if p.language != "rust" {
		return nil, fmt.Errorf("%w: only Rust projects have variants, but this one is in %s", ErrUsage, p.language)
	}
	return buildAdmitted(ctx, compilation{dir: dir, out: sourceModule(dir), log: log})
}

func sourceModule(project string) string { return filepath.Join(project, "target", "source.wasm") }

func buildAdmitted(ctx context.Context, c compilation) (*InspectReport, error) {
	c.quiet = true
	if _, err := compile(ctx, c); err != nil {
		return nil, err
	}
	seen, err := inspect(ctx, c.out)
	if err == nil && !seen.Admitted {
		return nil, fmt.Errorf("the module would be refused: %s", seen.Refusal)
	}
	return seen, err
}

// readVariant reads what tune has written.
func readVariant(project, name string, source *InspectReport) (variant, error) {
	dir := variantDir(project, name)
	file, err := readWeights(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return variant{}, fmt.Errorf("%w: %s has no weights.json: `edgereel studio tune` writes the variants of targets.yaml", ErrUsage, dir)
	}
	if err != nil {
		return variant{}, err
	}
	text, err := readSheet(filepath.Join(dir, "par.json"))
	if err != nil {
		return variant{}, err
	}
	sheet, err := gate.ParsePAR(text)
	if err != nil {
		return variant{}, fmt.Errorf("read par.json in %s: %w", dir, err)
	}
	v, err := newVariant(source, sheet, file.Weights)
	v.digest = file.ModuleDigest
	return v, err
}

var errNotTuned = errors.New("the module differs from the one that was tuned, so the source, the compiler or its " +
	"flags have changed, and its declared figures may be wrong: restore them, or run `edgereel studio tune` again")

// verify returns an error if the variant has a digest, and a built module has another.
func (v variant) verify(module string) error {
	if v.digest == "" {
		return nil
	}
	wasm, err := bounded.ReadFile(module, mostModule)
	if err == nil && digestText(sha256.Sum256(wasm)) != v.digest {
		return errNotTuned
	}
	return err
}

func newVariant(source *InspectReport, sheet *gate.PAR, weights map[string][]uint32) (variant, error) {
	manifest, err := tune.Manifest(source.Manifest, sheet)
	if err != nil {
		return variant{}, fmt.Errorf("%w: run `edgereel studio tune` again", err)
	}
	text, err := json.Marshal(manifest)
	return variant{weights: weights, manifest: text}, err
}
