package gamelogic_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	checkGame = "./testdata/checkgame"
	// The bonus changes these figures by less than their tolerance, whatever it pays.
	rareBonusPAR = `{"par": 1, "id": "test-reel", "version": "1.0.0", "name": "Test Reel", "method": "by hand", "stake_multiple_minor": 1,
		"modes": [{"id": 3, "name": "base", "cost_x100": 100, "rtp": "0.9601", "hit_frequency": "0.4801", "max_win_x": 2}]}`
)

// rareBonus returns a game that has the fault's statement in a bonus of one round in 10,000. The bonus
// fills its locals from one small draw, and pays 1 to 1.63 stakes by their hash. Of the other rounds,
// 4,800 pay two stakes.
func rareBonus(t *testing.T, known knownFault) []byte {
	t.Helper()
	const localGet, localSet, localTee, i32Add, i32Mul, lessOrEqual = 0x20, 0x21, 0x22, 0x6a, 0x6c, 0x4d
	const extend, i64Load, i64Store, i64Add, i64Mul, i64ShiftRight, i64Rotate, f64ToBits = 0xad, 0x29, 0x37, 0x7c, 0x7e, 0x88, 0x8a, 0xbd
	c := newCrowded(t, 0, 4, true)
	c.word = func() []byte { return cat([]byte{localGet, 0}, i32c(c.Int32()), []byte{i32Mul}) }
	hash := c.constant('l', 0)
	for i := range c.live {
		for _, bits := range [][]byte{append(c.at('i', i), extend), c.at('l', i), append(c.at('d', i), f64ToBits)} {
			hash = cat(hash, bits, []byte{i64Add}, c.constant('l', 29), []byte{i64Rotate}, c.constant('l', c.Int64()|1), []byte{i64Mul})
		}
	}
	bonus := cat(i32c(32), call(0), i32c(-16), []byte{i32Add, localSet, 0}, c.fill(), known.statement(c),
		hash, c.constant('l', 58), []byte{i64ShiftRight}, c.constant('l', 100), []byte{i64Add})
	base := cat([]byte{localGet, 0}, i32c(4800), []byte{lessOrEqual}, i32c(200), []byte{i32Mul, extend})
	win := cat(i32c(10_000), call(0), []byte{localTee, 0, 0x04, 0x7e}, base, []byte{0x05}, bonus, []byte{0x0b})

	g := c.guest()
	mode := &g.manifest.Modes[0]
	mode.RTP, mode.HitFrequency, mode.MaxWinX = "0.9601", "0.4801", 2
	g.manifest.UnitStake, g.manifest.StakeMultipleMinor = 100, 0
	g.manifest.Actions, g.manifest.MaxState = g.manifest.Actions[:1], 0
	const action, modeID, choice, stake, stateLength, load, unequal, or, atMost = 4, 8, 12, 16, 24, 0x28, 0x47, 0x72, 0x57
	differs := func(field, want int32) []byte {
		return cat(i32c(field), []byte{load, 0, 0}, i32c(want), []byte{unequal})
	}
	refuse := func(condition []byte, code int32) []byte {
		return cat(condition, []byte{0x04, 0x40}, i32c(code), []byte{0x0f, 0x0b})
	}
	g.play = cat(
		refuse(cat(differs(modeID, 3), differs(choice, 0), []byte{or}, i32c(stake), []byte{i64Load, 0, 0}, c.constant('l', 0), []byte{atMost, or}), -1),
		refuse(differs(action, 1), -4), refuse(differs(stateLength, 0), -3),
		win, c.set('l', 0), answer(0, 1, 0, 0, 0), i32c(16384), c.at('l', 0), []byte{i64Store, 0, 0}, ret(32))
	return g.build(t)
}

// Without its workaround, each known fault stands for one that nobody knows yet.
func TestCheck_FindsRareEngineFaults(t *testing.T) {
	tier.CI(t)
	checkRareBonuses(t, map[string]string{"amd64": binaries.Build(t, "amd64", checkGame)})
}

func TestLong_CheckFindsRareEngineFaults(t *testing.T) {
	tier.Long(t)
	programs := forProcessors(t, checkGame)
	t.Run("enumerated", func(t *testing.T) { checkRareBonuses(t, programs) })
	t.Run("simulated", func(t *testing.T) { checkRareBonuses(t, programs, "-simulate") })
}

// checkRareBonuses checks a game for each fault of the programs' processors. It must pass with the
// workaround, and fail by the engine's fault without it.
func checkRareBonuses(t *testing.T, programs map[string]string, flags ...string) {
	t.Helper()
	for _, known := range knownFaults {
		program, found := programs[known.processor]
		if !found {
			continue
		}
		t.Run(known.name, func(t *testing.T) {
			dir := t.TempDir()
			game, par := saveModule(t, dir, "game", rareBonus(t, known)), filepath.Join(dir, "par.json")
			if err := os.WriteFile(par, []byte(rareBonusPAR), 0o600); err != nil {
				t.Fatal(err)
			}
			check := func(ignore string) (gate.Verdict, []gate.Result) {
				var r gate.Report
				if err := json.Unmarshal([]byte(stepsOf(t, program, slices.Concat(flags, []string{"-ignore", ignore, game, par}))[0]), &r); err != nil {
					t.Fatal(err)
				}
				return r.Verdict, slices.DeleteFunc(r.Checks, func(c gate.Result) bool { return c.Verdict != gate.Fail && c.Verdict != gate.Unproved })
			}
			if verdict, failures := check("0"); verdict != gate.Pass {
				t.Errorf("with the workaround, the verdict is %s: %+v", verdict, failures)
			}
			verdict, failures := check(fmt.Sprint(known.fault))
			if verdict != gate.Fail || len(failures) != 1 || failures[0].Name != "interpreter" || !strings.Contains(failures[0].Detail, "engine is at fault") || failures[0].Repeat == "" {
				t.Errorf("without the workaround, the verdict is %s: %+v", verdict, failures)
			}
		})
	}
}
