package brands

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands/brandfile"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// none is the value that removes a profile or all frame origins.
const none = "none"

// ownFields lists what an operator may change itself. A new field of SetBrandRequest needs
// an administrator until it is listed.
var ownFields = []string{"frame_origins", "time_zone", "abandoned_after_ms", "reality_check_interval_ms", "catalogue", "remove_catalogue", "jackpots", "language_json", "remove_language"}

// changedFields returns the sorted names of the settings in a request.
func changedFields(req *edgereelv1.SetBrandRequest) (names []string) {
	req.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		if name := string(field.Name()); !slices.Contains([]string{"operator", "reason", "if_revision", "allow_removal"}, name) {
			names = append(names, name)
		}
		return true
	})
	slices.Sort(names)
	return names
}

// AdminFields returns the fields of a request that only an administrator may set.
func AdminFields(req *edgereelv1.SetBrandRequest) []string {
	return slices.DeleteFunc(changedFields(req), func(name string) bool { return slices.Contains(ownFields, name) })
}

// summary describes a request for the audit log. Each shard's journal has all the other values.
func summary(req *edgereelv1.SetBrandRequest, unpinned []string) string {
	m, parts := req.ProtoReflect(), changedFields(req)
	for i, name := range parts {
		switch value := m.Get(m.Descriptor().Fields().ByTextName(name)).Interface().(type) {
		case string:
			parts[i] = fmt.Sprintf("%s=%q", name, value)
		case bool, int64:
			parts[i] = fmt.Sprintf("%s=%v", name, value)
		}
	}
	if len(unpinned) > 0 { // the count comes first, because a long summary is cut
		parts = slices.Concat(parts, []string{fmt.Sprint("removed_pins=", len(unpinned))}, unpinWords(unpinned))
	}
	for _, c := range req.GetCurrencies() {
		parts = append(parts, "currency="+c.GetCurrency())
	}
	for _, g := range req.GetCatalogue().GetGames() {
		if g.GetPaused() {
			parts = append(parts, "paused="+g.GetGame())
		}
	}
	for _, g := range req.GetCatalogue().GetGames() {
		if g.GetVersion() != "" {
			parts = append(parts, "pin="+g.GetGame()+"@"+g.GetVersion())
		}
	}
	for _, pool := range req.GetJackpots().GetPools() {
		if parts = append(parts, "pool="+pool.GetId()); pool.GetPaused() {
			parts = append(parts, "(paused)")
		}
	}
	for _, pool := range req.GetJackpots().GetPools() {
		for _, tier := range pool.GetTiers() {
			if name := tier.GetDisplayName(); name != "" {
				parts = append(parts, fmt.Sprintf("%s/%s=%q", pool.GetId(), tier.GetName(), name))
			}
		}
	}
	text := cmp.Or(strings.Join(parts, " "), "no change")
	return strings.ToValidUTF8(text[:min(len(text), registry.MaxNoteBytes)], "")
}

// editable returns a copy of a profile whose fields and settings can be replaced.
func editable(o *wallet.Operator) *wallet.Operator {
	next := *o
	next.Settings = new(*cmp.Or(o.Settings, &wallet.OperatorSettings{}))
	return &next
}

// changed returns the profile that results from a request, still with its old revision.
func (s *Store) changed(current *wallet.Operator, req *edgereelv1.SetBrandRequest) (next *wallet.Operator, err error) {
	next = editable(current)
	set := next.Settings
	if err := cmp.Or(setCurrencies(next, req.GetCurrencies()), setRules(next, req), s.setSeamless(next, req), s.setJackpots(current, next, req)); err != nil {
		return nil, err
	}
	assign(&next.Jurisdiction, req.Jurisdiction)
	assign(&next.MinCycleMS, req.MinCycleMs)
	assign(&next.SecondApprover, req.SecondApprover)
	assign(&set.TimeZone, req.TimeZone)
	if req.TimeZone != nil {
		next.Settings.ZoneOffsets = zoneOffsets(req.GetTimeZone())
	}
	assign(&set.AbandonedAfterMS, req.AbandonedAfterMs)
	assign(&set.RealityCheckIntervalMS, req.RealityCheckIntervalMs)
	if len(req.GetFrameOrigins()) > 0 {
		if set.FrameOrigins, err = parseOrigins(req.GetFrameOrigins()); err != nil {
			return nil, err
		}
	}
	catalogue := catalogueOf(req.GetCatalogue())
	if catalogue != nil || req.GetRemoveCatalogue() {
		set.Catalogue = catalogue
	}
	switch limitMS := set.Rules.RealityCheckIntervalMS; {
	case catalogue != nil && req.GetRemoveCatalogue():
		return nil, errors.New("set either catalogue or remove_catalogue")
	case limitMS > 0 && req.GetRealityCheckIntervalMs() > limitMS:
		return nil, fmt.Errorf("profile %s requires a reality check at least every %d ms", set.Rules.Name, limitMS)
	case req.GetCreate() && !namePattern.MatchString(next.Operator):
		return nil, fmt.Errorf("%.64q is not a valid operator id: %s", next.Operator, nameHint)
	case req.GetCreate() && next.Jurisdiction == "":
		return nil, errors.New("a new operator needs a jurisdiction or a profile")
	case catalogue != nil:
		err = s.checkCatalogue(next)
	default:
		err = checkStakeRanges(next, req.GetCurrencies())
	}
	return next, cmp.Or(checkTimeZone(req.GetTimeZone()), err)
}

func assign[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// setRules replaces the jurisdiction profile. The label and the minimum cycle follow it,
// unless the operator has a label or a longer cycle of its own. A brand for tests keeps its label.
func setRules(o *wallet.Operator, req *edgereelv1.SetBrandRequest) (err error) {
	profile := req.GetProfile()
	switch name := req.GetProfileName(); {
	case name == "" && profile == nil:
		return nil
	case name != "" && profile != nil:
		return errors.New("set either profile or profile_name")
	case profile != nil:
		err = checkProfile(o, profile)
	case name != none:
		profile, err = brandfile.BuiltInProfile(name)
	}
	if err != nil {
		return err
	}
	old, rules := o.Settings.Rules, rulesOf(profile)
	if o.MinCycleMS == old.MinCycleMS || o.MinCycleMS < rules.MinCycleMS {
		o.MinCycleMS = rules.MinCycleMS
	}
	followsProfile := o.Jurisdiction == old.Name && !wallet.IsTestJurisdiction(o.Jurisdiction)
	if followsProfile && rules.Name != "" {
		o.Jurisdiction = rules.Name
	}
	o.Settings.Rules = rules
	return nil
}
