package wallet

import (
	"cmp"
	"math"
)

// coolingOffMS is how long a looser limit waits.
const coolingOffMS = 24 * 60 * 60 * 1000

// LimitKind identifies one of a wallet's limits. The values are stored in the log.
type LimitKind uint8

// Loss limits are in minor units and apply to calendar periods in UTC. SessionTime is the
// time in milliseconds for which a player may start rounds without a break.
const (
	DailyLoss LimitKind = iota
	WeeklyLoss
	MonthlyLoss
	SessionTime

	lossPeriods = SessionTime
	limitKinds  = SessionTime + 1
)

// String returns the name that the API uses.
func (k LimitKind) String() string {
	if k >= limitKinds {
		return "unknown"
	}
	return [...]string{"daily_loss", "weekly_loss", "monthly_loss", "session_time"}[k]
}

// Limit is a limit and the looser value that may be waiting to replace it. A value of 0
// means no limit.
type Limit struct {
	Value, Pending int64
	// RequestedMS is when Pending was requested, or 0 if nothing is pending.
	RequestedMS int64
}

// LimitState is what a wallet stores from the moment that it gets its first limit.
type LimitState struct {
	Limits [limitKinds]Limit
	// LossMinor is the cost less the payout of the paid rounds that ended in the day, week
	// and month of CountedMS.
	LossMinor [lossPeriods]int64
	CountedMS int64
}

// LimitView is a limit that is in force.
type LimitView struct {
	Kind        LimitKind
	Value, Used int64
	// ResetsAtMS is the end of the loss period, or of a break since the last step.
	ResetsAtMS int64
	// Pending replaces Value at PendingAtMS, unless that is 0.
	Pending, PendingAtMS int64
}

// Resume explains a refusal by a limit or a block.
type Resume struct {
	// Limit is the name of a LimitKind. It is empty for a block.
	Limit string
	// AtMS is when the request would be accepted, or 0 if waiting does not help.
	AtMS int64
}

// ceiling orders values in which 0 means unbounded.
func ceiling(value int64) int64 { return cmp.Or(value, math.MaxInt64) }

// current applies a pending value that is due. Play never stores the result, so a
// corrected clock brings the stricter limit back.
func (s *Shard) current(l Limit) Limit {
	if l.RequestedMS != 0 && s.age(l.RequestedMS) >= coolingOffMS {
		return Limit{Value: l.Pending}
	}
	return l
}

// losses returns the losses of finished rounds in the current periods.
func (s *Shard) losses(l *LimitState) (lossMinor [lossPeriods]int64) {
	countedMS := s.nowMS - s.age(l.CountedMS)
	for period := range lossPeriods {
		if s.nowMS < period.periodEndMS(countedMS) {
			lossMinor[period] = l.LossMinor[period]
		}
	}
	return lossMinor
}

// atStake returns the cost of the wallet's open rounds, which counts as lost until they end.
func (a *account) atStake() (minor int64) {
	for _, ses := range a.sessions {
		if ses.round != nil {
			minor += ses.round.costMinor
		}
	}
	return minor
}

// appendLimits appends the limits that are in force.
func (s *Shard) appendLimits(list []LimitView, a *account) []LimitView {
	if a.limits == nil {
		return list
	}
	losses := s.losses(a.limits)
	for kind := range limitKinds {
		l := s.current(a.limits.Limits[kind])
		if l.Value == 0 {
			continue
		}
		v := LimitView{Kind: kind, Value: l.Value}
		if l.RequestedMS != 0 {
			v.Pending, v.PendingAtMS = l.Pending, s.nowMS-s.age(l.RequestedMS)+coolingOffMS
		}
		if kind != SessionTime {
			v.Used, v.ResetsAtMS = saturatingAdd(losses[kind], a.atStake()), kind.periodEndMS(s.nowMS)
		} else if c := s.realityCheck(a); c.Valid {
			v.Used, v.ResetsAtMS = c.ElapsedMS, s.nowMS-s.age(a.sitting.lastMS)+breakMS
		}
		list = append(list, v)
	}
	return list
}

