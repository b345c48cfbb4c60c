package wallet

// Losses holds a wallet's losses in a day, a week and a month, indexed by LimitKind.
type Losses struct {
	LossMinor, EndsMS [lossPeriods]int64
}

// endMS returns the end of a period in the time zone in which it was last counted.
func (l *LimitState) endMS(period LimitKind) int64 {
	if l.EndsMS[period] != 0 {
		return l.EndsMS[period]
	}
	return period.periodEndMS(l.CountedMS)
}

// losses returns the losses of finished rounds in the current periods. If the time zone has
// changed, a period lasts until it is over in both the old and the new zone.
func (s *Shard) losses(l *LimitState, zone ZoneOffsets) (current Losses) {
	for period := range lossPeriods {
		endMS := l.endMS(period)
		switch {
		case l.CountedMS > s.nowMS:
			endMS = zone.PeriodEndMS(period, s.futureCountedMS(l.CountedMS))
		case len(zone) != 0 || l.EndsMS[period] != 0:
			endMS = max(endMS, zone.nearestEndMS(period, endMS))
		}
		if s.ClockMS() < endMS {
			current.LossMinor[period], current.EndsMS[period] = l.LossMinor[period], endMS
		} else {
			current.EndsMS[period] = zone.PeriodEndMS(period, s.ClockMS())
		}
	}
	return current
}

// storeLosses is the inverse of losses.
func (s *Shard) storeLosses(l *LimitState, zone ZoneOffsets, current Losses) {
	l.LossMinor = current.LossMinor
	// A period that fast clocks began early must not begin again when the corrected ones reach it.
	if l.CountedMS < s.ClockMS() || l.CountedMS > s.nowMS {
		l.CountedMS = s.ClockMS()
	}
	if len(zone) != 0 || l.EndsMS[DailyLoss] != 0 {
		l.EndsMS = current.EndsMS
	}
}

func (s *Shard) zoneOf(a *account) ZoneOffsets { return s.operators[a.operator].settings().ZoneOffsets }

// countLoss adds the end of a round to the losses. The win of a free round must not make room
// for more of them.
func (s *Shard) countLoss(a *account, r *round, paidMinor int64) {
	if r.costMinor == 0 || !a.hasLimits && s.version < versionPlayerLimits {
		return
	}
	if a.hasLimits = true; a.lastRound == 1 && s.version >= versionPlayerLimits {
		a.limits.Complete = true
	}
	zone := s.zoneOf(a)
	current := s.losses(&a.limits, zone)
	for period, loss := range current.LossMinor {
		current.LossMinor[period] = saturatingAdd(loss, r.costMinor-paidMinor)
	}
	s.storeLosses(&a.limits, zone, current)
}

// KeepLosses adds the losses of other where they are greater or belong to a later period.
func (l *LimitState) KeepLosses(other *LimitState) {
	ours, nowMS := *l, max(l.CountedMS, other.CountedMS)
	for period := range lossPeriods {
		lossOf := func(of *LimitState) int64 {
			if nowMS >= of.endMS(period) {
				return 0
			}
			return of.LossMinor[period]
		}
		l.LossMinor[period] = max(lossOf(&ours), lossOf(other))
		if ours.EndsMS[period] != 0 || other.EndsMS[period] != 0 {
			l.EndsMS[period] = max(ours.endMS(period), other.endMS(period))
		}
	}
	l.CountedMS = nowMS
}

// A Recount adds up the losses in a wallet's journal records, for [SyncLimits].
type Recount struct {
	Losses

	zone  ZoneOffsets
	nowMS int64
}

// NewRecount returns nil unless a wallet's losses may lack rounds from before version 7.
func (s *Shard) NewRecount(id ID) *Recount {
	a := s.account(id)
	if s.version < versionPlayerLimits || a == nil || a.limits.Complete || a.lastRound == 0 {
		return nil
	}
	zone := s.zoneOf(a)
	return &Recount{Losses{EndsMS: s.losses(&a.limits, zone).EndsMS}, zone, s.ClockMS()}
}

// Add counts an amount of a round that ended at the given time. It reports whether that time
// is in any current period.
func (c *Recount) Add(endedMS, lossMinor int64) (current bool) {
	for period := range lossPeriods {
		if c.nowMS < c.zone.PeriodEndMS(period, endedMS) {
			c.LossMinor[period], current = saturatingAdd(c.LossMinor[period], lossMinor), true
		}
	}
	return current
}

// addRecount raises the losses to those that the journal shows.
func (s *Shard) addRecount(a *account, counted *Losses) {
	zone := s.zoneOf(a)
	current := s.losses(&a.limits, zone)
	for period, loss := range counted.LossMinor {
		if counted.EndsMS[period] == current.EndsMS[period] {
			current.LossMinor[period] = max(current.LossMinor[period], loss)
		}
	}
	s.storeLosses(&a.limits, zone, current)
	a.limits.Complete = true
}
