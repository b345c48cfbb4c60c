package registry

import (
	"maps"
	"slices"
)

const (
	grantWindowMS = 24 * 60 * 60 * 1000
	// maxReservations bounds the size of the state, and the changes that an operator's staff can
	// cause. Released reservations count too.
	maxReservations = 1000
)

// ReserveGrant counts one attempt at an unsigned grant against its operator's ceiling. The registry
// keeps that count because the grants go to different shards.
type ReserveGrant struct {
	Operator string `json:"operator"`
	// Grant is the same for attempts of which the ledger commits at most one. They count once.
	Grant        string `json:"grant"`
	Currency     string `json:"currency"`
	StakesMinor  int64  `json:"stakes_minor"`
	CeilingMinor int64  `json:"ceiling_minor"`
}

// ReleaseGrant undoes the [ReserveGrant] of an attempt that definitely had no effect.
type ReleaseGrant struct {
	Operator string `json:"operator"`
	// Seq is the sequence number of the reservation.
	Seq uint64 `json:"seq"`
}

type reservation struct {
	Seq         uint64 `json:"seq"`
	AtMS        int64  `json:"at_ms"`
	Grant       string `json:"grant"`
	Currency    string `json:"currency"`
	StakesMinor int64  `json:"stakes_minor"`
}

// recentReservations does not use the state's time, which one wrong clock could advance for good.
func (s *State) recentReservations(operator string, nowMS int64) []reservation {
	return slices.DeleteFunc(slices.Clone(s.reservations[operator]), func(r reservation) bool {
		return max(nowMS-r.AtMS, r.AtMS-nowMS) >= grantWindowMS
	})
}

// CheckGrant returns the refusal of a reservation, or nil if it fits under the ceiling.
func (s *State) CheckGrant(op *ReserveGrant, nowMS int64) *Refusal {
	recent := s.recentReservations(op.Operator, nowMS)
	stakes := map[string]int64{}
	for _, r := range recent {
		if r.Currency == op.Currency && r.Grant != op.Grant {
			stakes[r.Grant] = max(stakes[r.Grant], r.StakesMinor)
		}
	}
	left := op.CeilingMinor
	for _, minor := range stakes {
		left = max(left-minor, 0)
	}
	switch {
	case op.StakesMinor <= 0:
		return invalid("the stakes of a grant must be positive")
	case op.StakesMinor > left:
		return refuse(CodeTooMany, "", "its stakes total %d, but only %d of the %d that staff may grant unsigned in 24 hours are left (in minor units of %s)",
			op.StakesMinor, left, op.CeilingMinor, op.Currency)
	case len(recent) >= maxReservations:
		return refuse(CodeTooMany, "", "staff have already requested %d unsigned grants in 24 hours", maxReservations)
	}
	return nil
}

func (e *editing) reserveGrant(op *ReserveGrant) *Refusal {
	if r := e.CheckGrant(op, e.op.AtMS); r != nil {
		return r
	}
	added := reservation{e.seq, e.op.AtMS, op.Grant, op.Currency, op.StakesMinor}
	e.setReservations(op.Operator, append(e.recentReservations(op.Operator, e.op.AtMS), added))
	return nil
}

func (e *editing) releaseGrant(op *ReleaseGrant) {
	list := slices.Clone(e.reservations[op.Operator])
	if i := slices.IndexFunc(list, func(r reservation) bool { return r.Seq == op.Seq }); i >= 0 {
		list[i].StakesMinor = 0
		e.setReservations(op.Operator, list)
	}
}

func (e *editing) setReservations(operator string, list []reservation) {
	all := map[string][]reservation{}
	maps.Copy(all, e.reservations)
	all[operator], e.reservations = list, all
}
