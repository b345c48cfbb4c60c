package strategy

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	// A sample ends early at these limits, which bound its memory.
	maxSituations      = 1024
	maxSituationStates = 32 * maxSituations
)

// Openings is a number of rounds that are played up to their first decision.
//
// The player is assumed to know every draw but the Hidden ones, whose values are narrowed down
// to those that show the same. No real player knows more, whichever draws are listed. The best
// play from the resulting situations is therefore an upper bound, and the list only makes it
// tighter. Nothing depends on the same presentation occurring twice.
type Openings struct {
	Mode       string
	StakeMinor int64
	Rounds     uint64
	Seed       [32]byte
	Hidden     []DrawID
}

// Sample is the outcome of Openings.
type Sample struct {
	Rounds, Steps uint64
	// Situations are the first decisions, under keys that are the same in every sample.
	Situations map[string]*Situation
	// Unshown lists the draws that changed a state but nothing that was shown.
	Unshown []DrawID
}

// Situation is a first decision with the number of rounds that reached it.
type Situation struct {
	proof.Situation
	Rounds uint64
}

// Add merges another sample into s.
func (s *Sample) Add(t *Sample) {
	s.Rounds, s.Steps, s.Unshown = s.Rounds+t.Rounds, s.Steps+t.Steps, Union(s.Unshown, t.Unshown)
	for key, x := range t.Situations {
		if old := s.Situations[key]; old != nil {
			old.Rounds += x.Rounds
		} else {
			s.Situations[key] = x
		}
	}
}

// opener plays one sample. It is not safe for concurrent use.
type opener struct {
	Openings
	sim      *gamelogic.Simulator
	manifest *gamelogic.Manifest
	script   *gamelogic.Script
	dealer   *dealer
	draw     func(bound uint32) uint32
	out      gamelogic.Outcome
	// shown is all that the current round has shown, and replayed is the same for a replay.
	shown, replayed []byte
	probes          map[probe]int
	probed          uint64 // steps
	states          int
	sample          *Sample
}

// Play plays the rounds. The result depends only on the module and o.
func (o Openings) Play(ctx context.Context, m *gamelogic.Module) (*Sample, error) {
	sim, err := m.NewSimulator(ctx)
	if err != nil {
		return nil, err
	}
	defer sim.Close()
	s := &Sample{Situations: map[string]*Situation{}}
	p := &opener{Openings: o, sim: sim, manifest: m.Manifest(), script: gamelogic.NewScript(), probes: map[probe]int{}, sample: s}
	p.dealer = newDealer(rand.New(rand.NewChaCha8(o.Seed)), o.Hidden) //nolint:gosec // it never affects a payout
	p.draw = p.dealer.draw
	for ; s.Rounds < o.Rounds && len(s.Situations) < maxSituations && p.states < maxSituationStates; s.Rounds++ {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := p.round(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// play plays up to the first decision and reports whether there is one. If like is not nil, it
// also requires that the round shows exactly that.
func (p *opener) play(like []byte) (bool, error) {
	p.dealer.rewind()
	p.replayed = p.replayed[:0]
	st, out := gamelogic.Step{Mode: p.Mode, StakeMinor: p.StakeMinor, Action: p.manifest.Actions[0].Name}, &p.out
	for range gamelogic.MaxRoundSteps {
		p.sample.Steps++
		st.Draws = p.script.StepFunc(p.draw)
		if err := p.sim.PlayInto(&st, out); err != nil || out.Closed {
			return false, err
		}
		from := len(p.replayed)
		p.replayed = binary.AppendVarint(binary.AppendVarint(p.replayed, out.WinMinor), int64(len(out.Presentation)))
		p.replayed = append(append(p.replayed, out.Presentation...), strings.Join(out.NextActions, ",")+";"...)
		if like != nil && !bytes.HasPrefix(like[from:], p.replayed[from:]) {
			return false, nil
		}
		if decides(p.manifest, out.NextActions) {
			return true, nil
		}
		st.State, st.WonMinor, st.Action = out.State, st.WonMinor+out.WinMinor, out.NextActions[0]
	}
	return false, proof.ErrEndless
}

func (p *opener) round() error {
	p.dealer.shuffle()
	if decision, err := p.play(nil); !decision {
		return err
	}
	p.shown = append(p.shown[:0], p.replayed...)
	state, offered := string(p.out.State), p.out.NextActions
	if err := p.findUnshown(state, strings.Join(offered, ",")); err != nil {
		return err
	}
	counts := map[string]map[int64]int64{} // sequences by state, and then by their odds
	add := func(state string, oneIn int64) {
		if counts[state] == nil {
			counts[state] = map[int64]int64{}
		}
		counts[state][oneIn]++
	}
	for more := len(p.Hidden) > 0; more; more = p.dealer.advance() {
		p.dealer.varies = true
		if alike, err := p.play(p.shown); err != nil {
			return err
		} else if alike {
			add(string(p.out.State), p.dealer.oneIn)
		}
	}
	if len(counts) <= 1 {
		clear(counts)
		add(state, 1)
	}
	p.record(offered, counts)
	return nil
}

func (p *opener) record(offered []string, counts map[string]map[int64]int64) {
	key := []byte(strings.Join(offered, ","))
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		key = fmt.Appendf(key, ";%x", state)
		for _, oneIn := range slices.Sorted(maps.Keys(counts[state])) {
			key = fmt.Appendf(key, " %d/%d", counts[state][oneIn], oneIn)
		}
	}
	s := p.sample.Situations[string(key)]
	if s == nil {
		s = &Situation{Situation: proof.Situation{Offered: offered, States: map[string]*big.Rat{}}}
		for state, sequences := range counts {
			s.States[state] = new(big.Rat)
			for oneIn, n := range sequences {
				s.States[state].Add(s.States[state], big.NewRat(n, oneIn))
			}
		}
		p.sample.Situations[string(key)], p.states = s, p.states+len(counts)
	}
	s.Rounds++
}
