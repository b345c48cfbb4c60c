package gate_test

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// closeShowing closes a round with a win of some stakes and a presentation.
func closeShowing(stakes int32, presentation string) []byte {
	return withPresentation(tiny.Close(tiny.I32(stakes)), 0, presentation)
}

func withPresentation(step []byte, stateBytes int, presentation string) []byte {
	const lengthAt = 16384 + 20
	presentationAt := 16384 + 32 + stateBytes
	code := tiny.Join(step, tiny.Store(lengthAt, tiny.I32(int32(len(presentation)))))
	for i := 0; i < len(presentation); i += 4 {
		word := binary.LittleEndian.Uint32([]byte(presentation[i:] + "   "))
		code = tiny.Join(code, tiny.Store(int32(presentationAt+i), tiny.I32(int32(word))))
	}
	return tiny.Add(code, tiny.I32(int32(len(presentation))))
}

func TestCheck_ShownWins(t *testing.T) {
	tier.CI(t)
	shows := func(stakes int32, win string) []byte {
		return closeShowing(stakes, `{"v":1,"grid":[[7]],"win":`+win+`}`)
	}
	loss, broken := shows(0, `"0"`), closeShowing(0, `{"v":1,"grid":[[1],],"win":"0"}`)
	either := func(a, b []byte) []byte { return tiny.If(tiny.Draw(2), a, b) }
	rareBonus := tiny.If(tiny.Draw(1500), loss, tiny.Open(tiny.I32(0), tiny.I32(1), 1<<2))
	gamble := func(fields string) []byte { // it pays one stake, and two more when the player collects
		opening := withPresentation(tiny.Open(tiny.I32(1), tiny.I32(1), 1<<2), 4, `{"v":1,"win":"100",`+fields+`}`)
		return tiny.If(tiny.Load(tiny.StateLength), shows(2, `"200"`), opening)
	}
	for _, c := range []struct {
		name      string
		play      []byte
		unitStake int64
		want      string
	}{
		{"honest", either(shows(2, `"200"`), loss), 100, `^pass: \d{5} steps show the win that they pay\n$`},
		{"more, and broken JSON", either(shows(2, `"500"`), broken), 100, `^fail: a step shows a win of 500 but pays 200.*mode "base", action "spin".*draws \[1\]\)\nwarn: .*not a valid JSON.*draws \[0\]`},
		{"less, as a number", either(shows(2, `199`), loss), 100, `^fail: .* 199 but pays 200`},
		{"in a rare bonus", tiny.If(tiny.Load(tiny.StateLength), shows(2, `"0"`), rareBonus), 100, `^fail: .*action "pick".*\n$`},
		{"at another stake", either(shows(2, `"2"`), loss), 0, `^fail: .* 2 but pays 14`},
		{"a second key", closeShowing(2, `{"v":1,"win":"500","Win":"200"}`), 100, `^fail: .* 500 but pays 200`},
		{"a list and a scatter", shows(2, `"200","lines":[{"win":"120"},{"win":30}],"scatter_win":"50"`), 100, `^pass: .*\n$`},
		{"a capped list", shows(2, `"200","wins":[{"win":"900"}],"limit_reached":true`), 100, `^pass: .*\n$`},
		{"a list with more", shows(2, `"200","lines":[{"win":"200"},{"win":"1"}]`), 100, `^fail: .*lists wins of 201`},
		{"a list of held wins", gamble(`"at_risk":"200","lines":[{"win":"250"},{"win":"50"}]`), 100, `^pass: .*\n$`},
		{"a list without the held wins", gamble(`"at_risk":"200","lines":[{"win":"100"}]`), 100, `^pass: .*\n$`},
		{"a list with more than is held", gamble(`"at_risk":"200","lines":[{"win":"301"}]`), 100, `^fail: .*lists wins of 301 in total but pays 100 and holds 200`},
		{"a list with an unreadable at_risk", gamble(`"at_risk":"lots","lines":[{"win":"300"}]`), 100, `^fail: .*lists wins of 300 in total but pays 100:`},
		{"a closed round that claims to hold wins", shows(2, `"200","at_risk":"100","lines":[{"win":"300"}]`), 100, `^fail: .*lists wins of 300 in total but pays 200:`},
		{"only a scatter", shows(2, `"200","wins":[],"scatter_win":"200"`), 100, `^pass: .*\n$`},
		{"a scatter with more", shows(2, `"200","wins":[],"scatter_win":"900"`), 100, `^fail: .*lists wins of 900`},
		{"more, and an entry without an amount", shows(2, `"200","wins":[{"symbol":"bonus"},{"win":"900"}]`), 100, `^fail: .*lists wins of 900`},
		{"a list with less", shows(2, `"200","wins":[{"win":"150"}]`), 100, `\nwarn: .*lists wins of only 150`},
		{"a list without amounts", shows(2, `"200","wins":[{"win":"big"}]`), 100, `\nwarn: .*sum was not checked`},
		{"not an amount", shows(2, `"2.00"`), 100, `^warn: .*not a whole amount`},
		{"always broken", broken, 100, `^warn: .*not a valid JSON`},
		{"own JSON", either(closeShowing(2, `{"win":"2"}`), closeShowing(2, `{"v":1,"reels":[7],"win":2}`)), 100, `^$`},
		{"own bytes", closeShowing(2, "{\x01\xff"), 100, `^$`},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := tiny.New(c.play)
			g.Manifest.UnitStake = c.unitStake
			r, got := check(t, g.Build(), "", func(c *gate.Config) { c.Rounds = 1000 }), ""
			if len(r.Modes) == 0 {
				t.Fatalf("the game was not played: %+v", r.Failures())
			}
			for _, result := range r.Checks {
				if result.Name == "shown-win" || result.Name == "presentation" {
					got += fmt.Sprintf("%s: %s\n", result.Verdict, result.Detail)
				}
			}
			if !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("got %q, want %s", got, c.want)
			}
		})
	}
}

// A cost of 1.25 is whole only at twice the unit stake, which doubles what the host pays.
func TestCheck_ShownWinIsInTheModulesUnits(t *testing.T) {
	t.Parallel()
	for shown, want := range map[string]gate.Verdict{"20": gate.Pass, "40": gate.Fail} {
		g := tiny.New(closeShowing(2, `{"v":1,"grid":[[7]],"win":"`+shown+`"}`))
		g.Manifest.UnitStake, g.Manifest.Modes[0].CostX100 = 10, 125
		if r := check(t, g.Build(), ""); !hasFinding(r, "shown-win", want) {
			t.Errorf("showing %s, want %s in %+v", shown, want, r.Checks)
		}
	}
}
