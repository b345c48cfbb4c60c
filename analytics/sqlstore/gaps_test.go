package sqlstore

import (
	"context"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// rebuiltFixture has the feed's first response for a shard whose 100 records up to noon on 10 March are pruned.
func rebuiltFixture(t *testing.T, database newDatabase) *fixture {
	f := openFixture(t, database(t), 1)
	f.respond(1, 100, &edgereelv1.FollowResponse{
		Gap: &edgereelv1.SequenceRange{FromSeq: 1, ToSeq: 100}, Pruned: &edgereelv1.PrunedHistory{ToSeq: 100, BeginsMs: at("2026-03-10 12:00:00")},
	})
	return f
}

// incompleteDays lists the days from 9 to 20 March whose report lacks records, and those that also name a deleted day.
func (f *fixture) incompleteDays(filter Filter, cumulative bool) (lists [2]string) {
	f.view(func(ctx context.Context, v *View) {
		for day := "2026-03-09"; day <= "2026-03-20"; day = AddDays(day, 1) {
			filter.FromDay, filter.ToDay = day, day
			c := must(v.Coverage(ctx, filter, cumulative))
			for i, listed := range []bool{c.GetMissingRecords() > 0, len(c.GetDeletedDays()) > 0} {
				if listed {
					lists[i] = strings.TrimSpace(lists[i] + " " + day[8:])
				}
			}
		}
	})
	return lists
}

func testPrunedLedger(t *testing.T, database newDatabase) {
	f := rebuiltFixture(t, database)
	f.deliver(spin(101, "acme", "2026-03-10 12:00:00", 1, 0), spin(102, "acme", "2026-03-13 12:00:00", 1, 0))
	f.pass("2026-04-01 00:00:00", 1)
	const all = "09 10 11 12 13 14 15 16 17 18 19 20"
	equal(t, "incomplete revenue", f.incompleteDays(Filter{}, false), [2]string{"09 10", "09 10"})
	equal(t, "incomplete balances", f.incompleteDays(Filter{}, true), [2]string{all, all})
	f.view(func(ctx context.Context, v *View) {
		equal(t, "first day of a search", must(v.Transactions(ctx, Filter{}, "old", "", 1)).GetCoverage().GetDetailsFromDay(), "2026-03-11")
	})
}

// A round counts on the day on which it closes, but only its opening has its cost.
func testRoundOpenedInGap(t *testing.T, database newDatabase) {
	f := openFixture(t, database(t), 1)
	f.deliver(spin(1, "acme", "2026-03-10 10:00:00", 1, 0))
	f.respond(1, 100, &edgereelv1.FollowResponse{Gap: &edgereelv1.SequenceRange{FromSeq: 2, ToSeq: 100}})
	f.deliver(spin(101, "acme", "2026-03-10 12:00:00", 1, 0))
	middle, last := spin(102, "acme", "2026-03-12 12:00:00", 0, 0), spin(103, "acme", "2026-03-15 12:00:00", 0, 500)
	middle.OpensRound, middle.ClosesRound, last.OpensRound, last.Round = false, false, false, middle.GetRound()
	f.deliver(middle, last)
	equal(t, "incomplete revenue", f.incompleteDays(Filter{}, false), [2]string{"10 15"})
	equal(t, "incomplete revenue of another brand", f.incompleteDays(Filter{Operator: "zenith"}, false), [2]string{"10"})
	equal(t, "incomplete payments", f.incompleteDays(Filter{OnlyPayments: true}, false), [2]string{"10"})
	f.rewindTo(middle)
	equal(t, "incomplete revenue after a restore", f.incompleteDays(Filter{}, false), [2]string{"10"})
}

// acme moved to Tokyo on 14 March, from a zone that only the pruned records name. zenith's settings are older.
func testPrunedZone(t *testing.T, database newDatabase) {
	f := rebuiltFixture(t, database)
	f.zones = map[string]string{"acme": "Asia/Tokyo", "zenith": "Asia/Tokyo"}
	f.changedAtMS = map[string]int64{"acme": at("2026-03-18 12:00:00"), "zenith": at("2026-01-01 00:00:00")}
	f.deliver(spin(101, "acme", "2026-03-10 12:00:00", 1, 0), spin(102, "zenith", "2026-03-10 12:00:00", 1, 0))
	equal(t, "uncertain days during the copy", f.incompleteDays(Filter{Operator: "acme"}, false)[1], "09 10 11 12 13 14 15 16 17 18 19")
	f.deliver(zoneEvent(1, 103, "2026-03-14 12:00:00", "acme", "Asia/Tokyo"), zoneEvent(1, 104, "2026-03-18 12:00:00", "acme", "Asia/Tokyo"))
	for operator, want := range map[string]string{"acme": "09 10 11 12 13 14 15", "": "09 10 11 12 13 14 15", "zenith": "09 10"} {
		equal(t, "uncertain days of "+operator, f.incompleteDays(Filter{Operator: operator}, false), [2]string{want, want})
	}
}
