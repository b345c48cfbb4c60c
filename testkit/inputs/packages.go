package inputs

import (
	"bytes"
	"encoding/json"
	"errors"
	"os/exec"
	"slices"
	"testing"
)

// Packages declares what "go build" reads when it gets these flags and packages.
func Packages(tb testing.TB, args ...string) {
	tb.Helper()
	// Most settings also change the test binary, but an overlay or a build tag need not.
	Variables("GOFLAGS")
	const fields = "-json=Dir,Module,GoFiles,IgnoredGoFiles,SFiles,EmbedFiles"
	list := exec.CommandContext(tb.Context(), "go", append([]string{"list", "-deps", fields}, args...)...)
	list.Stderr = tb.Output()
	out, err := list.Output()
	for decoder := json.NewDecoder(bytes.NewReader(out)); err == nil && decoder.More(); {
		var p goPackage
		// The go.mod file fixes the content of other modules.
		if err = decoder.Decode(&p); err == nil && p.Module.Main {
			err = errors.Join(declare(p.Module.GoMod), declareBelow(p.Dir, slices.Concat(p.GoFiles, p.IgnoredGoFiles, p.SFiles, p.EmbedFiles)))
		}
	}
	if err != nil {
		tb.Fatalf("list the sources of %v: %v", args, err)
	}
}

// goPackage is the part of the output of "go list" that names source files.
type goPackage struct {
	Dir    string
	Module struct {
		Main  bool
		GoMod string
	}
	GoFiles, IgnoredGoFiles, SFiles, EmbedFiles []string
}
