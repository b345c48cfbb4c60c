package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// stopReport is a halt or a quarantine.
type stopReport struct {
	Game    string   `json:"game"`
	Kind    string   `json:"kind"`    // halted or quarantined
	Version string   `json:"version"` // empty for a halt, which applies to all versions
	Reason  string   `json:"reason"`  // empty for a halt whose reason is only in the audit log
	Actor   string   `json:"actor"`   // the holder of the token that halted the game
	Shards  []uint32 `json:"shards"`

	sentence string
}

func (s stopReport) String() string { return s.sentence }

func newStopReports(found *edgereelv1.ListGameStopsResponse) []stopReport {
	reports := []stopReport{}
	for _, m := range found.GetStops() {
		reports = append(reports, stopReport{
			Game: m.GetGame(), Kind: m.GetKind(), Version: m.GetVersion(), Reason: m.GetReason(), Actor: m.GetActor(),
			Shards: m.GetShards(), sentence: admin.StoppedName(m) + " " + admin.DescribeStop(m),
		})
	}
	return reports
}

// readStops returns the stops that can be read, and warns of the rest.
func readStops(ctx context.Context, std *streams, s *client.Studio, game string) []stopReport {
	found, err := s.GameStops(ctx, game)
	if err != nil {
		fmt.Fprintf(std.err, "Halts and quarantines could not be read: %v\n", err)
	} else if silent := found.GetSilentShards(); len(silent) > 0 {
		fmt.Fprintf(std.err, "Halts and quarantines could not be read in %s.\n", admin.GroupNames(silent))
	}
	return newStopReports(found)
}

// addStops keeps the stops that affect the release.
func (r *releaseReport) addStops(stops []stopReport) {
	inPlay := r.State == "live" || r.State == "canary" || r.Pinned
	for _, stop := range stops {
		ofRelease := stop.Version == "" || stop.Version == r.Version || stop.Version == r.Revises
		if inPlay && stop.Game == r.Game && ofRelease {
			r.Stops = append(r.Stops, stop)
		}
	}
}

// stopsText returns what follows the state of a release that has stops.
func (r *releaseReport) stopsText() string {
	var kinds []string
	for _, stop := range r.Stops {
		kinds = append(kinds, ", "+stop.Kind)
	}
	return strings.Join(slices.Compact(kinds), "")
}
