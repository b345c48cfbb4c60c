package sqlstore

import (
	"context"
	"fmt"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func (f *fixture) turnoverByDay(operator string) map[string]int64 {
	days := map[string]int64{}
	f.view(func(ctx context.Context, v *View) {
		for _, row := range must(v.Revenue(ctx, Filter{Operator: operator}, Grouping{Day: true})).GetRows() {
			days[row.GetDay()] = row.GetTurnoverMinor()
		}
	})
	return days
}

// The operators' events have no zone, like those from a voter that runs v0.3.0.
func testBusinessDays(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	for i, test := range []struct{ zone, day, startUTC, endUTC string }{
		{"Europe/Malta", "2026-03-29", "2026-03-28 23:00:00", "2026-03-29 22:00:00"},
		{"Europe/Malta", "2026-10-25", "2026-10-24 22:00:00", "2026-10-25 23:00:00"},
		{"Asia/Kolkata", "2026-03-10", "2026-03-09 18:30:00", "2026-03-10 18:30:00"},
		{"Asia/Kathmandu", "2026-03-10", "2026-03-09 18:15:00", "2026-03-10 18:15:00"},
		{"Australia/Lord_Howe", "2025-10-05", "2025-10-04 13:30:00", "2025-10-05 13:00:00"},
		{"America/Santiago", "2025-09-07", "2025-09-07 04:00:00", "2025-09-08 03:00:00"}, // a day without a midnight
	} {
		operator, seq := fmt.Sprint("brand", i), uint64(10*i)
		f.zones = map[string]string{operator: test.zone}
		before, last := spin(seq+2, operator, test.startUTC, 1, 0), spin(seq+4, operator, test.endUTC, 100, 0)
		before.TimeMs--
		last.TimeMs--
		f.deliver(&event{Shard: 1, Seq: seq + 1, Kind: "operator", Operator: operator},
			before, spin(seq+3, operator, test.startUTC, 10, 0), last, spin(seq+5, operator, test.endUTC, 1000, 0))
		equal(t, test.zone, f.turnoverByDay(operator), map[string]int64{AddDays(test.day, -1): 1, test.day: 110, AddDays(test.day, 1): 1000})
	}
}

func zoneEvent(shard uint32, seq uint64, when, operator, zone string) *event {
	return &event{Shard: shard, Seq: seq, TimeMs: at(when), Kind: "operator", Operator: operator, Details: map[string]string{"time_zone": zone}}
}

func inShard(shard uint32, e *event) *event {
	e.Shard, e.Wallet, e.Round = shard, fmt.Sprint("s", shard, e.GetWallet()), fmt.Sprint("s", shard, e.GetRound())
	return e
}

func (f *fixture) rowsOf(query string) (rows []string) {
	var row string
	f.view(func(ctx context.Context, v *View) {
		f.ok(v.tx.query(ctx, query, nil, []any{&row}, func() { rows = append(rows, row) }))
	})
	return rows
}

func testChangedZone(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	kept := spin(3, "acme", "2026-03-10 16:00:00", 10, 0)
	f.deliver(zoneEvent(1, 1, "2026-03-01 00:00:00", "acme", "Asia/Tokyo"), spin(2, "acme", "2026-03-10 14:00:00", 1, 0), kept)
	// It is still 10 March in New York, but that day has already ended for the brand.
	f.deliver(zoneEvent(1, 4, "2026-03-10 17:00:00", "acme", "America/New_York"),
		spin(5, "acme", "2026-03-10 18:00:00", 100, 0), spin(6, "acme", "2026-03-12 03:59:59", 1000, 0), spin(7, "acme", "2026-03-12 04:00:00", 10000, 0))
	equal(t, "turnover", f.turnoverByDay("acme"), map[string]int64{"2026-03-10": 1, "2026-03-11": 1110, "2026-03-12": 10000})
	const published = "SELECT time_zone FROM time_zones ORDER BY since_ms"
	equal(t, "zones", f.rowsOf(published), []string{"Asia/Tokyo", "America/New_York"})

	f.deliver(&event{Shard: 1, Seq: 8, TimeMs: at("2026-03-05 00:00:00"), Kind: "clock_set_back"}, spin(9, "acme", "2026-03-05 01:00:00", 5, 0))
	equal(t, "turnover in the newest zone after the clock was set back", f.turnoverByDay("acme")["2026-03-04"], 5)

	f.rewindTo(kept)
	f.deliver(spin(4, "acme", "2026-03-11 16:00:00", 100, 0))
	equal(t, "turnover after the change was lost", f.turnoverByDay("acme"), map[string]int64{"2026-03-10": 1, "2026-03-11": 10, "2026-03-12": 100})
	equal(t, "zones after the change was lost", f.rowsOf(published), []string{"Asia/Tokyo"})
}

// The same ledger gives the same days, whatever the order of the shards and the zone of today.
func testZonesInTheFeed(t *testing.T, database newDatabase) {
	ledger := func(shard uint32) []*event {
		return []*event{
			zoneEvent(shard, 1, "2026-03-01 00:00:00", "acme", "America/New_York"), inShard(shard, spin(2, "acme", "2026-03-10 20:00:00", 1, 0)),
			zoneEvent(shard, 3, fmt.Sprint("2026-03-11 06:00:0", shard), "acme", "Asia/Tokyo"), inShard(shard, spin(4, "acme", "2026-03-11 20:00:00", 10, 0)),
		}
	}
	live, rebuilt := openFixture(t, database(t), 1, 2), openFixture(t, database(t), 1, 2)
	for i := range ledger(1) {
		live.deliver(ledger(1)[i])
		live.deliver(ledger(2)[i])
	}
	rebuilt.zones = map[string]string{"acme": "Asia/Tokyo"}
	rebuilt.deliver(ledger(2)...)
	rebuilt.deliver(ledger(1)...)
	equal(t, "turnover", rebuilt.turnoverByDay("acme"), map[string]int64{"2026-03-10": 2, "2026-03-12": 20})
	equal(t, "contents", rebuilt.everything(), live.everything())
}

// A shard that is added after a move to the west must not reopen the day that has ended.
func testAddedShard(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1, 2)
	inherited := zoneEvent(2, 1, "2026-03-10 18:00:00", "acme", "America/New_York")
	inherited.Details["changed_at_ms"] = fmt.Sprint(at("2026-03-10 17:00:00"))
	added := []*event{inherited, inShard(2, spin(2, "acme", "2026-03-10 19:00:00", 1, 0))}
	if err := f.Write(t.Context(), batchOf(&edgereelv1.Cursor{Shard: 2}, added)); err == nil {
		t.Error("the added shard did not wait for the first")
	}
	f.deliver(zoneEvent(1, 1, "2026-03-01 00:00:00", "acme", "Asia/Tokyo"), zoneEvent(1, 2, "2026-03-10 17:00:01", "acme", "America/New_York"))
	f.deliver(added...)
	equal(t, "turnover", f.turnoverByDay("acme"), map[string]int64{"2026-03-11": 1})
}

