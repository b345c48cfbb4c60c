package wallet

import (
	"cmp"
	"math"
)

// coolingOffMS is how long a looser limit waits.
const coolingOffMS = 24 * 60 * 60 * 1000

// LimitKind identifies one of a wallet's limits. The values are stored in the log.
type LimitKind uint8

// Loss limits are in minor units and apply to calendar periods in the operator's time zone.
// SessionTime is the time in milliseconds for which a player may start rounds without a break.
const (
	DailyLoss LimitKind = iota
	WeeklyLoss
	MonthlyLoss
	SessionTime
	// StakeCap is the most that a paid round may cost. It and the next kinds require version 7.
	StakeCap
	// RealityCheckInterval is the player's choice in milliseconds. A change applies at once.
	RealityCheckInterval
	// HigherStakes is 1 if the jurisdiction's higher cost limit applies. A change applies at once.
	HigherStakes

	lossPeriods  = SessionTime
	limitKinds   = SessionTime + 1
	coolingKinds = StakeCap + 1
	allKinds     = HigherStakes + 1
)

// String returns the name that the API uses.
func (k LimitKind) String() string {
	if k >= allKinds {
		return "unknown"
	}
	return [...]string{"daily_loss", "weekly_loss", "monthly_loss", "session_time", "stake_cap", "reality_check_interval", "higher_stakes"}[k]
}

// LimitView is a limit that is in force.
type LimitView struct {
	Kind        LimitKind
	Value, Used int64
	// ResetsAtMS is the end of the loss period, or of a break since the last step.
	ResetsAtMS int64
	// Pending replaces Value at PendingAtMS, unless that is 0.
	Pending, PendingAtMS int64
	// NeedsConfirmation is true if Pending applies only when it is confirmed after that time.
	NeedsConfirmation bool
	// LimitedIn is set if the wallet takes no paid rounds, because the player has a loss limit
	// in that currency and none in this one. Value is then 0.
	LimitedIn string
}

// Resume explains a refusal by a limit or a block.
type Resume struct {
	// Limit is the name of a LimitKind, or "other_currency". It is empty for a block.
	Limit string
	// AtMS is when the request would be accepted, or 0 if waiting does not help.
	AtMS int64
}

// ceiling orders values in which 0 means unbounded.
func ceiling(value int64) int64 { return cmp.Or(value, math.MaxInt64) }

// current applies a pending value that is due. Play never stores the result, so a
// corrected clock brings the stricter limit back.
func (s *Shard) current(l Limit) Limit {
	if l.RequestedMS != 0 && !l.NeedsConfirmation && s.nowMS >= s.cooledOffMS(l.RequestedMS) {
		return Limit{Value: l.Pending}
	}
	return l
}

