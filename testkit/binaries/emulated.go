package binaries

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
)

// Build builds a main package for an architecture, and returns the binary's path.
func Build(t *testing.T, goarch, source string, linkerFlags ...string) string {
	t.Helper()
	inputs.Packages(t, source)
	path := filepath.Join(t.TempDir(), filepath.Base(source)+"-"+goarch)
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-w "+strings.Join(linkerFlags, " "), "-o", path, source)
	build.Env = append(os.Environ(), "GOARCH="+goarch, "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s for %s: %v\n%s", source, goarch, err, out)
	}
	return path
}

// ARM64 is like Build for arm64, but returns a script that runs the binary under QEMU in the
// script's own process. That binary cannot start itself as a child, so a node cannot check games.
func ARM64(t *testing.T, source string, linkerFlags ...string) string {
	t.Helper()
	return emulated(t, "qemu-aarch64-static", "", "arm64", source, linkerFlags)
}

// OldAMD64 is like ARM64 for the oldest kind of amd64 CPU on which games are compiled. It has
// SSE4.1, but neither LZCNT nor BMI1.
func OldAMD64(t *testing.T, source string) string {
	t.Helper()
	return emulated(t, "qemu-x86_64-static", "-cpu Nehalem", "amd64", source, nil)
}

// emulated needs an emulator that install.sh installs.
func emulated(t *testing.T, emulator, options, goarch, source string, linkerFlags []string) string {
	t.Helper()
	qemu, err := exec.LookPath(emulator)
	if err != nil {
		lacking := t.Skipf
		if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
			lacking = t.Fatalf
		}
		lacking("%s is missing: run testkit/binaries/install.sh", emulator)
	}
	binary := Build(t, goarch, source, linkerFlags...)
	// A process that is forked while this one has the script open for writing would make it
	// fail to start with "text file busy", so a child writes it.
	write := exec.CommandContext(t.Context(), "sh", "-c", `cat >"$0" && chmod +x "$0"`, binary+".sh")
	write.Stdin = strings.NewReader(fmt.Sprintf("#!/bin/sh\nexec %q %s \"${0%%.sh}\" \"$@\"\n", qemu, options))
	if out, err := write.CombinedOutput(); err != nil {
		t.Fatalf("write the script: %v\n%s", err, out)
	}
	return binary + ".sh"
}
