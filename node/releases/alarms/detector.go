package alarms

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// maxGroups keeps a shard's evidence at about 5 MiB.
const maxGroups = 8192

type modeKey struct {
	module wallet.Hash
	name   string
}

// watchedMode is a mode of a release in play. Clearing its alarm replaces it, and with it all
// its groups.
type watchedMode struct {
	game, version string
	costX100      int64
	maxRTP        float64
	sinceMS       int64
	// reason describes the evidence once the mode has been found to overpay.
	reason string
}

// group selects a mode's rounds: those of a wallet, those in a range of stakes, or all.
type group struct {
	mode     *watchedMode
	wallet   wallet.ID
	currency string
	// fromMinor is a power of four. The range ends before the next one.
	fromMinor uint64
}

// String names no wallet, because the studio reads it.
func (g group) String() string {
	switch {
	case !g.wallet.IsZero():
		return "of one wallet"
	case g.fromMinor > 0:
		return fmt.Sprintf("with stakes of %d to %d minor units of %s", g.fromMinor, 4*g.fromMinor-1, g.currency)
	}
	return "of all players"
}

type openRound struct {
	costMinor, returned float64
	in                  [groupsPerRound]membership
}

type membership struct {
	group
	evidence *evidence
	number   uint64
}

// detector tests the rounds of one shard. It is not safe for concurrent use.
type detector struct {
	shard     uint32
	threshold float64
	modes     map[modeKey]*watchedMode
	groups    map[group]*evidence
	open      map[wallet.Ref]*openRound
}

func newDetector(shard uint32) *detector {
	return &detector{shard: shard, threshold: threshold, groups: map[group]*evidence{}, open: map[wallet.Ref]*openRound{}}
}

// step counts a committed step. It reports whether that completed the evidence against its mode.
func (d *detector) step(op *wallet.Play, res *wallet.Result) bool {
	ref := wallet.Ref{Wallet: res.Wallet, Number: res.Round}
	r := d.open[ref]
	if op.StakeMinor != 0 {
		r = d.begin(op, res)
	}
	switch {
	case r == nil:
		return false
	case op.Closed:
		delete(d.open, ref)
	default:
		d.open[ref] = r
	}
	return d.credit(r, (float64(op.WinMinor)+float64(op.WinFraction)/wallet.FractionsPerMinor)/r.costMinor)
}

func (d *detector) begin(op *wallet.Play, res *wallet.Result) *openRound {
	m := d.modes[modeKey{res.Digest, op.Mode}]
	if m == nil || m.reason != "" || res.TimeMS <= m.sinceMS {
		return nil
	}
	if len(d.groups) > maxGroups-groupsPerRound {
		d.discardWeakest()
	}
	r := &openRound{costMinor: float64(op.StakeMinor) * float64(m.costX100) / 100}
	fromMinor := uint64(1) << ((bits.Len64(uint64(op.StakeMinor)) - 1) &^ 1)
	for i, g := range [groupsPerRound]group{{mode: m, wallet: res.Wallet}, {mode: m, currency: res.Currency, fromMinor: fromMinor}, {mode: m}} {
		e := d.groups[g]
		if e == nil {
			e = &evidence{}
			d.groups[g] = e
		}
		r.in[i] = membership{g, e, e.begin()}
	}
	return r
}

func (d *detector) credit(r *openRound, returned float64) bool {
	m := r.in[0].mode
	if returned == 0 || m.reason != "" {
		return false
	}
	before := lost
	if r.returned > 0 {
		before = factorsOf(r.returned / m.maxRTP)
	}
	r.returned += returned
	after := factorsOf(r.returned / m.maxRTP)
	for _, in := range r.in {
		in.evidence.credit(in.number, returned, &before, &after)
		if strength, w := in.evidence.strongest(); strength >= d.threshold {
			m.reason = fmt.Sprintf("%d rounds %s in shard %d have an RTP of %.4f, but no strategy should return more than %.4f",
				w.rounds, in.group, d.shard, w.returned/float64(w.rounds), m.maxRTP)
			return true
		}
	}
	return false
}

// discardWeakest halves the groups. Idle ones rank lower, or lucky players who left long ago
// would fill the memory.
func (d *detector) discardWeakest() {
	type ranked struct {
		group
		strength float64
	}
	all := make([]ranked, 0, len(d.groups))
	for g, e := range d.groups {
		strength, _ := e.strongest()
		if e.idle {
			strength -= d.threshold / 4
		}
		e.idle = true
		all = append(all, ranked{g, strength})
	}
	slices.SortFunc(all, func(a, b ranked) int { return cmp.Compare(a.strength, b.strength) })
	for _, g := range all[:len(all)/2] {
		delete(d.groups, g.group)
	}
}
