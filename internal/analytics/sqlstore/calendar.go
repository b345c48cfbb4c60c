package sqlstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
	_ "time/tzdata" // the container image has no time zone database

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// zoneRefresh is how long a changed time zone can go unnoticed.
const zoneRefresh = 5 * time.Second

// calendar lists an operator's time zones, oldest first. An empty one means UTC.
type calendar []zoneChange

type zoneChange struct {
	sinceMS  int64
	location *time.Location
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

func readCalendars(ctx context.Context, tx dbTx) (map[string]calendar, error) {
	rows, err := selectRows[timeZone](ctx, tx, "SELECT operator, since_ms, time_zone FROM time_zones ORDER BY operator, since_ms")
	if err != nil {
		return nil, err
	}
	calendars := map[string]calendar{}
	for _, row := range rows {
		location, err := loadLocation(row.name)
		if err != nil {
			return nil, err
		}
		c := calendars[row.operator]
		calendars[row.operator] = append(c, zoneChange{row.sinceMS, location, c.day(row.sinceMS)})
	}
	return calendars, nil
}

// refreshZones stores the operators' current time zones, unless it has done so recently. An
// event about an operator as a whole may have changed one.
func (s *Store) refreshZones(ctx context.Context, events []*edgereelv1.FeedEvent) error {
	if s.cfg.TimeZones == nil {
		return nil
	}
	last, now := s.zonesReadAt.Load(), s.cfg.Now()
	if last != nil && now.Sub(*last) < zoneRefresh && !slices.ContainsFunc(events, func(e *edgereelv1.FeedEvent) bool {
		return e.GetOperator() != "" && e.GetWallet() == ""
	}) {
		return nil
	}
	zones, err := s.cfg.TimeZones(ctx)
	if err != nil {
		return fmt.Errorf("read the operators' time zones: %w", err)
	}
	var stored map[string]calendar
	err = s.db.read(ctx, func(tx dbTx) (err error) {
		stored, err = readCalendars(ctx, tx)
		return err
	})
	zones = s.knownZones(ctx, stored, zones)
	if err == nil && len(changedZones(stored, zones)) > 0 {
		err = s.db.write(ctx, func(tx dbTx) error { return storeZones(ctx, tx, zones, now.UnixMilli()) })
	}
	if err == nil {
		s.zonesReadAt.Store(&now)
	}
	return err
}

// knownZones keeps an operator's previous zone if only the voters know the new one. An error
// would let one operator's setting stop the reports of all.
func (s *Store) knownZones(ctx context.Context, stored map[string]calendar, zones map[string]string) map[string]string {
	known := map[string]string{}
	for operator, name := range zones {
		_, err := loadLocation(name)
		if err == nil {
			known[operator] = name
			continue
		}
		s.cfg.Logger.WarnContext(ctx, "reports ignore an operator's new time zone", "operator", operator, "error", err)
		if stored[operator] == nil {
			known[operator] = "UTC"
		}
	}
	return known
}

func changedZones(stored map[string]calendar, zones map[string]string) map[string]string {
	changed := maps.Clone(zones)
	maps.DeleteFunc(changed, func(operator, name string) bool {
		c := stored[operator]
		return len(c) > 0 && c[len(c)-1].location.String() == name
	})
	return changed
}

// storeZones makes each new zone apply after everything that is already stored. If an
// operator has no data yet, the zone applies to its whole history.
func storeZones(ctx context.Context, tx dbTx, zones map[string]string, nowMS int64) error {
	var watermarkMS int64
	err := tx.query(ctx, "SELECT watermark_ms FROM cursors ORDER BY shard FOR UPDATE", nil, []any{&watermarkMS}, func() { nowMS = max(nowMS, watermarkMS+1) })
	if err != nil {
		return err
	}
	stored, err := readCalendars(ctx, tx)
	if err != nil {
		return err
	}
	for operator, name := range changedZones(stored, zones) {
		var sinceMS int64
		if err := tx.query(ctx, "SELECT day FROM daily_balances WHERE operator = $1 LIMIT 1", []any{operator}, []any{new(string)}, func() { sinceMS = nowMS }); err != nil {
			return err
		}
		if err := tx.exec(ctx, "DELETE FROM time_zones WHERE operator = $1 AND since_ms >= $2", operator, sinceMS); err != nil {
			return err
		}
		if err := tx.exec(ctx, "INSERT INTO time_zones VALUES ($1, $2, $3)", operator, sinceMS, name); err != nil {
			return err
		}
	}
	return revise(ctx, tx)
}
