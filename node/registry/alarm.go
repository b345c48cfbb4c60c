package registry

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// AlarmKind says what the rounds of a mode have shown.
type AlarmKind string

// The kinds of alarms.
const (
	// Deviates means that the RTP or the prize frequencies do not match the check's report.
	Deviates AlarmKind = "deviates"
	// Overpays means that the mode returns more than it declares for any strategy.
	Overpays AlarmKind = "overpays"
)

// Alarm is the state of the RTP alarm of one mode (PROTOCOL 45).
type Alarm struct {
	Mode string `json:"mode"`
	// Kind is empty once the alarm has been cleared.
	Kind   AlarmKind `json:"kind,omitempty"`
	Reason string    `json:"reason,omitempty"`
	AtMS   int64     `json:"at_ms,omitempty"`
	// Suspended is true if the mode takes no new rounds.
	Suspended bool `json:"suspended,omitempty"`
	// ClearedMS is when an Overpays alarm was last cleared. Earlier rounds are no longer evidence.
	ClearedMS int64 `json:"cleared_ms,omitempty"`
}

// RaiseAlarm raises or escalates the alarm of a mode. The operation's reason is the evidence.
type RaiseAlarm struct {
	Game    string    `json:"game"`
	Version string    `json:"version"`
	Mode    string    `json:"mode"`
	Kind    AlarmKind `json:"kind"`
	// Suspend applies only to Overpays.
	Suspend bool `json:"suspend,omitempty"`
	// SinceMS is the alarm's ClearedMS after which the evidence was gathered.
	SinceMS int64 `json:"since_ms,omitempty"`
}

// ClearAlarm clears the alarm of a mode, and lifts its suspension.
type ClearAlarm struct {
	Game    string `json:"game"`
	Version string `json:"version"`
	Mode    string `json:"mode"`
}

// Suspended reports whether a mode of a game's module takes no new rounds.
func (s *State) Suspended(game string, module Digest, mode string) bool {
	g := s.Game(game)
	return g != nil && slices.ContainsFunc(g.Releases, func(r *Release) bool {
		return len(r.Alarms) > 0 && r.Module == module && r.Alarm(mode).Suspended
	})
}

// InPlay reports whether the release is live or a canary.
func (r *Release) InPlay() bool { return r.Phase == Live || r.Phase == Canary }

// Alarm returns the alarm of a mode, or the zero value if it has never had one.
func (r *Release) Alarm(mode string) Alarm {
	for _, a := range r.Alarms {
		if a.Mode == mode {
			return a
		}
	}
	return Alarm{}
}

// Escalates reports whether the operation would change the alarm. A deviation is judged on
// all rounds of a release, so it is raised only once.
func (op *RaiseAlarm) Escalates(a Alarm) bool {
	if op.Kind == Overpays {
		return op.SinceMS == a.ClearedMS && (a.Kind != Overpays || op.Suspend && !a.Suspended)
	}
	return op.Kind == Deviates && !op.Suspend && a == Alarm{}
}

func (op *Op) usesAlarms() bool { return op.RaiseAlarm != nil || op.ClearAlarm != nil }

func (e *editing) raiseAlarm(op *RaiseAlarm) *Refusal {
	a, refusal := e.alarmOf(op.Game, op.Version, op.Mode)
	if refusal != nil {
		return refusal
	}
	if !op.Escalates(a) {
		return refuse(CodeStale, "No action is needed.", "that alarm of mode %s has already been raised", op.Mode)
	}
	e.setAlarm(op.Game, op.Version, Alarm{Mode: op.Mode, Kind: op.Kind, Reason: e.op.Reason, AtMS: e.op.AtMS, Suspended: op.Suspend, ClearedMS: a.ClearedMS})
	return nil
}

func (e *editing) clearAlarm(op *ClearAlarm) *Refusal {
	a, refusal := e.alarmOf(op.Game, op.Version, op.Mode)
	switch {
	case refusal != nil:
		return refusal
	case a.Kind == "":
		return refuse(CodeWrongState, "No action is needed.", "mode %s of %s %s has no alarm", op.Mode, op.Game, op.Version)
	case strings.TrimSpace(e.op.Reason) == "":
		return invalid("clearing an alarm requires a reason")
	case a.Kind == Overpays:
		// The state's own time may be far ahead after a wrong clock, and would hide all rounds until then.
		a.ClearedMS = max(e.op.AtMS, a.ClearedMS+1)
	}
	e.setAlarm(op.Game, op.Version, Alarm{Mode: op.Mode, ClearedMS: a.ClearedMS})
	return nil
}

func (e *editing) alarmOf(game, version, mode string) (Alarm, *Refusal) {
	r := e.Release(game, version)
	switch {
	case e.rules < alarmRules:
		return Alarm{}, invalid("alarms need version %d of the registry's rules", alarmRules)
	case r == nil:
		return Alarm{}, refuse(CodeUnknownVersion, "List the releases.", "there is no release %s of a game %s", version, game)
	case !slices.ContainsFunc(r.Modes, func(m Mode) bool { return m.Name == mode }):
		return Alarm{}, invalid("%s %s has no mode %.64q", game, version, mode)
	}
	return r.Alarm(mode), nil
}

func (e *editing) setAlarm(game, version string, a Alarm) {
	r := e.editRelease(game, version)
	r.Alarms = append(slices.DeleteFunc(slices.Clone(r.Alarms), func(old Alarm) bool { return old.Mode == a.Mode }), a)
	slices.SortFunc(r.Alarms, func(a, b Alarm) int { return cmp.Compare(a.Mode, b.Mode) })
}

// describeAlarm returns the action and subject of an alarm's audit event.
func (op *Op) describeAlarm() (action, about string) {
	const subject = "%s@%s mode=%s"
	if c := op.ClearAlarm; c != nil {
		return "rtp alarm cleared", fmt.Sprintf(subject, c.Game, c.Version, c.Mode)
	}
	r, action := op.RaiseAlarm, "rtp alarm raised"
	if r.Suspend {
		action = "mode suspended"
	}
	return action, fmt.Sprintf(subject, r.Game, r.Version, r.Mode)
}
