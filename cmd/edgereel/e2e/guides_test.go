//go:build unix

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestGuideCommands follows docs/studio/tutorial.md in each language, with the replacements from
// its first table. A language is skipped if its compiler is missing and not required.
func TestGuideCommands(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	bin, page := program(t), string(readFile(t, filepath.Join(docsDir, "studio", "tutorial.md")))
	languages, sources := tutorialRow(page, "`--lang`"), tutorialRow(page, "Your source file")
	if len(languages) != 4 || len(sources) != 4 {
		t.Fatalf("the tutorial has the languages %q and the source files %q, want four of each", languages, sources)
	}
	for i, lang := range languages {
		t.Run(lang, func(t *testing.T) {
			// The languages differ only in their compiler, and TestInitAndBuild runs all four.
			if i > 0 {
				tier.Long(t)
			}
			followTutorial(t, bin, strings.NewReplacer("--lang "+languages[0], "--lang "+lang, sources[0], sources[i]).Replace(page))
		})
	}
}

// TestLong_SlotGuideCommands follows docs/studio/slot.md, whose template takes a minute to tune.
func TestLong_SlotGuideCommands(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	followTutorial(t, program(t), string(readFile(t, filepath.Join(docsDir, "studio", "slot.md"))))
}

// tutorialRow returns the one-word cells that follow a row's title.
func tutorialRow(page, title string) []string {
	_, row, _ := strings.Cut(page, "\n| "+title+" |")
	row, _, _ = strings.Cut(row, "\n")
	return strings.Fields(strings.NewReplacer("|", "", "`", "").Replace(row))
}

// tutorialStep matches a block of commands, and captures the output that is shown below it.
var tutorialStep = regexp.MustCompile("(?s)```sh\n.*?```\n(?:```text\n(.*?)```)?")

func followTutorial(t *testing.T, bin, page string) {
	t.Helper()
	blocks, err := markedBlocks([]byte(page))
	steps := tutorialStep.FindAllStringSubmatch(page, -1)
	if err != nil || len(blocks) == 0 || len(blocks) != len(steps) {
		t.Fatalf("%d of the tutorial's %d blocks are marked to run: %v", len(blocks), len(steps), err)
	}
	r, dir := newReader(t, bin), filepath.Join(borrowCompiler(t), "empty")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for i, b := range blocks {
		cmd := r.command(b)
		cmd.Dir = dir
		if strings.Contains(b.script, "studio build") || strings.Contains(b.script, "studio tune") || strings.Contains(b.script, "cargo ") {
			// Compilers keep their settings and caches in the real home directory.
			cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(bin)+string(os.PathListSeparator)+os.Getenv("PATH"))
		}
		switch {
		case strings.Contains(b.script, "studio preview"):
			preview := launch(t, cmd, syscall.SIGINT)
			poll.UntilOrReport(t, preview.stderr.String, 2*time.Minute, func() bool { return strings.Contains(preview.stdout.String(), "Press Ctrl-C") })
			preview.end(t, syscall.SIGINT)
		case b.kind == "dev":
			r.startDev(b)
		default:
			runTutorialStep(t, cmd, steps[i][1])
		}
		if _, rest, found := strings.Cut(b.script, "\ncd "); found {
			dir = filepath.Join(dir, strings.Fields(rest)[0])
		}
	}
	r.stopDev()
}

// runTutorialStep checks that cmd succeeds and prints the shown lines. "..." marks an omission.
func runTutorialStep(t *testing.T, cmd *exec.Cmd, shown string) {
	t.Helper()
	p := launch(t, cmd, syscall.SIGKILL)
	ended := p.await(commandLimit)
	out := p.stdout.String() + p.stderr.String()
	if strings.Contains(out, ": no compiler: ") && os.Getenv("EDGEREEL_TOOLCHAINS") != "required" {
		t.Skip(p.stderr.String())
	}
	if !ended || p.code() != 0 {
		t.Fatalf("%s did not succeed:\n%s", cmd, out)
	}
	for line := range strings.Lines(shown) {
		if line != "...\n" && !strings.Contains(out, line) {
			t.Errorf("%s did not print %q:\n%s", cmd, line, out)
		}
	}
}

// borrowCompiler gives a folder with the AssemblyScript compiler of the kit in
// it, if that is installed: a project below finds it as one in a workspace does.
func borrowCompiler(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	modules, err := filepath.Abs(filepath.Join("..", "..", "..", "sdk", "assemblyscript", "node_modules"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(modules); err == nil {
		err = os.Symlink(modules, filepath.Join(dir, "node_modules"))
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
