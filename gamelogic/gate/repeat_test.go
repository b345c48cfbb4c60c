package gate_test

import (
	"crypto/sha256"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// rareTrap opens with one of 50 states. In state 7, one choice traps on one draw of the given bound.
func rareTrap(choice, bound int32) *tiny.Game {
	is := func(value []byte, n int32) []byte { return tiny.Equal(value, tiny.I32(n)) }
	pay := tiny.Close(tiny.Draw(2))
	rare := tiny.If(is(tiny.Draw(bound), bound-1), tiny.Trap(), pay)
	pick := tiny.If(tiny.Times(is(tiny.Load(tiny.State), 7), is(tiny.Load(tiny.Choice), choice)), rare, pay)
	g := tiny.New(tiny.If(tiny.Load(tiny.StateLength), pick, tiny.Open(tiny.I32(0), tiny.Draw(50), 1<<2)))
	g.Manifest.Actions[1].Choices = 2
	g.Manifest.ID, g.Manifest.Name, g.Manifest.Modes[0].MaxWinX = "coin", "Coin", 1
	return g
}

func TestCheck_RepeatsTheFailingRound(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	badAdvice := rareTrap(2, 1)
	badAdvice.Advise = tiny.If(tiny.Equal(tiny.Load(tiny.State), tiny.I32(7)), tiny.Trap(), tiny.I32(2))
	largeOpening := rareTrap(1, 50_000)
	largeOpening.Play = tiny.Join(tiny.Keep(tiny.If(tiny.Load(tiny.StateLength), tiny.I32(0), tiny.Draw(1<<30))), largeOpening.Play)
	for name, c := range map[string]struct {
		game      *tiny.Game
		maxLeaves uint64
		script    string
	}{
		"plays":      {rareTrap(1, 1), 1, `spin:7,pick=1:0`},
		"inputs":     {rareTrap(1, 2), 1, `@07000000:0,pick=1:1`},
		"advice":     {badAdvice, 1, `spin:7`},
		"exact":      {rareTrap(1, 50_000), 0, `spin:7,pick=1:49999`},
		"rounds":     {rareTrap(0, 200), 1, `spin:7,pick:199`},
		"strategies": {largeOpening, 0, `spin:\d+\.7,pick=1:49999`},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := gate.Check(t.Context(), gate.Config{Wasm: c.game.Build(), PAR: []byte(coinPAR), Rounds: 60_000, Seed: 1, MaxLeaves: c.maxLeaves})
			if err != nil {
				t.Fatal(err)
			}
			want := regexp.MustCompile(`^edgereel studio try game.wasm --repeat base,\d+,` + c.script + `$`)
			for _, f := range r.Failures() {
				if f.Name == name && want.MatchString(f.Repeat) {
					return
				}
			}
			t.Errorf("no command matches %s in %+v", want, r.Failures())
		})
	}
}

// A module's names and messages are text in reports, and are absent from the errors of real play.
func TestCheck_NamesTheTrap(t *testing.T) {
	t.Parallel()
	var code []byte
	for i, c := range []byte("panic:<i>\x1b[2J\nround <x>") {
		code = tiny.Join(code, tiny.Store(int32(i), tiny.I32(int32(c))))
	}
	wasm := append(tiny.New(code, tiny.Keep(tiny.Draw(1)), tiny.Trap()).Build(), "\x00\x0f\x04name\x01\x08\x01\x04\x05pays\n"...)
	r := check(t, wasm, coinPAR)
	fails(t, r, "plays", `trap: <i>\x1b[2J round <x>, in pays\n`)
	var text, page strings.Builder
	if err := r.WriteText(&text); err != nil || !strings.Contains(text.String(), "--repeat base,1,spin:0\n") {
		t.Errorf("%v: %s", err, &text)
	}
	if err := r.WriteHTML(&page); err != nil || strings.Contains(page.String(), "<i>") || !strings.Contains(page.String(), "--repeat base,1,spin:0<") {
		t.Errorf("%v: %s", err, &page)
	}

	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(wasm)}})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	m, err := host.Load(t.Context(), wasm)
	if err != nil {
		t.Fatal(err)
	}
	_, err = m.Play(t.Context(), gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 1, Draws: gamelogic.NewScriptedDraws([]uint32{0})})
	if err == nil || regexp.MustCompile(`pays|<i>|spin`).MatchString(err.Error()) {
		t.Errorf("real play fails with %q", err)
	}
}
