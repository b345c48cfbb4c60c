package sqlstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
	_ "time/tzdata" // the container image has no time zone database
)

// calendar lists an operator's time zones in one shard, oldest first. An empty one means UTC.
// Each shard has its own, so that an operation's day depends only on the records before it.
type calendar []zoneChange

type zoneChange struct {
	// seq is 0 for a change that was stored before the feed had zones.
	seq, sinceMS int64
	location     *time.Location
	// firstDay is the business day on which the zone was changed.
	firstDay string
}

// day returns the business day of a time. A change of zone makes the current day longer or
// shorter, but never reopens an earlier one.
func (c calendar) day(timeMS int64) string {
	for _, zone := range slices.Backward(c) {
		if timeMS >= zone.sinceMS {
			return max(zone.firstDay, time.UnixMilli(timeMS).In(zone.location).Format(time.DateOnly))
		}
	}
	return time.UnixMilli(timeMS).UTC().Format(time.DateOnly)
}

// before returns the calendar as it was before a sequence. It keeps at least the first zone.
func (c calendar) before(seq int64) calendar {
	for len(c) > 1 && c[len(c)-1].seq >= seq {
		c = c[:len(c)-1]
	}
	return c
}

// calendars holds the calendars by operator and shard.
type calendars map[string]map[int64]calendar

// of returns an operator's calendar in a shard. If the shard has not learned of the operator
// yet, it returns that of another shard.
func (all calendars) of(operator string, shard int64) calendar {
	byShard := all[operator]
	if byShard[shard] == nil && len(byShard) > 0 {
		shard = slices.Min(slices.Collect(maps.Keys(byShard)))
	}
	return byShard[shard]
}

// operators returns all operators if operator is empty, and never an empty list.
func (all calendars) operators(operator string) []string {
	if operator != "" || len(all) == 0 {
		return []string{operator}
	}
	return slices.Collect(maps.Keys(all))
}

func (all calendars) add(operator string, shard int64, change zoneChange) {
	if all[operator] == nil {
		all[operator] = map[int64]calendar{}
	}
	all[operator][shard] = append(all[operator][shard], change)
}

// locations caches time.LoadLocation, which reads a file.
var locations sync.Map

func loadLocation(name string) (*time.Location, error) {
	if cached, ok := locations.Load(name); ok {
		return cached.(*time.Location), nil
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("%w; upgrade the analytics service or its time zone database", err)
	}
	locations.Store(name, location)
	return location, nil
}

func readCalendars(ctx context.Context, tx dbTx, where *conditions) (calendars, error) {
	rows, err := selectRows[timeZone](ctx, tx, "SELECT "+timeZoneColumns+" FROM shard_time_zones"+where.clause()+" ORDER BY shard, operator, seq, since_ms", where.args...)
	if err != nil {
		return nil, err
	}
	all := calendars{}
	for _, row := range rows {
		location, err := loadLocation(row.name)
		if err != nil {
			return nil, err
		}
		if row.seq == 0 && row.sinceMS > 0 {
			row.firstDay = all[row.operator][row.shard].day(row.sinceMS)
		}
		all.add(row.operator, row.shard, zoneChange{row.seq, row.sinceMS, location, row.firstDay})
	}
	return all, nil
}

func readShardCalendars(ctx context.Context, tx dbTx, shard int64) (calendars, error) {
	return readCalendars(ctx, tx, new(conditions).and("shard = ?", shard))
}
