package sdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// program finds a compiler or an engine. Without one of the names the test is
// skipped with the reason, or fails where all are promised to be there.
func program(t *testing.T, install string, names ...string) string {
	t.Helper()
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	missing(t, strings.Join(names, " or ")+" is missing: run sdk/install.sh "+install)
	return ""
}

func missing(t *testing.T, why string) {
	t.Helper()
	if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
		t.Fatal(why)
	}
	t.Skip(why)
}

// run starts a program in a folder of sdk and gives its output.
func run(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

func TestVectors_Node(t *testing.T) {
	tier.CI(t)
	node := program(t, "assemblyscript", "node")
	inputs.Files(t, append([]string{"vectors"}, languages...)...)
	for _, language := range languages {
		out := run(t, ".", nil, node, "vectors/play.mjs", language+"/example/example.wasm", "vectors/lantern-pick.json")
		if !strings.HasSuffix(out, " vectors\n") {
			t.Errorf("%s: %s", language, out)
		}
	}
}

func TestVectors_RustNative(t *testing.T) {
	tier.CI(t)
	// Debian's, which the pinned build has anyway, or any other: only the crate
	// itself is needed.
	cargo := program(t, "rust", "/usr/bin/cargo", "cargo")
	program(t, "c", "cc") // which links what rustc compiles
	// Cargo writes a lock file, which in the checkout would invalidate cached test results.
	dir := t.TempDir()
	for _, name := range []string{"rust", "vectors"} {
		if err := os.CopyFS(filepath.Join(dir, name), os.DirFS(name)); err != nil {
			t.Fatal(err)
		}
	}
	env := []string{"CARGO_TARGET_DIR=" + t.TempDir(), "CARGO_NET_OFFLINE=true"}
	if rustc := filepath.Join(filepath.Dir(cargo), "rustc"); filepath.Dir(cargo) == "/usr/bin" {
		env = append(env, "RUSTC="+rustc)
	}
	out := run(t, filepath.Join(dir, "rust"), env, cargo, "test", "--quiet", "--test", "*")
	if !strings.Contains(out, "test result: ok.") || strings.Contains(out, "ok. 0 passed") {
		t.Error(out)
	}
}

func TestVectors_CNative(t *testing.T) {
	tier.CI(t)
	cc := program(t, "c", "cc", "clang", "gcc")
	inputs.Files(t, "c", "vectors")
	bin := filepath.Join(t.TempDir(), "vectors")
	run(t, ".", nil, cc, "-std=c11", "-Wall", "-Wextra", "-Werror", "-O1", "-o", bin, "c/test/vectors.c")
	if out := run(t, ".", nil, bin, "vectors/lantern-pick.txt"); !strings.HasSuffix(out, " vectors\n") {
		t.Error(out)
	}
	run(t, ".", nil, cc, "-std=c11", "-Wall", "-Wextra", "-Werror", "-O1", "-o", bin, "c/test/kit.c")
	run(t, ".", nil, bin)
}

// The kit is a module of its own, so the tests of this one do not reach it.
func TestVectors_GoNative(t *testing.T) {
	tier.CI(t)
	inputs.Files(t, "go", "vectors")
	env := []string{"GOWORK=off"}
	run(t, "go", env, "go", "vet", "./...")
	run(t, "go", env, "go", "test", "-count=1", "./...") // its cache ignores the vectors, which are outside its module
}

func TestModulesAreWhatTheirSourceBuilds(t *testing.T) {
	tier.CI(t)
	inputs.Files(t, append([]string{"build.sh"}, languages...)...)
	inputs.Variables("EDGEREEL_TOOLCHAINS")
	skips := 0
	for _, language := range languages {
		if language == "assemblyscript" {
			if _, err := os.Stat("assemblyscript/node_modules/assemblyscript/bin/asc.js"); err != nil && os.Getenv("EDGEREEL_TOOLCHAINS") != "required" {
				t.Logf("assemblyscript: skipped, run sdk/install.sh assemblyscript once")
				continue
			}
		}
		out := run(t, ".", nil, "sh", "build.sh", "--check", language)
		if strings.Contains(out, "skipped") {
			skips++
		}
		t.Log(strings.TrimSpace(out))
	}
	if skips == len(languages) {
		t.Skip("no compiler of a pinned version is here")
	}
}
