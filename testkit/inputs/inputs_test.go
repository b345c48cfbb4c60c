package inputs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

const sampleTest = `package sample

import ("os"; "os/exec"; "testing"; "example.com/m/inputs")

func TestMain(m *testing.M) { inputs.Watch(m).Run() }

func TestParent(t *testing.T) {
	inputs.Packages(t, "../program")
	inputs.Files(t, "../scripts")
	inputs.Checkout(t, "../checkout")
	if err := exec.Command(os.Args[0], "-test.run=Child", inputs.OfChild(t)).Run(); err != nil {
		t.Fatal(err)
	}
}

func TestParentLater(t *testing.T) {
	os.Rename("../pending/edit", "../library/library.go")
}

func TestChild(t *testing.T) { os.Getenv("SAMPLE_SETTING"); os.ReadFile("../notes/read") }
`

// TestCache edits a small module, and checks after each edit whether the go command reruns its test.
func TestCache(t *testing.T) {
	tier.CI(t)
	t.Setenv("GOFLAGS", "-trimpath") // the caller's flags may disable the cache
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(after string, cached bool) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run=Parent", "./sample")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "(cached)") != cached {
			t.Fatalf("after %s, want cached=%t, got %v: %s", after, cached, err, out)
		}
	}
	if err := os.CopyFS(filepath.Join(dir, "inputs"), os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	write("sample/sample_test.go", sampleTest)
	sources := map[string]string{
		"go.mod":              "module example.com/m\ngo 1.27\n",
		"program/main.go":     "package main\nimport (\"embed\"; _ \"example.com/m/library\")\n//go:embed pages\nvar pages embed.FS\nfunc main() {}\n",
		"program/pages/a/b":   "",
		"library/library.go":  "package library\n",
		"checkout/.gitignore": "dist",
		"checkout/a/b":        "",
		"scripts/deep/run":    "",
		"notes/read":          "",
	}
	for name, text := range sources {
		write(name, text)
	}
	write("checkout/dist/old", "")
	if err := exec.CommandContext(t.Context(), "git", "init", "-q", dir).Run(); err != nil {
		t.Fatal(err)
	}
	expect("the first checkout", false)
	write("checkout/dist/new", "")
	write("notes/unread", "")
	expect("an unrelated edit", true)

	sources["checkout/a/added"] = ""
	sources["library/added.go"], sources["program/pages/added"], sources["scripts/deep/added"] = "package library\n", "", ""
	for name, text := range sources {
		write(name, text+"\n")
		expect("an edit of "+name, false)
	}
	expect("no edit", true)
	t.Setenv("SAMPLE_SETTING", "1")
	expect("a change of the child's variable", false)

	write("pending/edit", "package library // edited during the run\n")
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -tags=other")
	expect("a change of GOFLAGS", false)
	expect("an edit during the run", false)
}
