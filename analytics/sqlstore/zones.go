package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A shard that gets an operator's settings with a delay between these was added after they
// changed, but soon enough for the change to have lengthened the current day.
const (
	minInheritDelayMS = 60_000
	maxInheritDelayMS = 48 * hourMS
)

// errNeedsZones means that the feed does not name a zone, because the record that set it is
// in a gap. The batch must be repeated with the cluster's current zones.
var errNeedsZones = errors.New("the feed lacks an operator's time zone")

// Zone is an operator's current time zone.
type Zone struct {
	// Name is an IANA time zone.
	Name string
	// ChangedAtMS is when any of the operator's settings last changed.
	ChangedAtMS int64
}

// zoneFollower applies the events of one batch to a shard's calendars.
type zoneFollower struct {
	tx        dbTx
	log       *slog.Logger
	shard     int64
	calendars calendars
	// current is nil until the batch has failed with errNeedsZones.
	current map[string]Zone
	added   []timeZone
}

// dayOf returns the business day of the next event.
func (z *zoneFollower) dayOf(ctx context.Context, e *edgereelv1.FeedEvent) (day string, err error) {
	operator := storable(e.GetOperator())
	switch e.GetKind() {
	case "operator":
		if err = z.set(ctx, e, operator, e.GetDetails()["time_zone"]); err == nil {
			err = z.tx.exec(ctx, "UPDATE guessed_time_zones SET until_ms = $3 WHERE shard = $1 AND operator = $2 AND until_ms > $3", z.shard, operator, e.GetTimeMs())
		}
	case "new_epoch": // a rewind cannot tell whether it has lost a change without a sequence
		for name := range z.calendars {
			if z.newest(name).seq == 0 {
				err = cmp.Or(err, z.set(ctx, e, name, ""))
			}
		}
	case "clock_set_back":
		for name := range z.calendars {
			if newest := z.newest(name); newest.sinceMS > e.GetTimeMs() {
				z.add(name, zoneChange{seq: int64(e.GetSeq()), sinceMS: e.GetTimeMs(), location: newest.location})
			}
		}
	default:
		if operator != "" && z.calendars[operator] == nil {
			err = z.guess(ctx, e, operator)
		}
	}
	return z.calendars[operator][z.shard].day(e.GetTimeMs()), err
}

// guess uses the current zone for an operator whose settings are in a gap. If they have changed since
// the event, the zone is uncertain until the shard's next event that names it.
func (z *zoneFollower) guess(ctx context.Context, e *edgereelv1.FeedEvent, operator string) error {
	untilMS := z.current[operator].ChangedAtMS
	if err := z.set(ctx, e, operator, ""); err != nil || untilMS <= e.GetTimeMs() {
		return err
	}
	return z.tx.exec(ctx, "INSERT INTO guessed_time_zones VALUES ($1, $2, $3, $4)", z.shard, operator, int64(e.GetSeq()), untilMS)
}

func (z *zoneFollower) newest(operator string) zoneChange {
	c := z.calendars[operator][z.shard]
	return c[len(c)-1]
}

// set applies a zone from an event on. An empty name selects the operator's current zone.
func (z *zoneFollower) set(ctx context.Context, e *edgereelv1.FeedEvent, operator, name string) error {
	if name == "" && z.current == nil {
		return errNeedsZones
	}
	c := z.calendars[operator][z.shard]
	location, err := loadLocation(cmp.Or(name, z.current[operator].Name, "UTC"))
	if err != nil { // an error would let one operator's setting stop the reports of all
		z.log.WarnContext(ctx, "reports ignore an operator's new time zone", "operator", operator, "error", err)
		if location = time.UTC; c != nil {
			location = z.newest(operator).location
		}
	}
	change := zoneChange{seq: int64(e.GetSeq()), location: location}
	if c == nil {
		if change.firstDay, err = z.inheritedDay(ctx, e, operator); err != nil {
			return err
		}
	} else {
		if newest := z.newest(operator); newest.location.String() == location.String() && newest.sinceMS <= e.GetTimeMs() {
			return nil
		}
		change.sinceMS, change.firstDay = e.GetTimeMs(), c.day(e.GetTimeMs())
	}
	z.add(operator, change)
	return nil
}

// inheritedDay keeps an added shard, which has not seen the previous zone, from reopening a day
// that has ended in the first shard.
func (z *zoneFollower) inheritedDay(ctx context.Context, e *edgereelv1.FeedEvent, operator string) (string, error) {
	changedMS, _ := strconv.ParseInt(e.GetDetails()["changed_at_ms"], 10, 64) // 0 if it is absent
	if delayMS := e.GetTimeMs() - changedMS; changedMS == 0 || delayMS < minInheritDelayMS || delayMS > maxInheritDelayMS {
		return "", nil
	}
	var first, watermarkMS int64
	if err := scan(ctx, z.tx, "SELECT shard, watermark_ms FROM cursors ORDER BY shard LIMIT 1", nil, &first, &watermarkMS); err != nil || first == z.shard {
		return "", err
	}
	if watermarkMS <= changedMS {
		return "", fmt.Errorf("shard %d waits until shard %d has been copied up to the change of operator %s", z.shard, first, operator)
	}
	older, err := readShardCalendars(ctx, z.tx, first)
	if err != nil || older[operator] == nil {
		return "", err
	}
	return older[operator][first].day(changedMS), nil
}

func (z *zoneFollower) add(operator string, change zoneChange) {
	z.calendars.add(operator, z.shard, change)
	z.added = append(z.added, timeZone{operator, change.location.String(), change.firstDay, z.shard, change.seq, change.sinceMS})
}

func (z *zoneFollower) store(ctx context.Context) error {
	if len(z.added) == 0 {
		return nil
	}
	if err := insertRows(ctx, z.tx, "shard_time_zones", timeZoneColumns, z.added); err != nil {
		return err
	}
	return publishZones(ctx, z.tx, z.shard)
}

// publishZones keeps time_zones, which only users read, equal to the first shard's calendars.
func publishZones(ctx context.Context, tx dbTx, shard int64) error {
	var first int64
	if err := scan(ctx, tx, "SELECT MIN(shard) FROM cursors", nil, &first); err != nil || shard != first {
		return err
	}
	if err := tx.exec(ctx, "DELETE FROM time_zones"); err != nil {
		return err
	}
	return tx.exec(ctx, `INSERT INTO time_zones SELECT operator, since_ms, time_zone FROM shard_time_zones AS z WHERE shard = $1 AND NOT EXISTS (
		SELECT 1 FROM shard_time_zones WHERE (shard, operator) = (z.shard, z.operator) AND seq > z.seq AND since_ms <= z.since_ms)`, shard)
}

// currentZones never returns a nil map without an error.
func (s *Store) currentZones(ctx context.Context) (zones map[string]Zone, err error) {
	if s.cfg.TimeZones != nil {
		if zones, err = s.cfg.TimeZones(ctx); err != nil {
			return nil, fmt.Errorf("read the operators' time zones: %w", err)
		}
	}
	if zones == nil {
		zones = map[string]Zone{}
	}
	return zones, nil
}
