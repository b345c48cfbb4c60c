package wallet

import (
	"cmp"
	"math"
)

// breakMS is the pause that ends a sitting.
const breakMS = 30 * 60 * 1000

// RealityCheck describes a wallet's play, in all games, since its last break of 30 minutes.
type RealityCheck struct {
	// Valid is false during such a break, and before version 6.
	Valid bool
	// NetMinor is the payouts of finished rounds less the costs of all rounds.
	NetMinor  int64
	ElapsedMS int64
}

// sitting is a wallet's play since its last break. Sessions have no effect on it, except
// that opening one can start it.
type sitting struct {
	// lastMS is the time of the player's last step, and elapsedMS the length up to then.
	lastMS, elapsedMS int64
	netMinor          int64
}

func (a *account) packProtection(w *writer) {
	if t := &a.sitting; t.lastMS != 0 {
		w.byte(tagRealityCheck)
		w.int(t.lastMS - a.lastRoundMS) // usually 0
		w.int(t.elapsedMS)
		w.int(t.netMinor)
	}
	if a.limits.isExtended() {
		w.byte(tagExtendedLimits)
		a.limits.packExtended(w, a.lastRoundMS)
	} else if a.hasLimits {
		w.byte(tagLimits)
		a.limits.pack(w)
	}
	a.packSiblings(w)
}

func (a *account) unpackProtection(r *reader) {
	if r.tagged(tagRealityCheck) {
		a.sitting = sitting{a.lastRoundMS + r.int(), r.int(), r.int()}
		r.set(a.sitting.lastMS != 0)
	}
	if r.tagged(tagLimits) {
		a.hasLimits = true
		a.limits.unpack(r)
	} else if r.tagged(tagExtendedLimits) {
		a.hasLimits = true
		a.limits.unpackExtended(r, a.lastRoundMS)
		r.set(a.limits.isExtended())
	}
	a.unpackSiblings(r)
}

// realityCheckIntervalMS returns the player's or else the operator's interval. The jurisdiction
// may shorten either.
func (s *Shard) realityCheckIntervalMS(a *account) int64 {
	set := s.operators[a.operator].settings()
	return stricterLimit(cmp.Or(a.limits.RealityCheckIntervalMS, set.RealityCheckIntervalMS), set.Rules.RealityCheckIntervalMS)
}

func (s *Shard) realityCheck(a *account) RealityCheck {
	idleMS := s.waited(a.sitting.lastMS)
	if a.sitting.lastMS == 0 || idleMS >= breakMS {
		return RealityCheck{}
	}
	return RealityCheck{Valid: true, NetMinor: a.sitting.netMinor, ElapsedMS: a.sitting.elapsedMS + idleMS + s.slewedSince(a.sitting.lastMS)}
}

// startSitting starts a sitting unless there is one. It does not interrupt a break that is
// under way, so reloading the page costs a waiting player nothing.
func (s *Shard) startSitting(a *account) RealityCheck {
	if s.version >= versionProtection && !s.realityCheck(a).Valid {
		if a.sitting = (sitting{lastMS: s.nowMS}); a.sharesTime() {
			a.lastBeforeBreak = a.lastSession - 1 // the last session is the one that is being opened
		}
	}
	return s.realityCheck(a)
}

// countStep adds a step to the sitting. Steps taken on the player's behalf do not prolong it.
func (s *Shard) countStep(a *account, req *PlayRequest, costMinor int64) {
	if c := s.realityCheck(a); s.version >= versionProtection && req.Person == "" && (c.Valid || !a.sharesTime()) {
		a.sitting = sitting{lastMS: s.nowMS, elapsedMS: c.ElapsedMS, netMinor: saturatingAdd(c.NetMinor, -costMinor)}
	}
}

// countPayout adds the end of a round to the sitting and to the loss.
func (s *Shard) countPayout(a *account, r *round, paidMinor int64) {
	if s.realityCheck(a).Valid {
		a.sitting.netMinor = saturatingAdd(a.sitting.netMinor, paidMinor)
	}
	s.countLoss(a, r, paidMinor)
}

func saturatingAdd(a, b int64) int64 {
	switch sum, err := Add(a, b); {
	case err == nil:
		return sum
	case b > 0:
		return math.MaxInt64
	}
	return math.MinInt64
}
