package strategy

import "slices"

const (
	// A sample changes each draw probesPerDraw times, and probesPerRound times in one round.
	probesPerDraw  = 256
	probesPerRound = 8
	// Probes may take probeSteps steps, and half of all steps beyond that.
	probeSteps = 50_000
	// nearDraws is the distance within which two draws are likely to work together.
	nearDraws = 2
)

type probe struct {
	offered string
	draw    DrawID
}

// findUnshown looks for draws of the round that was just played which change its state but
// nothing that was shown. The last draws come first, because prizes are usually drawn last.
func (p *opener) findUnshown(state, offered string) error {
	dealt, random := slices.Clone(p.dealer.dealt), p.dealer.random
	for i, id := range slices.Backward(dealt) {
		if p.probes[probe{offered, id}] == probesPerDraw || p.probed > probeSteps+p.sample.Steps/2 {
			continue
		}
		p.probes[probe{offered, id}] += probesPerRound
		before := p.sample.Steps
		for try := range probesPerRound {
			partners := dealt
			if try%2 == 0 {
				partners = dealt[max(0, i-nearDraws):min(len(dealt), i+nearDraws+1)]
			}
			if err := p.change(state, id, partners[random.IntN(len(partners))]); err != nil {
				return err
			}
		}
		p.probed += p.sample.Steps - before
	}
	return nil
}

// change gives a draw another value. If that shows, a second draw may cover it up, as the noise
// in a hint does.
func (p *opener) change(state string, id, partner DrawID) error {
	changed := []DrawID{id}
	defer p.dealer.redraw(id)()
	alike, err := p.play(p.shown)
	if err == nil && !alike {
		changed = append(changed, partner)
		defer p.dealer.redraw(partner)()
		alike, err = p.play(p.shown)
	}
	if alike && string(p.out.State) != state {
		p.sample.Unshown = Union(p.sample.Unshown, changed)
	}
	return err
}