// inForce is like current. A first limit stops waiting if no sibling closes the wallet.
func (s *Shard) inForce(l Limit, closed bool) Limit {
	if l.Value == 0 && !closed {
		return Limit{Value: l.Pending}
	}
	return s.current(l)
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

// appendLimits appends the limits that can refuse a round.
func (s *Shard) appendLimits(list []LimitView, a *account) []LimitView {
	closedBy := s.closedBy(a)
	if closedBy == nil && a.limits.Limits == [limitKinds]Limit{} && a.limits.StakeCap == (Limit{}) {
		return list
	}
	losses := s.losses(&a.limits, s.zoneOf(a))
	if closedBy != nil {
		list = append(list, s.closedView(a, closedBy))
	}
	for kind := range coolingKinds {
		l := s.inForce(*a.limits.limit(kind), closedBy != nil)
		if l.Value == 0 {
			continue
		}
		v := s.limitView(kind, l)
		if kind < lossPeriods {
			v.Used, v.ResetsAtMS = saturatingAdd(losses.LossMinor[kind], a.atStake()), losses.EndsMS[kind]
		} else if c := s.realityCheck(a); c.Valid && kind == SessionTime {
			v.Used, v.ResetsAtMS = c.ElapsedMS, s.waitEndMS(a.sitting.lastMS, breakMS)
		}
		list = append(list, v)
	}
	return list
}

func (s *Shard) limitView(kind LimitKind, l Limit) LimitView {
	v := LimitView{Kind: kind, Value: l.Value, NeedsConfirmation: l.NeedsConfirmation}
	if l.RequestedMS != 0 {
		v.Pending, v.PendingAtMS = l.Pending, s.deadlineMS(s.cooledOffMS(l.RequestedMS))
	}
	return v
}

// closedView describes a wallet that a sibling closes, with the change that opens it first.
func (s *Shard) closedView(a *account, by *storedSibling) LimitView {
	v := LimitView{Kind: by.Period}
	if by.LimitedUntilMS != math.MaxInt64 {
		v.PendingAtMS = s.ClockAt(s.limitedUntilMS(&by.Sibling))
	}
	for period := range lossPeriods {
		if first := s.limitView(period, s.current(a.limits.Limits[period])); ceiling(first.PendingAtMS) < ceiling(v.PendingAtMS) {
			v = first
		}
	}
	v.LimitedIn = by.Currency
	return v
}

// limitViews returns the limits in force, and the player's other choices.
func (s *Shard) limitViews(a *account) []LimitView {
	list := s.appendLimits(nil, a)
	if a.limits.RealityCheckIntervalMS != 0 {
		list = append(list, LimitView{Kind: RealityCheckInterval, Value: s.realityCheckIntervalMS(a)})
	}
	if a.limits.HigherStakes {
		list = append(list, LimitView{Kind: HigherStakes, Value: 1})
	}
	return list
}

// checkPlayerLimits refuses a new round that could exceed a limit. If several limits refuse it,
// the refusal names the one that does so longest.
func (s *Shard) checkPlayerLimits(a *account, costMinor int64) error {
	var views [coolingKinds]LimitView
	var hit LimitView
	nowMS := s.ClockMS()
	resumeMS := nowMS
	limits := s.appendLimits(views[:0], a)
	for _, v := range limits {
		if ms := v.allowsFromMS(nowMS, nowMS, costMinor, a.atStake()); ms > resumeMS {
			hit, resumeMS = v, ms
		}
	}
	if resumeMS == nowMS {
		return nil
	}
	// Another limit may be reached during the wait: time runs on, and wins end with their period.
	for checkedMS := nowMS; checkedMS != resumeMS; {
		checkedMS = resumeMS
		for _, v := range limits {
			resumeMS = v.allowsFromMS(nowMS, resumeMS, costMinor, a.atStake())
		}
	}
	refusal := hit.refusal(costMinor, a.currency)
	if resumeMS != math.MaxInt64 {
		refusal.Resume.AtMS = resumeMS
		refusal.Detail += "; play can resume at " + formatTime(resumeMS)
	}
	return refusal
}

func (v *LimitView) refusal(costMinor int64, currency Currency) (refusal *Refusal) {
	name := v.Kind.String()
	switch {
	case v.LimitedIn != "":
		name = "other_currency"
		refusal = refuse(CodeLossLimit, "the player has a loss limit in %s, and needs one in %s to play in that currency", v.LimitedIn, currency.Code)
	case v.Kind == SessionTime:
		refusal = refuse(CodeTimeLimit, "the %s limit of %d ms is reached", name, v.Value)
	case v.Kind == StakeCap:
		refusal = refuse(CodeStakeLimit, "the round costs %s; the player's own cap is %s", currency.Text(costMinor), currency.Text(v.Value))
	default:
		refusal = refuse(CodeLossLimit, "the round costs %s, and %s of the %s limit of %s is used", currency.Text(costMinor), currency.Text(v.Used), name, currency.Text(v.Value))
	}
	refusal.Resume = &Resume{Limit: name}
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
	if v.PendingAtMS != 0 && ms >= v.PendingAtMS && !v.NeedsConfirmation {
		value = ceiling(v.Pending)
	}
	if v.Kind == SessionTime {
		return ms >= v.ResetsAtMS || used+waitedMS < value
	}
	if ms >= v.ResetsAtMS && v.Kind != StakeCap {
		used = atStakeMinor
	}
	return costMinor == 0 || saturatingAdd(used, costMinor) <= value
}
