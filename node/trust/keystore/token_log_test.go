package keystore

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
)

func tokenOfAcme(holder string, at time.Time, life time.Duration) Event {
	return Event{AtMS: at.UnixMilli(), Action: ActionIssued, Operator: "acme", About: DescribeToken(holder, []string{token.RoleSupport}, at.Add(life))}
}

func TestTokenLog_GrowsWithHoldersAndNotWithSignIns(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	first := []Event{tokenOfAcme("acme/gone", began, time.Hour), tokenOfAcme("acme/ann", began, 3650*day)}
	early := TokenLog{}.With(slices.Values(first))
	log := early.With(func(yield func(Event) bool) {
		for hour := range 5 * 365 * 24 {
			if !yield(tokenOfAcme("acme/ann", began.Add(time.Duration(hour)*time.Hour), 8*time.Hour)) {
				return
			}
		}
	})
	if len(log.tokens) > maxEvents {
		t.Errorf("two holders have %d tokens", len(log.tokens))
	}
	for _, l := range []TokenLog{early, log} {
		if l.tokens[0].holder != "acme/gone" || !l.tokens[1].lasts() {
			t.Errorf("the log begins with %+v, want a holder's only token and a valid one", l.tokens[:2])
		}
	}
}

func TestDropSpentRevocations_KeepsAllThatCanMatter(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	long, brand := now.Add(-200*day), func(holder string) string { return holderKey(token.TenantBrand, holder) }
	log := TokenLog{}.With(slices.Values([]Event{
		tokenOfAcme("acme/gone", long, 109*day), tokenOfAcme("acme/recent", long, 110*day),
		tokenOfAcme("acme/valid", long, 365*day), tokenOfAcme("acme/valid", long, time.Hour),
		tokenOfAcme("acme", long, time.Hour), tokenOfAcme("acme/uk", long, time.Hour),
	}))
	kept := map[string]uint64{
		brand("acme/recent"): 9, brand("acme/valid"): 9, brand("acme/unrecorded"): 9, brand("acme"): 9, brand("acme/uk"): 9,
		"acme/gone": 9, holderKey(token.TenantCluster, "acme/gone"): 9, holderKey(token.TenantStudio, "acme/gone"): 9,
	}
	r := &Record{Holders: maps.Clone(kept)}
	r.RevokeHolder(token.TenantBrand, "acme/gone", 9)
	r.DropSpentRevocations(log, func(name string) bool { return name == "acme/uk" }, now)
	if !maps.Equal(r.Holders, kept) {
		t.Errorf("kept %v, want %v", r.Holders, kept)
	}
}
