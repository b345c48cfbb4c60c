package studio

import (
	"context"
	"fmt"
	"math/big"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// PreviewRound plays the round that --repeat names, says how to get it in the browser, and
// returns it as the module plays it now.
func PreviewRound(ctx context.Context, module, flag string, p *Progress) (*roundscript.Round, error) {
	script, err := readScript(flag)
	if err != nil {
		return nil, err
	}
	m, host, err := loadForDiagnosis(ctx, module)
	if err != nil {
		return nil, err
	}
	defer func() { _ = host.Close() }() // the game was only read
	if err := checkMoves(m.Manifest(), script); err != nil {
		return nil, err
	}
	if len(script.State) > 0 || script.Steps[0].Move() != m.Manifest().Actions[0].Name {
		return nil, fmt.Errorf("%w: --repeat: this round does not begin with a bet, so only `edgereel studio try` can play it", ErrFlag)
	}
	x := &tryRun{Try: &Try{Module: module, Seed: 1}, p: p, script: script}
	g := &tryGame{x: x, m: m, mode: script.Mode, stakeMinor: script.StakeMinor}
	var last played
	var moves []string
	err = g.round(ctx, 1, g.declared, func(now played) error {
		if a, _ := m.Manifest().Action(now.st.Action); a.Choices > 1 && now.step > 1 {
			moves = append(moves, fmt.Sprintf("%s (option %d of %d)", a.Name, now.st.Choice+1, a.Choices))
		} else if len(last.out.NextActions) > 1 {
			moves = append(moves, a.Name)
		}
		last = now
		return nil
	})
	switch {
	case err == nil:
		p.say("Every round in mode %s repeats the chosen round, which wins %s × the stake.", g.mode, times(gamelogic.ExactAmount(last.won()), big.NewRat(g.stakeMinor, 1)))
	case gamelogic.IncidentKind(err) != "":
		p.say("The next round in mode %s repeats the chosen round, which fails and so closes the game: %s", g.mode, incidentText(last.err))
	default:
		return nil, err
	}
	if len(moves) > 0 {
		p.say("To follow it, make these moves: %s.", strings.Join(moves, ", "))
	}
	p.say("Its draws do not come from the session's seed, so it fails verification.\n")
	return &g.latest, nil
}
