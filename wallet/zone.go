package wallet

import (
	"cmp"
	"slices"
)

const (
	minuteMS         = 60_000
	maxOffsetMinutes = 24 * 60
)

// ZoneOffsets is a time zone as a list of its offsets, in order of time. It is part of the
// ledger, so no replica depends on its host's time zone database. An empty list means UTC.
type ZoneOffsets []ZoneOffset

// ZoneOffset is an offset east of UTC that applies from a time in minutes since 1970. The first
// one also applies before its time.
type ZoneOffset struct{ FromMinutes, OffsetMinutes int64 }

// PeriodEndMS returns the end of the loss period that contains a time.
func (z ZoneOffsets) PeriodEndMS(period LimitKind, ms int64) int64 {
	if len(z) == 0 {
		return period.periodEndMS(ms)
	}
	i, _ := slices.BinarySearchFunc(z[1:], ms/minuteMS+1, func(o ZoneOffset, minutes int64) int { return cmp.Compare(o.FromMinutes, minutes) })
	localEndMS := period.periodEndMS(ms + z[i].OffsetMinutes*minuteMS)
	endMS := localEndMS - z[i].OffsetMinutes*minuteMS
	for _, next := range z[i+1:] {
		if endMS < next.FromMinutes*minuteMS {
			break
		}
		// If the clocks skip midnight, the period ends when they do.
		endMS = max(localEndMS-next.OffsetMinutes*minuteMS, next.FromMinutes*minuteMS)
	}
	return endMS
}

// nearestEndMS returns the end of a period that corresponds to its end in another time zone.
func (z ZoneOffsets) nearestEndMS(period LimitKind, otherEndMS int64) int64 {
	if period == DailyLoss {
		return z.PeriodEndMS(period, otherEndMS-calendarDayMS/2)
	}
	return z.PeriodEndMS(period, otherEndMS-2*calendarDayMS)
}

func (z ZoneOffsets) check() error {
	previous := int64(-1)
	for _, o := range z {
		if o.FromMinutes <= previous || o.FromMinutes > maxTimeMS/minuteMS || o.OffsetMinutes < -maxOffsetMinutes || o.OffsetMinutes > maxOffsetMinutes {
			return refuse(CodeInvalid, "a time zone's offsets must be in order of time, and at most 24 hours each")
		}
		previous = o.FromMinutes
	}
	return nil
}
