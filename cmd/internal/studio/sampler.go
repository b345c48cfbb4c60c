package studio

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/sdk"
)

const samplerManifest = `[package]
name = "sampler"
version = "0.0.0"
edition = "2021"

[workspace]

[[bin]]
name = "sampler"
path = "main.rs"

[dependencies]
game = { package = %q, path = "../.." }
edgereel.path = %q

[profile.release]
codegen-units = 1
panic = "abort"
`

var rustHost = regexp.MustCompile(`host: (\S+)`)

// buildSampler compiles a project natively with the tuner's sampler, and returns the program.
func buildSampler(ctx context.Context, dir string, log io.Writer) (string, error) {
	c := &compilation{dir: dir, log: log, rustc: systemRustc}
	chain, err := c.rustChain(ctx)
	if err != nil {
		return "", err
	}
	work, err := filepath.Abs(filepath.Join(dir, "target", "sampler"))
	if err != nil {
		return "", err
	}
	name, kit := rustPackage(c.ask(ctx, chain.cargo, "metadata", "--no-deps", "--format-version", "1"), filepath.Join(work, "..", "..", "Cargo.toml"))
	if _, err := os.Stat(filepath.Join(kit, "src", "slot", "weights.rs")); err != nil {
		return "", errors.New("the project has no kit that can be tuned: copy the directory edgereel/ of a new project from `edgereel studio init --lang rust`")
	}
	files, err := sdk.Sampler()
	if err != nil {
		return "", err
	}
	files["Cargo.toml"] = fmt.Appendf(nil, samplerManifest, name, kit)
	if err := writeChanged(work, files); err != nil {
		return "", fmt.Errorf("write the sampler: %w", err)
	}
	env := append(variant{}.environment(), "RUSTC="+chain.rustc, "CARGO_TARGET_DIR="+work, "EDGEREEL_TUNING=1", "RUSTFLAGS=-C target-cpu=native")
	// The project's or the user's settings may name WebAssembly as the default target.
	version, err := exec.CommandContext(ctx, chain.rustc, "-vV").Output()
	host := rustHost.FindSubmatch(version)
	if host == nil {
		return "", errors.Join(errors.New("`rustc -vV` does not name this machine's target"), err)
	}
	if err := c.run(ctx, env, chain.cargo, "build", "--quiet", "--release", "--target", string(host[1]), "--manifest-path", filepath.Join(work, "Cargo.toml")); err != nil {
		return "", fmt.Errorf(`build the game natively, which needs "rlib" in its crate-type, and no_std only for wasm32: %w`, err)
	}
	return exec.LookPath(filepath.Join(work, string(host[1]), "release", "sampler"))
}

// rustPackage finds a package's name and the directory of its kit in the output of `cargo metadata`.
func rustPackage(metadata, manifestPath string) (name, kit string) {
	var workspace struct {
		Packages []struct {
			Name         string
			ManifestPath string `json:"manifest_path"`
			Dependencies []struct{ Name, Path string }
		}
	}
	wanted, err := os.Stat(manifestPath)
	if err != nil || json.Unmarshal([]byte(metadata), &workspace) != nil {
		return "", ""
	}
	for _, p := range workspace.Packages {
		own, err := os.Stat(p.ManifestPath)
		for _, dependency := range p.Dependencies {
			if err == nil && os.SameFile(own, wanted) && dependency.Name == "edgereel" {
				return p.Name, dependency.Path
			}
		}
	}
	return "", ""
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

// samplers are running copies of the sampler.
type samplers struct {
	list []*sampler
	kill context.CancelFunc
}

// sampler is the input and output of one process.
type sampler struct {
	io.Writer
	out    io.Reader
	ended  bool // by itself
	stderr lastBytes
	wait   func() error
}

func (s *sampler) Read(p []byte) (int, error) {
	n, err := s.out.Read(p)
	s.ended = err != nil
	return n, err
}

func startSamplers(ctx context.Context, program string, n int) (*samplers, error) {
	ctx, kill := context.WithCancel(ctx)
	all := &samplers{kill: kill}
	for range n {
		cmd, s := exec.CommandContext(ctx, program), &sampler{}
		cmd.Stderr = &s.stderr
		var errs [3]error
		s.Writer, errs[0] = cmd.StdinPipe()
		s.out, errs[1] = cmd.StdoutPipe()
		s.wait, errs[2] = child.Start(cmd, syscall.SIGKILL)
		if err := errors.Join(errs[:]...); err != nil {
			all.stop()
			return nil, fmt.Errorf("start the sampler: %w", err)
		}
		all.list = append(all.list, s)
	}
	return all, nil
}

// stop ends the samplers. If one had ended by itself, it returns why.
func (all *samplers) stop() (complaint string) {
	all.kill()
	for _, s := range all.list {
		if err := s.wait(); s.ended && complaint == "" {
			complaint, _, _ = strings.Cut(strings.TrimSpace(string(s.stderr)), "\nnote: run with `RUST_BACKTRACE")
			complaint = cmp.Or(complaint, fmt.Sprint(err))
		}
	}
	return complaint
}

// lastBytes keeps the end of what is written to it.
type lastBytes []byte

func (l *lastBytes) Write(p []byte) (int, error) {
	all := append(*l, p...)
	*l = all[max(0, len(all)-2048):]
	return len(p), nil
}
