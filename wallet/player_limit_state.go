package wallet

// Limit is a limit and the looser value that may be waiting to replace it. A value of 0
// means no limit. If only Pending is set, the limit is the wallet's first one, and waits because
// the player has a loss limit in another currency.
type Limit struct {
	Value, Pending int64
	// RequestedMS is when Pending was requested, or 0 if nothing is pending.
	RequestedMS int64
	// NeedsConfirmation is true if Pending does not apply by itself, since version 7.
	NeedsConfirmation bool
}

// LimitState is the part of a wallet that protects its player, and that a restore does not
// undo. Before version 7, a wallet has one only from the moment that it gets its first limit.
type LimitState struct {
	Limits [limitKinds]Limit
	// LossMinor is the cost less the payout of the paid rounds that ended in the day, week
	// and month of CountedMS.
	LossMinor [lossPeriods]int64
	CountedMS int64

	// The remaining fields require version 7.

	// EndsMS holds the ends of those periods. 0 means that a period is in UTC.
	EndsMS [lossPeriods]int64
	// Complete is false if LossMinor may lack rounds from before version 7.
	Complete bool

	StakeCap               Limit
	HigherStakes           bool
	RealityCheckIntervalMS int64
	// TimeChangedMS and IntervalChangedMS order the changes to the session-time limit and to
	// RealityCheckIntervalMS among the player's wallets.
	TimeChangedMS, IntervalChangedMS int64
	// ChangedSeq is the sequence of the last request that changed a limit.
	ChangedSeq uint64
	// SignOuts counts the SignOut operations.
	SignOuts uint64
}

// limit returns one of the limits that have a cooling-off period.
func (l *LimitState) limit(kind LimitKind) *Limit {
	if kind == StakeCap {
		return &l.StakeCap
	}
	return &l.Limits[kind]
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
		both.NeedsConfirmation = l.NeedsConfirmation || other.NeedsConfirmation
	}
	return both
}

// Tighten adds the limits of other that are stricter, and calls KeepLosses.
func (l *LimitState) Tighten(other *LimitState) {
	for kind := range coolingKinds {
		*l.limit(kind) = l.limit(kind).tightenedBy(*other.limit(kind))
	}
	l.HigherStakes = l.HigherStakes && other.HigherStakes
	l.RealityCheckIntervalMS = stricterLimit(l.RealityCheckIntervalMS, other.RealityCheckIntervalMS)
	l.TimeChangedMS, l.IntervalChangedMS = max(l.TimeChangedMS, other.TimeChangedMS), max(l.IntervalChangedMS, other.IntervalChangedMS)
	l.SignOuts = max(l.SignOuts, other.SignOuts)
	l.KeepLosses(other)
}

// SameLimits reports whether two states have the same limits, whatever their losses.
func (l *LimitState) SameLimits(other *LimitState) bool {
	return l.Limits == other.Limits && l.StakeCap == other.StakeCap &&
		l.HigherStakes == other.HigherStakes && l.RealityCheckIntervalMS == other.RealityCheckIntervalMS
}

// isExtended reports whether the state has a field of version 7.
func (l *LimitState) isExtended() bool {
	if l == nil {
		return false
	}
	for _, limit := range l.Limits {
		if limit.NeedsConfirmation {
			return true
		}
	}
	return l.Complete || *l != LimitState{Limits: l.Limits, LossMinor: l.LossMinor, CountedMS: l.CountedMS}
}

// pack writes the fields of version 6.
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

func (l *LimitState) unpack(r *reader) {
	for kind := range l.Limits {
		l.Limits[kind] = Limit{Value: r.int(), Pending: r.int(), RequestedMS: r.int()}
	}
	for period := range l.LossMinor {
		l.LossMinor[period] = r.int()
	}
	l.CountedMS = r.int()
}

// The first byte of an extended LimitState omits what most wallets do not have.
const (
	limitsComplete = 1 << iota
	limitsLocalEnds
	limitsSignedOut
	limitsChosen
)

func (l *LimitState) flags() (flags byte) {
	if l.Complete {
		flags |= limitsComplete
	}
	if l.EndsMS != [lossPeriods]int64{} {
		flags |= limitsLocalEnds
	}
	if l.SignOuts != 0 {
		flags |= limitsSignedOut
	}
	if l.ChangedSeq != 0 || l.TimeChangedMS != 0 || l.IntervalChangedMS != 0 || !l.SameLimits(&LimitState{}) {
		flags |= limitsChosen
	}
	return flags
}

// packExtended writes all fields. CountedMS is written as its distance from baseMS.
func (l *LimitState) packExtended(w *writer, baseMS int64) {
	flags := l.flags()
	w.byte(flags)
	w.int(l.CountedMS - baseMS)
	for period := range lossPeriods {
		if w.int(l.LossMinor[period]); flags&limitsLocalEnds != 0 {
			w.int(l.EndsMS[period] - l.CountedMS)
		}
	}
	if flags&limitsSignedOut != 0 {
		w.uint(l.SignOuts)
	}
	if flags&limitsChosen != 0 {
		for kind := range coolingKinds {
			l.limit(kind).encode(w)
		}
		w.bool(l.HigherStakes)
		w.int(l.RealityCheckIntervalMS)
		w.int(l.TimeChangedMS)
		w.int(l.IntervalChangedMS)
		w.uint(l.ChangedSeq)
	}
}

func (l *LimitState) unpackExtended(r *reader, baseMS int64) {
	flags := r.byte()
	l.Complete, l.CountedMS = flags&limitsComplete != 0, baseMS+r.int()
	for period := range lossPeriods {
		if l.LossMinor[period] = r.int(); flags&limitsLocalEnds != 0 {
			l.EndsMS[period] = l.CountedMS + r.int()
		}
	}
	if flags&limitsSignedOut != 0 {
		l.SignOuts = r.uint()
	}
	if flags&limitsChosen != 0 {
		for kind := range coolingKinds {
			*l.limit(kind) = r.limit()
		}
		l.HigherStakes, l.RealityCheckIntervalMS = r.bool(), r.int()
		l.TimeChangedMS, l.IntervalChangedMS, l.ChangedSeq = r.int(), r.int(), r.uint()
	}
	r.set(flags == l.flags())
}

// encodeRestored writes the optional state of an operation.
func encodeRestored(w *writer, l *LimitState) {
	if w.bool(l != nil); l != nil {
		l.packExtended(w, 0)
	}
}

func decodeRestored(r *reader) (l *LimitState) {
	if r.bool() {
		l = &LimitState{}
		l.unpackExtended(r, 0)
	}
	return l
}

func (l Limit) encode(w *writer) {
	w.int(l.Value)
	w.int(l.Pending)
	w.int(l.RequestedMS)
	w.bool(l.NeedsConfirmation)
}

func (r *reader) limit() Limit { return Limit{r.int(), r.int(), r.int(), r.bool()} }
