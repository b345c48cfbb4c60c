package studio

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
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
edgereel = { path = %q }

[profile.release]
codegen-units = 1
panic = "abort"
`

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
		return "", errors.New("the project has no kit that can be tuned: replace its directory edgereel with that of a project from `edgereel studio init --lang rust`")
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
	if err := c.run(ctx, env, chain.cargo, "build", "--quiet", "--release", "--manifest-path", filepath.Join(work, "Cargo.toml")); err != nil {
		return "", fmt.Errorf(`build the game natively, which needs "rlib" in its crate-type, and no_std only for wasm32: %w`, err)
	}
	return exec.LookPath(filepath.Join(work, "release", "sampler"))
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
	pipes  []io.ReadWriter
	kill   context.CancelFunc
	waits  []func() error
	errors []*lastBytes
}

func startSamplers(ctx context.Context, program string, n int) (*samplers, error) {
	ctx, kill := context.WithCancel(ctx)
	s := &samplers{kill: kill}
	for range n {
		cmd, complaint := exec.CommandContext(ctx, program), &lastBytes{}
		cmd.Stderr = complaint
		in, errIn := cmd.StdinPipe()
		out, errOut := cmd.StdoutPipe()
		wait, err := child.Start(cmd, syscall.SIGKILL)
		if err := errors.Join(errIn, errOut, err); err != nil {
			s.stop()
			return nil, fmt.Errorf("start the sampler: %w", err)
		}
		s.waits, s.errors = append(s.waits, wait), append(s.errors, complaint)
		s.pipes = append(s.pipes, struct {
			io.Reader
			io.Writer
		}{out, in})
	}
	return s, nil
}

// stop ends the samplers, and returns what the first of them has printed as an error.
func (s *samplers) stop() (complaint string) {
	s.kill()
	for i, wait := range s.waits {
		if wait() != nil && complaint == "" {
			complaint, _, _ = strings.Cut(strings.TrimSpace(string(*s.errors[i])), "\nnote: run with `RUST_BACKTRACE")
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
