package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/internal/termtext"
)

// Build holds the flags of `edgereel studio build`.
type Build struct {
	Dir     string `arg:"" optional:"" help:"The project." default:"." placeholder:"DIR" type:"existingdir"`
	Out     string `help:"The module to write; default is game.wasm in the project." short:"o" placeholder:"F" type:"path"`
	Variant string `help:"Build a variant again, which fails if the game has changed since it was tuned. Without --out, the module goes to variants/NAME." placeholder:"NAME"`
	Debug   bool   `help:"Keep the names of functions, so that a trap can name them. This changes the module's digest and can change its fuel."`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`
}

// BuildReport is what --json prints.
type BuildReport struct {
	Schema       int    `json:"schema"`
	Language     string `json:"language"`
	Compiler     string `json:"compiler"` // the compiler's version string
	Out          string `json:"out"`      // the module
	Bytes        int    `json:"bytes"`
	ModuleDigest string `json:"module_digest"`
	Admitted     bool   `json:"admitted"` // whether a host would accept the module
	Refusal      string `json:"refusal"`  // the first reason for rejection
	ID           string `json:"id"`       // from the manifest; empty when it is refused
	Version      string `json:"version"`
	mode         string // the first mode, for the suggested next command
}

func (*Build) Help() string {
	return `Compiles the project with the flags that a module needs, and checks whether a
host would accept the result. The language is detected from Cargo.toml (Rust),
assembly/index.ts (AssemblyScript), go.mod (Go) or *.c (C). If the build fails,
the previous module is left in place.

Exit codes: 0 built and accepted, 10 built but would be refused, 2 not a
project, 1 any other error. If a compiler is missing, the message says what to
install.

Examples:
  edgereel studio build
  edgereel studio build --variant 94
  edgereel studio build owl-run --out owl.wasm --json`
}

// Do builds the project and prints the report. Compiler output goes to the log writer.
func (b *Build) Do(ctx context.Context, out, log io.Writer) error {
	job := compilation{dir: b.Dir, out: cmp.Or(b.Out, filepath.Join(b.Dir, "game.wasm")), debug: b.Debug, log: log}
	if b.Variant != "" {
		source, err := buildSource(ctx, b.Dir, log)
		if err != nil {
			return err
		}
		if job.variant, err = readVariant(b.Dir, b.Variant, source); err != nil {
			return err
		}
		if b.Debug && b.Out != "" {
			// The names of functions change the digest, so a plain build has to show that the game is the tuned one.
			plain := job
			plain.debug = false
			plain.out = filepath.Join(b.Dir, "target", "plain.wasm")
			if _, err := buildAdmitted(ctx, plain); err != nil {
				return err
			}
			job.variant.digest = ""
		}
		job.out = cmp.Or(b.Out, filepath.Join(variantDir(b.Dir, b.Variant), "game.wasm"))
	}
	file := job.out
	c, err := compile(ctx, job)
	if err != nil {
		return err
	}
	seen, err := inspect(ctx, file)
	if err != nil {
		return err
	}
	r := BuildReport{
		Schema: 1, Language: c.Language, Compiler: c.Version, Out: file, Bytes: seen.Bytes, ModuleDigest: seen.ModuleDigest,
		Admitted: seen.Admitted, Refusal: seen.Refusal,
	}
	if seen.Manifest != nil {
		r.ID, r.Version, r.mode = seen.Manifest.ID, seen.Manifest.Release, seen.Manifest.Modes[0].Name
	}
	if b.JSON {
		err = printJSON(out, r)
	} else {
		r.print(out)
	}
	if err == nil && !r.Admitted {
		return ErrNo
	}
	return err
}

func (r *BuildReport) print(out io.Writer) {
	verdict := "would be accepted"
	if !r.Admitted {
		verdict = "would be REFUSED: " + r.Refusal
	}
	fmt.Fprintf(out, "built      %s, %d bytes\ncompiler   %s\nmodule     %s\nadmission  %s\n", r.Out, r.Bytes, r.Compiler, r.ModuleDigest, verdict)
	if r.ID != "" {
		fmt.Fprintf(out, "game       %s %s\nnext       edgereel studio simulate %s --mode %s\n", r.ID, r.Version, termtext.ShellWord(r.Out), r.mode)
	}
}

// ErrNoCompiler means that a project's language has no usable compiler on this
// machine. The error says what to install.
var ErrNoCompiler = errors.New("no compiler")

// Compiled identifies the compiler that built a module.
type Compiled struct {
	Language string
	Version  string // the compiler's version string
}

// Compile builds a project directory into a module file. If the build fails, an
// existing module file is left unchanged. Compile returns ErrUsage if the directory is
// not a project.
func Compile(ctx context.Context, dir, out string, log io.Writer) (Compiled, error) {
	return compile(ctx, compilation{dir: dir, out: out, log: log})
}

func compile(ctx context.Context, c compilation) (Compiled, error) {
	out := c.out
	p, err := detect(c.dir)
	if err != nil {
		return Compiled{}, err
	}
	// Build in the output directory, so that the final rename is atomic.
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil { //nolint:gosec // as a compiler would
		return Compiled{}, fmt.Errorf("create the output directory: %w", err)
	}
	work, err := os.MkdirTemp(filepath.Dir(out), ".build-")
	if err != nil {
		return Compiled{}, fmt.Errorf("create the build directory: %w", err)
	}
	fresh, err := filepath.Abs(filepath.Join(work, "game.wasm"))
	version := ""
	if err == nil {
		c.out, c.rustc = fresh, systemRustc
		version, err = p.compile(&c, ctx)
	}
	if err == nil {
		err = c.variant.verify(fresh)
	}
	if err == nil {
		err = os.Rename(fresh, out)
	}
	if err := errors.Join(err, os.RemoveAll(work)); err != nil {
		return Compiled{}, fmt.Errorf("build %s: %w", p.language, err)
	}
	return Compiled{Language: p.language, Version: version}, nil
}

// project describes how to recognize and build a project in one language.
type project struct {
	language string
	marks    []string // glob patterns; any match identifies the language
	compile  func(*compilation, context.Context) (version string, err error)
}

var projects = []project{
	{"rust", []string{"Cargo.toml"}, (*compilation).rust},
	{"assemblyscript", []string{filepath.Join("assembly", "index.ts")}, (*compilation).assemblyScript},
	{"go", []string{"go.mod"}, (*compilation).golang},
	{"c", []string{"*.c", filepath.Join("src", "*.c")}, (*compilation).c},
}

// detect determines a project's language from its files.
func detect(dir string) (project, error) {
	var found []project
	var why, names []string
	for _, p := range projects {
		for _, mark := range p.marks {
			names = append(names, mark)
			if hits, err := filepath.Glob(filepath.Join(quoted(dir), mark)); err == nil && len(hits) > 0 {
				found, why = append(found, p), append(why, mark+" for "+p.language)
				break
			}
		}
	}
	where := cmp.Or(dir, "the current directory")
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0:
		return project{}, fmt.Errorf("%w: %s is not a project: it contains none of %s; create one with `edgereel studio init`", ErrUsage, where, strings.Join(names, ", "))
	}
	return project{}, fmt.Errorf("%w: %s has project files for several languages: %s", ErrUsage, where, strings.Join(why, ", "))
}

// quoted escapes the glob metacharacters in a directory name.
func quoted(dir string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(dir)
}