// checkPlayerLimits refuses a new round that could exceed a limit. If several limits refuse it,
// the refusal names the one that does so longest.
func (s *Shard) checkPlayerLimits(a *account, costMinor int64) error {
	if a.limits == nil {
		return nil
	}
	var views [limitKinds]LimitView
	var hit LimitView
	resumeMS := s.nowMS
	limits := s.appendLimits(views[:0], a)
	for _, v := range limits {
		if ms := v.allowsFromMS(s.nowMS, s.nowMS, costMinor, a.atStake()); ms > resumeMS {
			hit, resumeMS = v, ms
		}
	}
	if resumeMS == s.nowMS {
		return nil
	}
	// Another limit may be reached during the wait: time runs on, and wins end with their period.
	for checkedMS := s.nowMS; checkedMS != resumeMS; {
		checkedMS = resumeMS
		for _, v := range limits {
			resumeMS = v.allowsFromMS(s.nowMS, resumeMS, costMinor, a.atStake())
		}
	}
	refusal := refuse(CodeLossLimit, "the round costs %d, and %d of the %s limit of %d is used", costMinor, hit.Used, hit.Kind, hit.Value)
	if hit.Kind == SessionTime {
		refusal = refuse(CodeTimeLimit, "the %s limit of %d ms is reached", hit.Kind, hit.Value)
	}
	refusal.Resume = &Resume{Limit: hit.Kind.String()}
	if resumeMS != math.MaxInt64 {
		refusal.Resume.AtMS = resumeMS
		refusal.Detail += "; play can resume at " + formatTime(resumeMS)
	}
	return refusal
}

// allowsFromMS returns the first time from fromMS at which the limit allows a round if the
// player waits, or math.MaxInt64.
func (v *LimitView) allowsFromMS(nowMS, fromMS, costMinor, atStakeMinor int64) int64 {
	for _, ms := range [...]int64{fromMS, min(v.ResetsAtMS, v.PendingAtMS), max(v.ResetsAtMS, v.PendingAtMS)} {
		if ms >= fromMS && v.allowsAt(ms, ms-nowMS, costMinor, atStakeMinor) {
			return ms
		}
	}
	return math.MaxInt64
}

func (v *LimitView) allowsAt(ms, waitedMS, costMinor, atStakeMinor int64) bool {
	value, used := v.Value, v.Used
	if v.PendingAtMS != 0 && ms >= v.PendingAtMS {
		value = ceiling(v.Pending)
	}
	if v.Kind == SessionTime {
		return ms >= v.ResetsAtMS || used+waitedMS < value
	}
	if ms >= v.ResetsAtMS {
		used = atStakeMinor
	}
	return costMinor == 0 || saturatingAdd(used, costMinor) <= value
}

// final returns the value that applies once nothing is pending.
func (l Limit) final() int64 {
	if l.RequestedMS != 0 {
		return l.Pending
	}
	return l.Value
}

// tightenedBy returns a limit that is at no time looser than l or other.
func (l Limit) tightenedBy(other Limit) Limit {
	both := Limit{Value: stricterLimit(l.Value, other.Value)}
	if final := stricterLimit(l.final(), other.final()); final != both.Value {
		both.Pending, both.RequestedMS = final, max(l.RequestedMS, other.RequestedMS)
	}
	return both
}

// Tighten adds the limits of other that are stricter, and its losses where they are greater
// or belong to a later period.
func (l *LimitState) Tighten(other *LimitState) {
	for kind, theirs := range other.Limits {
		l.Limits[kind] = l.Limits[kind].tightenedBy(theirs)
	}
	later := Shard{nowMS: max(l.CountedMS, other.CountedMS)}
	ours, theirs := later.losses(l), later.losses(other)
	for period := range lossPeriods {
		l.LossMinor[period] = max(ours[period], theirs[period])
	}
	l.CountedMS = later.nowMS
}

func (l *LimitState) pack(w *writer) {
	for _, limit := range l.Limits {
		w.int(limit.Value)
		w.int(limit.Pending)
		w.int(limit.RequestedMS)
	}
	for _, loss := range l.LossMinor {
		w.int(loss)
	}
	w.int(l.CountedMS)
}

func (r *reader) limitState() *LimitState {
	l := &LimitState{}
	for kind := range l.Limits {
		l.Limits[kind] = Limit{r.int(), r.int(), r.int()}
	}
	for period := range l.LossMinor {
		l.LossMinor[period] = r.int()
	}
	l.CountedMS = r.int()
	return l
}
