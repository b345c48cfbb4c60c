package strategy

import (
	"hash/fnv"
	"slices"
	"strings"
)

const (
	// A sample changes each draw probesPerDraw times, and probesPerRound times in one round.
	probesPerDraw  = 256
	probesPerRound = 8
	// It also changes every draw of the first roundsPerState rounds that reach a state.
	roundsPerState = 4
	// Probes may take probeSteps steps, and half of all steps beyond that. A draw that was never changed
	// may exceed this a few times.
	probeSteps = 50_000
	// nearDraws is the distance within which two draws are likely to work together.
	nearDraws = 2
)

type probe struct {
	offered string
	draw    DrawID
}

func fingerprint(kind, state string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(kind + "\x00" + state)) // a hash never fails
	return h.Sum64()
}

// findUnshown looks for draws of the round that was just played which change its state but
// nothing that was shown. The last draws come first, because prizes are usually drawn last.
func (p *opener) findUnshown() error {
	p.shown = append(p.shown[:0], p.replayed...)
	state, offered := string(p.out.State), strings.Join(p.out.NextActions, ",")
	dealt, random, at := slices.Clone(p.dealer.dealt), p.dealer.random, fingerprint(offered, state)
	familiar, complete := p.sample.probed[at] >= roundsPerState, true
	for i, id := range slices.Backward(dealt) {
		probes, allowed := p.probes[probe{offered, id}], probeSteps+p.sample.Steps/2
		if probes == 0 {
			allowed += 3 * probeSteps
		}
		if familiar && probes >= probesPerDraw || p.probed > allowed {
			complete, p.sample.partial = false, p.sample.partial || probes == 0
			continue
		}
		p.probes[probe{offered, id}] += probesPerRound
		before := p.sample.Steps
		for try := range probesPerRound {
			partners := dealt
			if try%2 == 0 {
				partners = dealt[max(0, i-nearDraws):min(len(dealt), i+nearDraws+1)]
			}
			if err := p.change(offered, state, id, partners[random.IntN(len(partners))]); err != nil {
				return err
			}
		}
		p.probed += p.sample.Steps - before
	}
	if complete {
		p.sample.probed[at]++
	}
	return nil
}

// change gives a draw another value. If that shows, a second draw may cover it up, as the noise
// in a hint does.
func (p *opener) change(offered, state string, id, partner DrawID) error {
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
		p.sample.alike[[2]uint64{fingerprint(offered, state), fingerprint(offered, string(p.out.State))}] = true
	}
	return err
}
