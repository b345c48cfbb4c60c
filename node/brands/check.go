package brands

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for hosts without a time zone database

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/web/pages"
)

// This file has the checks that depend on more than the profile. A shard does not repeat
// them, so another host or release cannot make a stored profile invalid.

const (
	maxFrameOrigins = 32
	maxOriginBytes  = 128
	nameHint        = "use 1 to 63 letters, digits, dashes and underscores"
)

var (
	namePattern = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?$`)
	// originPattern admits only text that is one source in a Content-Security-Policy header.
	originPattern = regexp.MustCompile(`^https?://(\*\.[a-z0-9-]+\.)?[a-z0-9-]+(\.[a-z0-9-]+)*(:([0-9]{1,5}|\*))?$`)
	// zonePattern excludes a host's own files, such as localtime and posix/UTC.
	zonePattern = regexp.MustCompile(`^[A-Z][\w+-]*(/[A-Z][\w+-]*)*$`)
)

func parseOrigins(list []string) (origins []string, err error) {
	if slices.Equal(list, []string{none}) {
		return nil, nil
	}
	if slices.Contains(list, pages.AnyOrigin) {
		if len(list) > 1 {
			return nil, errors.New("the frame origin * already allows every site and app: pass it alone, or leave it out")
		}
		return []string{pages.AnyOrigin}, nil
	}
	if len(list) > maxFrameOrigins {
		return nil, fmt.Errorf("there are %d frame origins; the limit is %d, but * allows every site and app", len(list), maxFrameOrigins)
	}
	for _, text := range list {
		origin := strings.ToLower(strings.TrimSuffix(strings.TrimSpace(text), "/"))
		if len(origin) > maxOriginBytes || !originPattern.MatchString(origin) {
			return nil, fmt.Errorf("%.64q is not an origin: write https://casino.example or https://*.casino.example, without a path, in at most %d ASCII characters, or * for every site and app", text, maxOriginBytes)
		}
		origins = append(origins, origin)
	}
	slices.Sort(origins)
	return slices.Compact(origins), nil
}

func checkTimeZone(name string) error {
	if name == "" || name != "Local" && zonePattern.MatchString(name) {
		if _, err := time.LoadLocation(name); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%.64q is not an IANA time zone, such as Europe/London", name)
}

func checkProfile(o *wallet.Operator, p *edgereelv1.JurisdictionProfile) error {
	if !namePattern.MatchString(p.GetName()) {
		return fmt.Errorf("the profile needs a name: %s", nameHint)
	}
	for _, l := range p.GetRoundCostLimits() {
		if err := checkCurrency(o, l.GetCurrency()); err != nil {
			return err
		}
	}
	return nil
}
