package gate

import (
	"slices"
	"strings"
)

// The values of Mode.HiddenDraws.
const (
	drawsHarmless = "harmless"
	drawsSecret   = "secret"
)

// hiddenDraws returns Mode.HiddenDraws.
func (s *modeState) hiddenDraws() string {
	dependsOnState := func(e *enumeration) bool {
		p := e.Result.Playable
		return p == nil || p.Optimal.Cmp(p.InformedOptimal) != 0
	}
	switch x := s.Comparison; {
	case s.exact != nil && s.exact.RTPOptimal == nil:
		return ""
	case s.exact != nil && !slices.ContainsFunc(s.Enumerations, dependsOnState):
		return drawsHarmless
	case x != nil && x.Bound.Verdict == Pass && !x.Secret && !x.Bound.reliesOnSecrets():
		return drawsHarmless
	case s.exact == nil && x == nil && s.tally != nil && s.Simulation.Done && !s.tally.Choices:
		return ""
	}
	return drawsSecret
}

// reliesOnSecrets reports whether a player may gain from knowing the draws. The exact solver keeps
// hidden whatever is drawn after the first decision, so it is not enough that the openings hide nothing.
func (b *bound) reliesOnSecrets() bool {
	if b.Sampling != nil {
		return b.Hides
	}
	return b.Informed != b.Decisions || b.Hides && b.Best.Sum > 0
}

// NeedsSecrecy reports whether the draws of an open round must be kept from its player (PROTOCOL 59).
// It is false only if the report shows that knowing them gains nothing in any mode.
func (r *Report) NeedsSecrecy() bool {
	return len(r.Modes) == 0 || slices.ContainsFunc(r.Modes, r.needsSecrecy)
}

func (r *Report) needsSecrecy(m Mode) bool {
	switch {
	case m.HiddenDraws != "":
		return m.HiddenDraws != drawsHarmless
	case m.Exact != nil && m.Exact.Countable && m.Exact.RTPOptimal == "":
		return false
	}
	// Either the mode has no choices, or the report is from v0.6.0 or older.
	for _, c := range r.Checks {
		switch {
		case c.Mode != m.Mode:
		case c.Name == "strategies": // only sampled moves always assumed a player who knows the state
			return c.Verdict != Pass || !strings.HasSuffix(c.Detail, "the moves that follow them were compared by simulation")
		case c.Name == "player-choices" && c.Verdict != Pass:
			return true
		}
	}
	// v0.1.0, which had no margin, did not look for choices in a simulation.
	return m.Exact != nil && m.Exact.Countable || m.Simulated == nil || r.Asked.MarginRTP == ""
}
