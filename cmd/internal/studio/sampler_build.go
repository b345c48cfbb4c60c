package studio

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/sdk"
)

// samplerBuild compiles a project for this machine, and links the sampler to it. The sampler is no
// package of its own, because cargo reads the lock file, patches and profiles only from the project.
type samplerBuild struct {
	compilation
	chain rustChain
	work  string // the directory of all that is built
	host  string // this machine's target
}

var rustHost = regexp.MustCompile(`host: (\S+)`)

// buildSampler returns the sampler's program.
func buildSampler(ctx context.Context, dir string, log io.Writer) (program string, err error) {
	b := &samplerBuild{compilation: compilation{dir: dir, log: log, rustc: systemRustc}}
	if b.chain, err = b.rustChain(ctx); err != nil {
		return "", err
	}
	if b.work, err = filepath.Abs(filepath.Join(dir, "target", "sampler")); err != nil {
		return "", err
	}
	// The project's or the user's settings may name WebAssembly as the default target.
	version, err := exec.CommandContext(ctx, b.chain.rustc, "-vV").Output()
	host := rustHost.FindSubmatch(version)
	if host == nil {
		return "", errors.Join(errors.New("`rustc -vV` does not name this machine's target"), err)
	}
	b.host = string(host[1])
	flags, err := b.moduleFlags(ctx)
	if err != nil {
		return "", fmt.Errorf("read the project's compiler flags: %w", err)
	}
	flags = append(portableFlags(flags), "-Ctarget-cpu=native")
	built, err := b.buildGame(ctx, flags)
	if err != nil {
		return "", fmt.Errorf("build the game natively, which needs no_std only for wasm32: %w", err)
	}
	return b.link(ctx, built, flags)
}

// cargoMessage is a line of cargo's --message-format json.
type cargoMessage struct {
	ManifestPath string `json:"manifest_path"`
	Target       struct{ Name string }
	Filenames    []string
	LinkedPaths  []string    `json:"linked_paths"`
	Env          [][2]string // what a build script has set
}

// library returns the Rust library that a message reports, or "".
func (m cargoMessage) library() string {
	for _, name := range m.Filenames {
		if filepath.Ext(name) == ".rlib" {
			return name
		}
	}
	return ""
}

// cargo runs cargo in the project's directory, whose configuration therefore applies.
func (b *samplerBuild) cargo(ctx context.Context, env []string, args ...string) ([]cargoMessage, error) {
	args = append(args, "--quiet", "--message-format=json-render-diagnostics")
	cmd := exec.CommandContext(ctx, b.chain.cargo, args...)
	cmd.Dir = b.dir
	cmd.Env = slices.Concat(os.Environ(), env, []string{"RUSTC=" + b.chain.rustc, "CARGO_TARGET_DIR=" + b.work})
	cmd.Stderr = b.log
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("cargo: %w; see its output above", err)
	}
	var messages []cargoMessage
	for line := range bytes.Lines(out) {
		var m cargoMessage
		if json.Unmarshal(line, &m) == nil { // a macro may print too
			messages = append(messages, m)
		}
	}
	return messages, nil
}

// flagsProbe is a package whose build script reports its compiler flags, which stable cargo shows in
// no other way. The script runs each time, because it depends on a file that does not exist.
var flagsProbe = map[string][]byte{
	"Cargo.toml": []byte("[package]\nname = \"flags\"\nversion = \"0.0.0\"\n[lib]\npath = \"lib.rs\"\n[workspace]\n"),
	"lib.rs":     []byte("#![no_std]\n#![allow(missing_docs)]\n"),
	"build.rs": []byte(`fn main() {
    println!("cargo:rerun-if-changed=always");
    println!("cargo:rustc-env=FLAGS={}", std::env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default());
}
`),
}

// flagSeparator is between the flags in CARGO_ENCODED_RUSTFLAGS.
const flagSeparator = "\x1f"

// moduleFlags returns the flags that the environment and cargo's configuration give the module.
func (b *samplerBuild) moduleFlags(ctx context.Context) ([]string, error) {
	probe := filepath.Join(b.work, "flags")
	if err := writeChanged(probe, flagsProbe); err != nil {
		return nil, err
	}
	manifest := filepath.Join(probe, "Cargo.toml")
	messages, err := b.cargo(ctx, nil, "check", "--target", b.chain.target, "--manifest-path", manifest)
	if err != nil {
		return nil, err
	}
	for _, m := range messages {
		if len(m.Env) > 0 {
			return strings.Split(m.Env[0][1], flagSeparator), nil
		}
	}
	return nil, errors.New("cargo has not reported them")
}

var portableFlag = regexp.MustCompile(`^(--cfg=|(-C|--codegen=)(overflow[-_]checks|debug[-_]assertions)(=|$))`)

