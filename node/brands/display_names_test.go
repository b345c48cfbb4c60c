package brands

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// storeWithRules returns a store whose cluster was founded with a version of the registry's rules.
func storeWithRules(rules int) *Store {
	found := foundLines()
	found.Version = rules
	state, _ := registry.NewState().Apply(&found)
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1}}
	state, _ = state.Apply(&registry.Op{Version: int(registry.SupportedRules()), ID: "acme", Person: "ann", PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Summary: "created"}})
	return &Store{Cluster: "prod", Registry: &localRegistry{state}, Now: time.Now}
}

// commitTiers sets a paused pool, whose return needs no check.
func commitTiers(t *testing.T, s *Store, tiers, more string) Committed {
	t.Helper()
	req := &edgereelv1.SetBrandRequest{}
	if err := protojson.Unmarshal([]byte(`{"jackpots":{"pools":[{"id":"gold","currency":"EUR","games":["lines"],"paused":true,"tiers":[`+tiers+`]}]`+more+`}}`), req); err != nil {
		t.Fatal(err)
	}
	done, err := s.Commit(t.Context(), Change{Operator: "acme", Holder: "ann", ByAdmin: true, Request: req})
	if err != nil {
		t.Fatal(err)
	}
	return done
}

func namedTier(name, displayName string) string {
	return fmt.Sprintf(`{"name":%q,"display_name":%q,"rate_ppm":11,"seed_minor":22,"odds_minor":3333}`, name, displayName)
}

func TestDisplayNames_OnlyAProgramThatKnowsThemRemovesThem(t *testing.T) {
	s := storeWithRules(int(registry.SupportedRules()))
	for _, step := range []struct {
		tiers, more, warning string
		want                 []string
	}{
		{namedTier("mini", "Klein") + "," + namedTier("grand", "Groß"), "", "", []string{"Klein", "Groß"}},
		{namedTier("new", "") + "," + namedTier("grand", "") + "," + namedTier("mini", ""), "", "keep their display names", []string{"", "Groß", "Klein"}},
		{namedTier("new", "") + "," + namedTier("grand", "Groß") + "," + namedTier("mini", ""), "", `"Klein" of jackpot gold/mini was removed`, []string{"", "Groß", ""}},
		{namedTier("new", "") + "," + namedTier("grand", "") + "," + namedTier("mini", ""), `,"remove_display_names":true`, `"Groß" of jackpot gold/grand was removed`, nil},
	} {
		done := commitTiers(t, s, step.tiers, step.more)
		warnings := done.Warnings()
		if got := s.Registered("acme").Jackpots()[0].DisplayNames; !slices.Equal(got, step.want) || len(warnings) != min(len(step.warning), 1) || !strings.Contains(fmt.Sprint(warnings), step.warning) {
			t.Errorf("%+v led to %q, with the warnings %q", step, got, warnings)
		}
		if held := done.Profile.ForShards(); !done.EnforcedBy(held) || isAhead(held, s.Registered("acme")) || wallet.VersionOf(held) != 8 {
			t.Errorf("a shard with %+v does not count as up to date", held.Settings)
		}
	}
}

func TestOvertake_KeepsDisplayNames(t *testing.T) {
	s := storeWithRules(int(registry.SupportedRules()))
	held := commitTiers(t, s, namedTier("mini", "Klein"), "").Profile.ForShards()
	held.Settings.Revision, held.Settings.ChangedAtMS, held.MinCycleMS = 9, held.Settings.ChangedAtMS+1, 2500
	err := s.Overtake(t.Context(), []wallet.Operator{*held})
	if got := s.Registered("acme"); err != nil || got.MinCycleMS != 2500 || got.Jackpots()[0].DisplayName("mini") != "Klein" {
		t.Errorf("the registry has %+v: %v", got.Settings, err)
	}
}

func TestOvertake_WaitsUntilTheRegistryIsRead(t *testing.T) {
	s := storeWithRules(int(registry.SupportedRules()))
	held := commitTiers(t, s, namedTier("mini", "Klein"), "").Profile.ForShards()
	empty := &localRegistry{registry.NewState()}
	s.Registry = empty
	if err := s.Overtake(t.Context(), []wallet.Operator{*held}); err != nil || empty.state.Seq() != 0 {
		t.Errorf("an empty copy led to %d changes: %v", empty.state.Seq(), err)
	}
}
