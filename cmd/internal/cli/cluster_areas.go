package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor"
)

// areaReport is the state of one area.
type areaReport struct {
	admin.Area
	// Backup is current, stale (over five minutes old), none, ahead (the area lacks a part of its
	// own backup, and refuses writes), or unknown.
	Backup string `json:"backup"`
}

// readAreas returns nil for a cluster without areas.
func readAreas(ctx context.Context, cluster *admin.Client) (reports []areaReport) {
	areas := cluster.View().Areas()
	if len(areas) == 0 {
		return nil
	}
	backups := doctor.BackupsOf(ctx, cluster, areas)
	for _, a := range areas {
		reports = append(reports, areaReport{a, backups[a.Area]})
	}
	return reports
}

func (r *statusReport) isCutOff(area string) bool {
	return slices.ContainsFunc(r.Areas, func(a areaReport) bool { return a.Area.Area == area && a.State == admin.AreaCutOff })
}

func (r *statusReport) printAreas(table io.Writer) {
	if len(r.Areas) > 0 {
		fmt.Fprintln(table, "\nAREA\tSTATE\tSHARDS\tBACKUP\tITS LOSS ALSO STOPS\tBRANDS THAT NEED IT")
	}
	for _, a := range r.Areas {
		brands := cmp.Or(admin.BrandNames(a.Brands), "none")
		if a.Brands == nil {
			brands = "unknown"
		}
		state := strings.ReplaceAll(a.State, "_", " ")
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", a.Area.Area, state, shardList(a.Shards, ","), a.Backup, cmp.Or(admin.GroupNames(a.AlsoStops), "nothing"), brands)
	}
}
