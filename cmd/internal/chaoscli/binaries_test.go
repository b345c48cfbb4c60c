package chaoscli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// directoryWith returns a new directory with the given executable files.
func directoryWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// smallClone returns a clone whose node binary prints the value of a Go expression.
func smallClone(t *testing.T, expression string) string {
	t.Helper()
	return directoryWith(t, map[string]string{
		"go.mod":                 "module github.com/edgereel/edgereel\n",
		"tools/go.mod":           "module github.com/edgereel/edgereel/tools\n",
		"cmd/edgereel/main.go":   "package main\nimport \"os\"\nvar version = " + expression + "\nfunc main() { os.Stdout.WriteString(version) }\n",
		"cmd/edgereel/faults.go": "//go:build faults\n\npackage main\nfunc init() { version += \"+faults\" }\n",
	})
}

func TestFind(t *testing.T) {
	tier.CI(t)
	const script = "#!/bin/sh\necho installed\n"
	installed := directoryWith(t, map[string]string{"edgereel": script, "edgereel-faults": script})
	withGo := installed + string(os.PathListSeparator) + os.Getenv("PATH")
	clone, outside := smallClone(t, `"built"`), directoryWith(t, map[string]string{"go.mod": "module example.com/other\n"})
	for _, tc := range []struct {
		name, dir, path  string
		variant          Variant
		version, failure string
	}{
		{"clone before PATH", clone, withGo, Ordinary, "built", ""},
		{"faults from a nested module", filepath.Join(clone, "tools"), withGo, Faults, "built+faults", ""},
		{"broken clone", smallClone(t, "typo"), withGo, Ordinary, "", "undefined: typo"},
		{"clone without Go", clone, installed, Ordinary, "installed", ""},
		{"outside a clone", outside, withGo, Ordinary, "installed", ""},
		{"wrong variant", outside, withGo, Faults, "", "needs a build with fault injection"},
		{"missing", outside, outside, Faults, "", "go build -tags faults"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			temporary := t.TempDir()
			t.Chdir(tc.dir)
			t.Setenv("PATH", tc.path)
			t.Setenv("TMPDIR", temporary)
			finder := &Finder{Progress: io.Discard}
			b, err := finder.Find(t.Context(), tc.variant)
			if b.Version != tc.version || (err == nil) != (tc.failure == "") || err != nil && !strings.Contains(err.Error(), tc.failure) {
				t.Errorf("got %+v, %v", b, err)
			}
			finder.Close()
			if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
				t.Errorf("temporary files remain: %v, %v", left, err)
			}
		})
	}
}
