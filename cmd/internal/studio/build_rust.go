package studio

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/wasmread"
)

// rustTargets lists the supported targets in order of preference. wasm32v1-none is
// preferred because its WebAssembly feature set is fixed, whereas
// wasm32-unknown-unknown gains features with newer compilers.
var rustTargets = []string{"wasm32v1-none", "wasm32-unknown-unknown"}

// systemRustc lists where Linux distributions install rustc. A PATH lookup misses
// these compilers if rustup's rustc comes first.
var systemRustc = []string{"/usr/bin/rustc", "/usr/local/bin/rustc"}

// rustChain is a Rust toolchain that has the standard library for a WebAssembly
// target.
type rustChain struct{ cargo, rustc, target string }

func (c *compilation) rust(ctx context.Context) (string, error) {
	chain, err := c.rustChain(ctx)
	if err != nil {
		return "", err
	}
	target, err := filepath.Abs(filepath.Join(c.dir, "target"))
	if err != nil {
		return "", err
	}
	env := append(c.variant.environment(), "RUSTC="+chain.rustc, "CARGO_TARGET_DIR="+target)
	if c.quiet {
		env = append(env, "CARGO_TERM_QUIET=true")
	}
	if c.debug {
		env = append(env, "CARGO_PROFILE_RELEASE_STRIP=debuginfo")
	}
	if err := c.run(ctx, env, chain.cargo, "build", "--release", "--target", chain.target); err != nil {
		return "", err
	}
	built, err := newest(filepath.Join(target, chain.target, "release"))
	if err != nil {
		return "", err
	}
	return c.ask(ctx, chain.rustc, "--version") + ", " + chain.target, c.keep(built)
}

// rustChain finds a Rust compiler that has the wasm32 standard library. It tries
// several, because the first rustc in PATH often lacks that library.
func (c *compilation) rustChain(ctx context.Context) (rustChain, error) {
	why := "rustc was not found"
	for _, name := range append([]string{"rustc"}, c.rustc...) {
		rustc, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		cargo := filepath.Join(filepath.Dir(rustc), "cargo") // use the cargo that matches this rustc
		if _, err := exec.LookPath(cargo); err != nil {
			why = rustc + " has no cargo beside it"
			continue
		}
		sysroot := c.ask(ctx, rustc, "--print", "sysroot")
		if !hasLinker(sysroot) {
			why = rustc + " has no linker rust-lld, which comes with lld"
			continue
		}
		for _, target := range rustTargets {
			if _, err := os.Stat(filepath.Join(sysroot, "lib", "rustlib", target, "lib")); err == nil {
				return rustChain{cargo, rustc, target}, nil
			}
		}
		why = fmt.Sprintf("%s (%s) has no library for wasm32", rustc, c.ask(ctx, rustc, "--version"))
	}
	return rustChain{}, noCompiler("%s; with rustup `rustup target add wasm32-unknown-unknown`, on Debian and Ubuntu `apt install rustc cargo libstd-rust-dev-wasm32 lld`", why)
}

// hasLinker reports whether rustc can find rust-lld. A rustup toolchain includes it,
// while distributions provide it in a separate package.
func hasLinker(sysroot string) bool {
	if _, err := exec.LookPath("rust-lld"); err == nil {
		return true
	}
	own, err := filepath.Glob(filepath.Join(quoted(sysroot), "lib", "rustlib", "*", "bin", "rust-lld*"))
	return err == nil && len(own) > 0
}

// newest returns the most recently built module in dir. There may be several, because
// renaming a library leaves its old module behind.
func newest(dir string) (string, error) {
	found, err := filepath.Glob(filepath.Join(quoted(dir), "*.wasm"))
	if err != nil {
		return "", err
	}
	best, when := "", time.Time{}
	for _, path := range found {
		info, err := os.Stat(path)
		if err == nil && info.ModTime().After(when) {
			best, when = path, info.ModTime()
		}
	}
	if best == "" {
		return "", fmt.Errorf("cargo built no module: Cargo.toml needs a [lib] with crate-type = [\"cdylib\"]: %w", fs.ErrNotExist)
	}
	return best, nil
}

// keep copies the built module to c.out. The original stays in place for cargo's next
// build.
func (c *compilation) keep(built string) error {
	wasm, err := os.ReadFile(built)
	if err != nil {
		return fmt.Errorf("read the built module: %w", err)
	}
	// The DWARF of Rust's core library alone exceeds the limit. A module that fits keeps its digest.
	if len(wasm) > gamelogic.MaxModule {
		wasm = wasmread.WithoutDWARF(wasm)
	}
	if err := os.WriteFile(c.out, wasm, 0o666); err != nil { //nolint:gosec // as a compiler would
		return fmt.Errorf("write the module: %w", err)
	}
	return nil
}