// A voter may know a zone that the service does not. That must not stop every brand's reports.
func testUnknownZone(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.zones = map[string]string{"acme": "Asia/Tokyo"}
	f.deliver(spin(1, "acme", "2026-03-10 16:00:00", 1, 0))
	f.deliver(zoneEvent(1, 2, "2026-03-10 17:00:00", "acme", "Asia/Newer"), zoneEvent(1, 3, "2026-03-10 17:00:00", "zenith", "Asia/Newer"))
	f.deliver(spin(4, "acme", "2026-03-11 16:00:00", 10, 0), spin(5, "zenith", "2026-03-11 16:00:00", 100, 0))
	equal(t, "turnover", f.turnoverByDay(""), map[string]int64{"2026-03-11": 101, "2026-03-12": 10})
}

func testCoverage(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1, 2)
	f.deliver(zoneEvent(1, 1, "2026-03-01 00:00:00", "east", "Asia/Kathmandu"), zoneEvent(1, 2, "2026-03-01 00:00:00", "west", "America/New_York"))
	coverage := func(operator, day string) (c *edgereelv1.ReportCoverage) {
		f.view(func(ctx context.Context, v *View) {
			c = must(v.Coverage(ctx, Filter{Operator: operator, FromDay: day, ToDay: day}, false))
		})
		return c
	}
	for _, test := range []struct {
		shard         uint32
		watermark     string
		east, overall bool
	}{
		{1, "2026-03-20 00:00:00", true, true},
		{2, "2026-03-10 18:14:59", true, true},
		{2, "2026-03-10 18:15:00", false, true},
		{2, "2026-03-11 04:00:00", false, false},
	} {
		f.respond(test.shard, 1, &edgereelv1.FollowResponse{WatermarkMs: at(test.watermark)})
		equal(t, "provisional at "+test.watermark,
			[]bool{coverage("east", "2026-03-10").GetProvisional(), coverage("", "2026-03-10").GetProvisional()}, []bool{test.east, test.overall})
	}
	f.respond(2, 8, &edgereelv1.FollowResponse{Gap: &edgereelv1.SequenceRange{FromSeq: 2, ToSeq: 8}})
	f.respond(2, 9, &edgereelv1.FollowResponse{WatermarkMs: at("2026-03-12 12:00:00")})
	for day, want := range map[string]uint64{"2026-03-10": 0, "2026-03-11": 7, "2026-03-12": 7, "2026-03-13": 0} {
		equal(t, "missing records on "+day, coverage("east", day).GetMissingRecords(), want)
	}
}
