package brands

import (
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// Havana and Santiago change their clocks at midnight, and Lord Howe by half an hour.
func TestZoneOffsets_AgreeWithPackageTime(t *testing.T) {
	for _, name := range []string{"UTC", "Australia/Sydney", "Europe/London", "America/Havana", "America/Santiago", "Australia/Lord_Howe", "Asia/Kathmandu", "Africa/Casablanca"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		periods := func(ms int64) []string {
			at := time.UnixMilli(ms).In(zone)
			return []string{at.Format(time.DateOnly), fmt.Sprint(at.ISOWeek()), at.Format("2006-01")}
		}
		offsets := zoneOffsets(name)
		for _, year := range []int{2027, 2096} {
			for at := time.Date(year, 1, 1, 0, 0, 0, 0, zone); at.Year() == year; at = at.Add(150 * time.Minute) {
				for kind, want := range periods(at.UnixMilli()) {
					if endMS := offsets.PeriodEndMS(wallet.LimitKind(kind), at.UnixMilli()); periods(endMS - 1)[kind] != want || periods(endMS)[kind] == want {
						t.Fatalf("%s: the period %s of %v ends at %v", name, want, at, time.UnixMilli(endMS).In(zone))
					}
				}
			}
		}
	}
}

func TestChanged_SetsTheZoneAndTheProfile(t *testing.T) {
	next, err := (&Store{}).changed(&wallet.Operator{Operator: "acme"}, &edgereelv1.SetBrandRequest{ProfileName: "GB", TimeZone: new("Europe/London")})
	if err != nil || next.Settings.ZoneOffsets == nil {
		t.Fatalf("got %+v, %v", next, err)
	}
	if offer, _ := next.HighestOffer("any", "GBP"); offer.Bets.MaxRoundCostMinor != 500 || !next.Settings.Rules.ConfirmIncreases {
		t.Errorf("the GB profile is %+v", next.Settings.Rules)
	}
}
