package studio

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// compilation is one build of a project directory into a module file.
type compilation struct {
	dir, out string
	debug    bool // keep the names of functions
	quiet    bool // print only cargo's warnings and errors
	variant  variant
	log      io.Writer
	rustc    []string // rustc locations to try after PATH
}

// run runs a tool in the project directory and sends its output to the log.
func (c *compilation) run(ctx context.Context, env []string, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = c.log, c.log
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w; see its output above", filepath.Base(name), err)
	}
	return nil
}

// ask runs a tool and returns the first line of its output, or "" if it fails.
func (c *compilation) ask(ctx context.Context, name string, args ...string) string {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = c.dir
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(out), "\n")
	return strings.TrimSpace(line)
}

func noCompiler(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNoCompiler, fmt.Sprintf(format, args...))
}

// ---- C

func (c *compilation) c(ctx context.Context) (string, error) {
	clang, err := c.clang(ctx)
	if err != nil {
		return "", err
	}
	sources, err := filepath.Glob(filepath.Join(quoted(c.dir), "*.c"))
	if err != nil {
		return "", err
	}
	more, err := filepath.Glob(filepath.Join(quoted(c.dir), "src", "*.c"))
	if err != nil {
		return "", err
	}
	args := []string{
		"--target=wasm32", "-std=c11", "-Wall", "-Wextra", "-O2", "-nostdlib", "-ffreestanding", "-mcpu=mvp", "-mbulk-memory", "-I.",
		"-Wl,--no-entry", "-Wl,-z,stack-size=16384", "-Wl,--stack-first", "-o", c.out,
	}
	if c.debug {
		args = append(args, "-fno-inline") // an inlined function has no frame
	} else {
		args = append(args, "-Wl,--strip-all")
	}
	for _, s := range append(sources, more...) {
		relative, err := filepath.Rel(c.dir, s)
		if err != nil {
			return "", err
		}
		args = append(args, relative)
	}
	return c.ask(ctx, clang, "--version"), c.run(ctx, nil, clang, args...)
}

// clang finds a clang that supports wasm32 and has the wasm-ld linker.
func (c *compilation) clang(ctx context.Context) (string, error) {
	names := []string{"clang"}
	for version := 30; version >= 14; version-- {
		names = append(names, "clang-"+strconv.Itoa(version))
	}
	why := "clang was not found"
	for _, name := range names {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		out, err := exec.CommandContext(ctx, path, "--print-targets").Output()
		if err == nil && !strings.Contains(string(out), "wasm32") {
			why = path + " does not support wasm32"
			continue
		}
		linker := c.ask(ctx, path, "-print-prog-name=wasm-ld")
		if _, err := exec.LookPath(linker); err != nil {
			why = path + " has no linker wasm-ld"
			continue
		}
		return path, nil
	}
	return "", noCompiler("%s; install clang 14 or newer with its linker: on Debian and Ubuntu `apt install clang lld`, on macOS `brew install llvm lld`", why)
}

// ---- Go

var goVersion = regexp.MustCompile(`go1\.(\d+)`)

func (c *compilation) golang(ctx context.Context) (string, error) {
	install := "install Go 1.24 or newer from https://go.dev/dl/"
	path, err := exec.LookPath("go")
	if err != nil {
		return "", noCompiler("go was not found; %s", install)
	}
	version := c.ask(ctx, path, "version")
	if n := goVersion.FindStringSubmatch(version); n != nil {
		if minor, err := strconv.Atoi(n[1]); err == nil && minor < 24 {
			return "", noCompiler("%s is too old to export WebAssembly functions; %s", version, install)
		}
	}
	env := []string{"GOOS=wasip1", "GOARCH=wasm", "GOFLAGS=", "GOWORK=off", "CGO_ENABLED=0"}
	strip := "-ldflags=-s -w"
	if c.debug {
		strip = "-ldflags=-w"
	}
	return version, c.run(ctx, env, path, "build", "-trimpath", "-buildvcs=false", "-buildmode=c-shared", strip, "-o", c.out, ".")
}

// ---- AssemblyScript

func (c *compilation) assemblyScript(ctx context.Context) (string, error) {
	install := "install node 26 or newer with npm from https://nodejs.org"
	node, err := exec.LookPath("node")
	if err != nil {
		return "", noCompiler("node was not found; %s", install)
	}
	asc := c.asc()
	if asc == "" {
		npm, err := exec.LookPath("npm")
		if err != nil {
			return "", noCompiler("npm was not found, and is needed to install the compiler; %s", install)
		}
		fmt.Fprintln(c.log, "installing the compiler named in package.json")
		how := "install" // without a lock file
		if _, err := os.Stat(filepath.Join(c.dir, "package-lock.json")); err == nil {
			how = "ci"
		}
		// With NODE_ENV=production, npm would omit the compiler, which is a dev dependency.
		if err := c.run(ctx, nil, npm, how, "--include=dev", "--ignore-scripts", "--no-fund", "--no-audit"); err != nil {
			return "", fmt.Errorf("%w: npm could not install it, and the first build needs access to the npm registry: %w", ErrNoCompiler, err)
		}
		if asc = c.asc(); asc == "" {
			return "", noCompiler("package.json does not name assemblyscript; add it with `npm install --save-dev assemblyscript`")
		}
	}
	version := "AssemblyScript " + strings.TrimPrefix(c.ask(ctx, node, asc, "--version"), "Version ")
	args := []string{asc, filepath.Join("assembly", "index.ts"), "--runtime", "stub", "--noAssert", "--use", "abort="}
	if c.debug {
		args = append(args, "-O0", "--debug") // every other level inlines, and an inlined function has no frame
	} else {
		args = append(args, "-O3")
	}
	return version, c.run(ctx, nil, node, append(args, "-o", c.out)...)
}

// asc finds the AssemblyScript compiler the way Node.js resolves a package. It
// searches the project and then its parent directories, which covers workspaces.
func (c *compilation) asc() string {
	dir, err := filepath.Abs(c.dir)
	for err == nil {
		path := filepath.Join(dir, "node_modules", "assemblyscript", "bin", "asc.js")
		if _, err := os.Stat(path); err == nil {
			return path
		}
		if filepath.Dir(dir) == dir {
			break
		}
		dir = filepath.Dir(dir)
	}
	return ""
}