// portableFlags returns the flags that change what code does on any target. Others, such as the
// target's features or the linker's arguments, suit only WebAssembly.
func portableFlags(flags []string) (portable []string) {
	joints := map[string]string{"-C": "", "--codegen": "=", "--cfg": "="} // between a flag and its value
	for i := 0; i < len(flags); i++ {
		flag := flags[i]
		if joint, takesValue := joints[flag]; takesValue && i+1 < len(flags) {
			i++
			flag += joint + flags[i]
		}
		if portableFlag.MatchString(flag) {
			portable = append(portable, flag)
		}
	}
	return portable
}

// nativeGame is a project that is compiled for this machine.
type nativeGame struct {
	game, kit   string   // their libraries
	searchPaths []string // for rustc's -L
}

// buildGame overrides only the parts of the project's profile that affect speed.
func (b *samplerBuild) buildGame(ctx context.Context, flags []string) (built nativeGame, err error) {
	env := append(variant{}.environment(), "EDGEREEL_TUNING=1",
		"CARGO_ENCODED_RUSTFLAGS="+strings.Join(flags, flagSeparator),
		"CARGO_PROFILE_RELEASE_OPT_LEVEL=3", "CARGO_PROFILE_RELEASE_CODEGEN_UNITS=1", "CARGO_PROFILE_RELEASE_LTO=false")
	messages, err := b.cargo(ctx, env, "build", "--release", "--lib", "--target", b.host)
	if err != nil {
		return built, err
	}
	manifest, err := os.Stat(filepath.Join(b.dir, "Cargo.toml"))
	if err != nil {
		return built, err
	}
	for _, m := range messages {
		built.searchPaths = append(built.searchPaths, m.LinkedPaths...)
		for _, name := range m.Filenames {
			built.searchPaths = append(built.searchPaths, "dependency="+filepath.Dir(name))
		}
		if m.library() == "" {
			continue
		}
		if own, err := os.Stat(m.ManifestPath); err == nil && os.SameFile(own, manifest) {
			built.game = m.library()
		}
		weights := filepath.Join(filepath.Dir(m.ManifestPath), "src", "slot", "weights.rs")
		if _, err := os.Stat(weights); err == nil && m.Target.Name == "edgereel" {
			built.kit = m.library()
		}
	}
	slices.Sort(built.searchPaths)
	built.searchPaths = slices.Compact(built.searchPaths)
	return built, nil
}

// link compiles the sampler with a game, unless it was last compiled from the same input.
func (b *samplerBuild) link(ctx context.Context, built nativeGame, flags []string) (string, error) {
	if built.kit == "" {
		return "", errors.New("the project has no kit that can be tuned: " +
			"copy the directory edgereel/ of a new project from `edgereel studio init --lang rust`")
	}
	if built.game == "" {
		return "", errors.New(`the game cannot be tuned until it has "rlib" in its crate-type in Cargo.toml`)
	}
	sources, err := sdk.Sampler()
	if err != nil {
		return "", err
	}
	// A library contains the hashes of its dependencies and the compiler's version.
	library, err := os.ReadFile(built.game)
	if err != nil {
		return "", err
	}
	args := append([]string{
		filepath.Join(b.work, "main.rs"), "--crate-name=sampler", "--edition=2021",
		"--target", b.host, "--out-dir", b.work,
		"--extern", "game=" + built.game, "--extern", "edgereel=" + built.kit,
		"-Copt-level=3", "-Ccodegen-units=1", "-Cpanic=abort",
	}, flags...)
	for _, path := range built.searchPaths {
		args = append(args, "-L", path)
	}
	input := sha256.Sum256(fmt.Appendf(library, "%q %q", args, sources))
	stamp := filepath.Join(b.work, "sampler.input")
	if last, err := os.ReadFile(stamp); err == nil && bytes.Equal(last, input[:]) {
		if program, err := exec.LookPath(filepath.Join(b.work, "sampler")); err == nil {
			return program, nil
		}
	}
	if err := errors.Join(os.RemoveAll(stamp), writeChanged(b.work, sources)); err != nil {
		return "", fmt.Errorf("write the sampler: %w", err)
	}
	if err := b.run(ctx, nil, b.chain.rustc, args...); err != nil {
		return "", fmt.Errorf("build the sampler: %w", err)
	}
	if err := os.WriteFile(stamp, input[:], 0o600); err != nil { //nolint:gosec // the user names the project
		return "", fmt.Errorf("write the sampler: %w", err)
	}
	return exec.LookPath(filepath.Join(b.work, "sampler"))
}

// writeChanged leaves files alone that are up to date, so that cargo does not compile them again.
func writeChanged(dir string, files map[string][]byte) error {
	err := os.MkdirAll(dir, 0o755) //nolint:gosec // as a compiler would
	for name, content := range files {
		old, unread := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(unread, fs.ErrNotExist) || !bytes.Equal(old, content) {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o644)) //nolint:gosec // as a compiler would
		}
	}
	return err
}
