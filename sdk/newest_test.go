package sdk_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/sdk"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// pointers is a game that calls through a table of functions.
const pointers = `#include "edgereel.h"

const char *game_manifest(void) {
  return "{\"manifest\":1,\"id\":\"pointers\",\"version\":\"1.0.0\",\"name\":\"Pointers\",\"max_draws\":1,\"max_state\":0,\"stake_multiple_minor\":1,"
         "\"modes\":[{\"id\":0,\"name\":\"base\",\"cost_x100\":100,\"rtp\":\"0.5\",\"hit_frequency\":\"0.5\",\"max_win_x\":1}],"
         "\"actions\":[{\"id\":1,\"name\":\"spin\"}]}";
}

static int64_t nothing(int64_t stake) { return 0 * stake; }
static int64_t all(int64_t stake) { return stake; }
static int64_t (*const volatile pays[2])(int64_t) = {nothing, all};

int32_t game_play(const edgereel_input *in, edgereel_output *out) {
  uint32_t side = 2;
  edgereel_draw_many(&side, &side, 1);
  return edgereel_close(out, pays[side](in->stake_minor));
}
`

// newestClang is the one that sdk/install.sh newest brings.
func newestClang(t *testing.T) string {
	t.Helper()
	var names []string
	for version := 40; version > 14; version-- {
		names = append(names, "clang-"+strconv.Itoa(version))
	}
	return program(t, "newest", names...)
}

// What the newest compiler makes of the kit for C with nothing but its own features on is
// taken, and plays.
func TestNewestClang(t *testing.T) {
	tier.CI(t)
	clang, dir := newestClang(t), t.TempDir()
	inputs.Files(t, "c")
	source := filepath.Join(dir, "pointers.c")
	if err := os.WriteFile(source, []byte(pointers), 0o600); err != nil {
		t.Fatal(err)
	}
	build := func(source string) *gamelogic.Module {
		out := filepath.Join(dir, filepath.Base(source)+".wasm")
		run(t, "c", nil, clang, "--target=wasm32", "-std=c11", "-Wall", "-Wextra", "-Werror", "-O2", "-nostdlib", "-ffreestanding", "-mbulk-memory",
			"-I.", "-Wl,--no-entry", "-Wl,-z,stack-size=16384", "-Wl,--stack-first", "-Wl,--strip-all", "-o", out, source)
		return loadFile(t, out)
	}
	game := build(source)
	pays(t, game, 0, 0)
	pays(t, game, 10, 1)
	playsVectors(t, build(filepath.Join("example", "lantern_pick.c")))
}

// newestRustc is the one that sdk/install.sh newest brings.
func newestRustc(t *testing.T) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		missing(t, err.Error())
	}
	return program(t, "newest", filepath.Join(cache, "edgereel", "rust", "bin", "rustc"))
}

// Rust turns on reference types and more by itself since 1.82. The kit's example plays
// with them, and so does a game that uses the standard library, which is built with them.
func TestNewestRust(t *testing.T) {
	tier.CI(t)
	rustc, dir := newestRustc(t), t.TempDir()
	inputs.Files(t, "rust", "testdata")
	build := func(kind, name string, args ...string) string {
		out := filepath.Join(dir, name)
		run(t, ".", nil, rustc, append(args, "--edition=2021", "--target=wasm32-unknown-unknown", "--crate-type="+kind, "-Dwarnings",
			"-Copt-level=3", "-Cpanic=abort", "-Cstrip=symbols", "-Clink-arg=-zstack-size=16384", "-o", out)...)
		return out
	}
	kit := build("rlib", "libedgereel.rlib", "--crate-name=edgereel", "rust/src/lib.rs")
	playsVectors(t, loadFile(t, build("cdylib", "example.wasm", "--extern=edgereel="+kit, "rust/example/lantern_pick.rs")))

	game := loadFile(t, build("cdylib", "std.wasm", "testdata/std.rs"))
	pays(t, game, 0, 0)
	pays(t, game, 10, 1)
}

// A new project builds with the newest cargo, without a warning.
func TestNewestRust_Project(t *testing.T) {
	tier.CI(t)
	rustc, dir := newestRustc(t), t.TempDir()
	project, err := sdk.ProjectFrom("rust", sdk.Starter, "owl-run", "Owl Run")
	if err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{}
	for name, content := range project {
		files[name] = &fstest.MapFile{Data: content}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	said := run(t, dir, []string{"RUSTC=" + rustc, "CARGO_TARGET_DIR=target"}, filepath.Join(filepath.Dir(rustc), "cargo"),
		"build", "--offline", "--release", "--target=wasm32-unknown-unknown")
	if strings.Contains(said, "warning") {
		t.Error(said)
	}
	game := loadFile(t, filepath.Join(dir, "target", "wasm32-unknown-unknown", "release", "game.wasm"))
	pays(t, game, 0, 1, 2, 3)
	pays(t, game, 120, 2, 2, 2)
}

func loadFile(t *testing.T, path string) *gamelogic.Module {
	t.Helper()
	wasm, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return load(t, wasm)
}

// pays checks what a spin at a stake of 10 wins with these draws.
func pays(t *testing.T, game *gamelogic.Module, wantMinor int64, draws ...uint32) {
	t.Helper()
	out, err := game.Play(t.Context(), gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 10, Draws: gamelogic.NewScriptedDraws(draws)})
	if err != nil || out.WinMinor != wantMinor {
		t.Errorf("draws %v pay %d, %v, want %d", draws, out.WinMinor, err, wantMinor)
	}
}
