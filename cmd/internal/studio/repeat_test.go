package studio

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	cometSpins = "../../../games/comet-spins/comet-spins.wasm"
	emberVault = "../../../games/ember-vault/ember-vault.wasm"
)

func silent() *Progress { return &Progress{Out: io.Discard, Now: time.Now} }

func tryText(t *testing.T, try Try) (out, warnings string, err error) {
	t.Helper()
	var stdout, stderr strings.Builder
	try.Round = 1
	err = try.Do(t.Context(), Console{Out: &stdout}, &Progress{Out: &stderr, Now: time.Now})
	return stdout.String(), stderr.String(), err
}

func scriptIn(text string) string {
	_, script, _ := strings.Cut(text, " --repeat ")
	return strings.Trim(script, "'\n")
}

func decoded[T any](t *testing.T, lines string) (last T) {
	t.Helper()
	lines = strings.TrimSpace(lines)
	if err := json.Unmarshal([]byte(lines[strings.LastIndex(lines, "\n")+1:]), &last); err != nil {
		t.Fatalf("%v in %q", err, lines)
	}
	return last
}

func rewrite(t *testing.T, from, to, old, replacement string) {
	t.Helper()
	content, err := os.ReadFile(from)
	if err != nil || !bytes.Contains(content, []byte(old)) {
		t.Fatalf("%s lacks %q, %v", from, old, err)
	}
	if err := os.WriteFile(to, bytes.Replace(content, []byte(old), []byte(replacement), 1), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestRepeat_SurvivesARebuild(t *testing.T) {
	found, _, err := tryText(t, Try{Module: emberVault, Until: "feature", Choice: []string{"choose=2"}})
	if err != nil {
		t.Fatal(err)
	}
	rebuilt := filepath.Join(t.TempDir(), "game.wasm")
	rewrite(t, emberVault, rebuilt, "\x00asm\x01\x00\x00\x00", "\x00asm\x01\x00\x00\x00\x00\x03\x01xy")
	again, warnings, err := tryText(t, Try{Module: rebuilt, Repeat: scriptIn(found), Seed: 9})
	if _, steps, _ := strings.Cut(again, "\n"); err != nil || warnings != "" || !strings.Contains(steps, "choose=2") || !strings.Contains(found, steps) {
		t.Errorf("found\n%s\nbut repeated\n%s%s%v", found, again, warnings, err)
	}
	opening, _, _ := strings.Cut(scriptIn(found), ",choose")
	for script, want := range map[string]string{
		opening: "ends before step 2", opening + ",respin": "does not offer respin", opening + ".1": "other draws",
		"base,10,spin:99999": "other draws", scriptIn(found) + ",respin": "closes it after",
	} {
		if _, warnings, err := tryText(t, Try{Module: rebuilt, Repeat: script}); err != nil || !strings.Contains(warnings, want) {
			t.Errorf("%s: %q, %v; want %q", script, warnings, err, want)
		}
	}
}

func TestRepeat_LargestWin(t *testing.T) {
	tier.CI(t)
	wins := func(command string, wantX float64) {
		t.Helper()
		out, warnings, err := tryText(t, Try{Module: cometSpins, Repeat: scriptIn(command), JSON: true})
		last := decoded[struct {
			Won   int64 `json:"won_minor"`
			Stake int64 `json:"stake_minor"`
		}](t, out)
		if x := float64(last.Won) / float64(last.Stake); err != nil || warnings != "" || float32(x) != float32(wantX) {
			t.Errorf("%s wins %g, want %g: %s%v", command, x, wantX, warnings, err)
		}
	}
	var out strings.Builder
	simulate := Simulate{Module: cometSpins, Mode: "base", Rounds: 200_000, Seed: 1, JSON: true, Resume: filepath.Join(t.TempDir(), "run")}
	for range 2 { // the second run only reads the checkpoint
		if err := simulate.Do(t.Context(), &out, silent()); err != nil {
			t.Fatal(err)
		}
		r := decoded[SimulateReport](t, out.String())
		wins(r.RepeatLargest, r.MaxWinX)
	}
	if err := (&Check{Module: cometSpins, Rounds: 5000, MaxLeaves: 1, JSON: true}).Do(t.Context(), &out, silent()); !errors.Is(err, ErrNo) {
		t.Fatalf("a check without a sheet returned %v", err)
	}
	for i, r := 0, decoded[gate.Report](t, out.String()); i < 2; i++ {
		wins(r.Modes[i].Simulated.RepeatLargest, r.Modes[i].Simulated.MaxWinX)
	}
}

func TestRepeat_SavesALongRound(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	script := "base,1" + strings.Repeat(",spin:1.2", 100)
	command := repeater{module: "owl run.wasm"}.command(script)
	if r, err := readScript(scriptIn(command)); err != nil || r.String() != script || !strings.HasPrefix(command, "edgereel studio try 'owl run.wasm' --repeat @") {
		t.Errorf("%s plays %v, %v", command, r, err)
	}
}

func TestRepeat_RefusesBadRounds(t *testing.T) {
	for _, try := range []Try{{Repeat: "17"}, {Repeat: "@missing"}, {Repeat: "base,10,fly"}, {Repeat: "base,10,spin,choose=3"}, {Repeat: "base,10,spin", Until: "win"}} {
		try.Module = emberVault
		if _, _, err := tryText(t, try); !errors.Is(err, ErrFlag) {
			t.Errorf("%+v: %v", try, err)
		}
	}
	if _, err := PreviewRound(t.Context(), emberVault, "base,10,@01:0:choose", silent()); !errors.Is(err, ErrFlag) {
		t.Errorf("the preview of half a round: %v", err)
	}
}

func TestPresent_EscapesControlCharacters(t *testing.T) {
	var out strings.Builder
	present(&out, []byte(`{"grid":[["\u001b"]],"wins":["\u001b"],"feature":"\u001b","\u001b":"\u001b"}`))
	if strings.Count(out.String(), `\x1b`) != 5 {
		t.Errorf("printed %q", out.String())
	}
}

func TestRepeat_FindAndFixATrap(t *testing.T) {
	tier.CI(t)
	for _, c := range []struct{ language, file, line, fault, want string }{
		{"rust", "src/lib.rs", "if a == b && b == c {", `assert!(a + b + c < 15, "{} pearls", a - 2);`, "3 pearls"},
		{"c", "game.c", "if (s[0] == s[1] &&", "if (s[0] + s[1] + s[2] == 15) __builtin_trap();", "in pays, called by"},
		{"assemblyscript", "assembly/index.ts", "if (a == b && b == c)", "if (a + b + c == 15) unreachable();", "in assembly/index/pays, called by"},
	} {
		t.Run(c.language, func(t *testing.T) {
			dir := newProject(t, c.language)
			source, cargo := filepath.Join(dir, c.file), filepath.Join(dir, "Cargo.toml")
			rewrite(t, source, source, c.line, c.fault+c.line)
			if c.language == "rust" {
				rewrite(t, cargo, cargo, `strip = "debuginfo"`, "debug = true")
			}
			module := buildOrSkip(t, &Build{Dir: dir, Debug: c.language != "rust"}).Out
			var out strings.Builder
			err := (&Simulate{Module: module, Mode: "base", Rounds: 10_000, JSON: true}).Do(t.Context(), &out, silent())
			failed := decoded[FailedRoundReport](t, out.String())
			if err == nil || !strings.Contains(failed.Incident, c.want) || failed.Repeat != "edgereel studio try '"+module+"' --repeat base,100,spin:5.5.5" {
				t.Fatalf("%+v, %v", failed, err)
			}
			repeat := Try{Module: module, Repeat: scriptIn(failed.Repeat)}
			for _, try := range []Try{repeat, {Module: module, Until: "x=50"}} {
				if _, _, err := tryText(t, try); err == nil || !strings.Contains(err.Error(), c.want) || !strings.HasSuffix(err.Error(), failed.Repeat) {
					t.Errorf("%+v: %v", try, err)
				}
			}
			rewrite(t, source, source, c.fault, "")
			buildOrSkip(t, &Build{Dir: dir})
			if out, _, err := tryText(t, repeat); err != nil || !strings.Contains(out, "won 5000") {
				t.Errorf("after the fix: %s%v", out, err)
			}
		})
	}
}
