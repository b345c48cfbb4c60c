package brands

import (
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// The years for which a profile stores its time zone. They are fixed, so that a retry of a
// request computes the same profile.
const firstZoneYear, lastZoneYear = 2025, 2099

// zoneOffsets reads a time zone from this host's database. It returns nil for UTC, and for a
// name that checkTimeZone refuses.
func zoneOffsets(name string) (list wallet.ZoneOffsets) {
	if checkTimeZone(name) != nil {
		return nil
	}
	zone, _ := time.LoadLocation(name) // checkTimeZone has loaded it
	for at := time.Date(firstZoneYear, 1, 1, 0, 0, 0, 0, zone); !at.IsZero() && at.Year() <= lastZoneYear; {
		if _, seconds := at.Zone(); len(list) == 0 || list[len(list)-1].OffsetMinutes != int64(seconds/60) {
			list = append(list, wallet.ZoneOffset{FromMinutes: at.Unix() / 60, OffsetMinutes: int64(seconds / 60)})
		}
		if _, end := at.ZoneBounds(); end.IsZero() || end.After(at) {
			at = end
		} else {
			at = at.Add(24 * time.Hour) // ZoneBounds does not advance on the last day of a leap year
		}
	}
	if len(list) == 1 && list[0].OffsetMinutes == 0 {
		return nil
	}
	return list
}
